// A primary that never proposes the requests of one client, or skips some requests of every client. It serves all other
// requests (hazard 5).
#include <algorithm>

#include "crypto/batch.hpp"
#include "faults/adversary/options.hpp"
#include "faults/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class Censor final : public PbftAdversary {
 public:
  explicit Censor(AdversaryParts& parts) : PbftAdversary(parts) {
    if (parts.strategy.name == "leave-out") left_out_numbers_ = left_out_numbers(parts.strategy);
    else victim_ = chosen_client(parts.strategy);
  }

  void submit(Verified<RequestPtr> request, bool is_read) override {
    if (!is_ignored(**request)) PbftAdversary::submit(std::move(request), is_read);
  }
  bool step(Verified<MessagePtr> message) override {
    const RequestPtr request = (*message)->relayed_client_request();
    return (request != nullptr && is_ignored(*request)) || PbftAdversary::step(std::move(message));
  }

 protected:
  // The engine may propose censored requests that it received as a backup. They are removed from the batch. If the
  // batch is then empty, no proposal is sent.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (const auto proposal = own_proposal(outbound)) {
      std::vector<RequestPtr> requests = proposal->batch->requests;
      std::erase_if(requests, [&](const RequestPtr& request) { return is_censored(*request); });
      if (requests.empty()) return;
      if (requests.size() < proposal->batch->requests.size()) {
        const BatchPtr batch = make_batch(proposal->batch->time, std::move(requests));
        outbound.message =
            std::make_shared<pbft::PrePrepare>(sign(StatementKind::pre_prepare, *proposal, batch->digest), batch);
      }
    }
    out.push_back(std::move(outbound));
  }

 private:
  bool is_censored(const Request& request) const {
    return request.client == victim_ || (left_out_numbers_ != 0 && request.number.value % left_out_numbers_ == 0);
  }
  bool is_ignored(const Request& request) const {
    return is_censored(request) && is_active() && config_.primary_of(status().view) == config_.self;
  }

  std::optional<ClientId> victim_;
  std::uint64_t left_out_numbers_ = 0;  // applies to every client; 0: skip none
};

}  // namespace

std::unique_ptr<Engine> make_censor(AdversaryParts& parts) { return std::make_unique<Censor>(parts); }

}  // namespace breakwater::adversary
