// A primary that never proposes one client's requests, or skips some of every client (hazard 5 in
// docs/contribute/hazards.md).
#include <algorithm>

#include "crypto/batch.hpp"
#include "lab/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class Censor final : public PbftAdversary {
 public:
  explicit Censor(AdversaryParts& parts) : PbftAdversary(parts) {
    if (parts.strategy.name == "leave-out") every_ = std::max<std::uint64_t>(1, parts.strategy.own_option.value_or(5));
    else victim_ = chosen_client(parts.strategy);
  }

 protected:
  // The engine may propose censored requests that it received as a backup. They are removed from the batch. If the
  // batch is then empty, no proposal is sent.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (const auto proposal = own_proposal(outbound)) {
      std::vector<RequestPtr> requests = proposal->batch->requests;
      std::erase_if(requests, [&](const RequestPtr& request) { return is_censored(*request); });
      if (requests.empty()) return;
      if (requests.size() < proposal->batch->requests.size())
        outbound.message = byzantine_signer_.pre_prepare(*proposal, make_batch(proposal->batch->time, requests));
    }
    out.push_back(std::move(outbound));
  }

 private:
  bool is_censored(const Request& request) const {
    return request.client == victim_ || (every_ != 0 && request.number.value % every_ == 0);
  }
  bool ignores(const Request& request) const override { return is_censored(request) && is_lying_primary(); }

  std::optional<ClientId> victim_;
  std::uint64_t every_ = 0;  // it skips every n-th request number of each client; 0: none
};

}  // namespace

std::unique_ptr<Engine> make_censor(AdversaryParts& parts) { return std::make_unique<Censor>(parts); }

}  // namespace breakwater::adversary
