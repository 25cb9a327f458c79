// A replica that asks for ever higher views, many in each tick (hazard 12).
#include "faults/adversary/flood.hpp"
#include "faults/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class ViewFlooder final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

  void tick(AgreedTime wall_clock) override {
    flood_.tick();
    PbftAdversary::tick(wall_clock);
  }

 protected:
  // Each view-change is well formed: it begins at the start of the log and has nothing prepared.
  void add_unsolicited(std::vector<Outbound>& out) override {
    while (const auto distance = flood_.next()) {
      const ViewNumber asked = status().view.plus(*distance);
      out.push_back({std::nullopt, byzantine_signer_.view_change(asked, SequenceNumber(0), {}), std::nullopt});
    }
  }

 private:
  FloodSchedule flood_;
};

}  // namespace

std::unique_ptr<Engine> make_view_flooder(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                          const pbft::Config& config, Signer& signer) {
  return std::make_unique<ViewFlooder>(std::move(correct), strategy, config, signer);
}

}  // namespace breakwater::adversary
