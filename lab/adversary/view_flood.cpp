// A replica that floods its peers with requests for ever higher views (hazard 12 in docs/contribute/hazards.md).
#include <algorithm>

#include "lab/adversary/byzantine_engine.hpp"

namespace breakwater::adversary {

namespace {

class ViewFlooder final : public ByzantineEngine {
 public:
  ViewFlooder(AdversaryParts& parts, ViewClaim claim) : ByzantineEngine(parts), claim_(std::move(claim)) {}

 protected:
  // The distance from the current view grows by 1 at first and by a tenth later. At its limit, it starts again.
  void add_unsolicited(std::vector<Outbound>& out) override {
    if (!take_tick()) return;
    for (int n = 0; n < kPerTick; ++n) {
      out.push_back({std::nullopt, claim_(status().view.plus(distance_)), std::nullopt});
      distance_ = distance_ >= kMaxDistance ? 1 : std::min(kMaxDistance, distance_ + 1 + distance_ / 10);
    }
  }

 private:
  static constexpr int kPerTick = 20;
  static constexpr std::uint64_t kMaxDistance = 1'000'000;
  const ViewClaim claim_;
  std::uint64_t distance_ = 1;
};

}  // namespace

std::unique_ptr<Engine> make_view_flooder(AdversaryParts& parts, ViewClaim claim) {
  return std::make_unique<ViewFlooder>(parts, std::move(claim));
}

}  // namespace breakwater::adversary
