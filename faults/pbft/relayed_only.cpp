// A primary that ignores requests that come directly from clients. It orders a request as soon as a backup forwards it,
// so the backups' timers never run for long.
#include "faults/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class Aloof final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

  void submit(Verified<RequestPtr> request, bool is_read) override {
    const bool leads = config_.primary_of(status().view) == config_.self;
    if (!leads || !is_active()) PbftAdversary::submit(std::move(request), is_read);
  }
};

}  // namespace

std::unique_ptr<Engine> make_aloof(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                   const pbft::Config& config, Signer& signer) {
  return std::make_unique<Aloof>(std::move(correct), strategy, config, signer);
}

}  // namespace breakwater::adversary
