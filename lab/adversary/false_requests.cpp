// The strategy `false-requests`: a replica that asks its peers for parts of the state that do not exist, so that they
// search instead of serving replicas that need state. It works with every engine, because state requests are unsigned.
#include "core/engine/transfer_messages.hpp"
#include "lab/adversary/byzantine_engine.hpp"
#include "replica/leaf_keys.hpp"

namespace breakwater::adversary {

namespace {

class FalseRequester final : public ByzantineEngine {
 public:
  explicit FalseRequester(AdversaryParts& parts)
      : ByzantineEngine(parts), pause_ticks_(parts.strategy.own_option.value_or(0) / parts.strategy.tick_ms) {}

 protected:
  // Asks for a leaf beyond the end of any bucket, to make the peer search through all leaves of the bucket.
  void add_unsolicited(std::vector<Outbound>& out) override {
    const SequenceNumber checkpoint = status().stable_checkpoint;
    if (checkpoint.value == 0 || !take_tick() || ticks_ < next_tick_) return;
    next_tick_ = ticks_ + pause_ticks_;
    for (int n = 0; n < kPerTick; ++n) {
      std::vector<StateRequest::Want> wants(kMaxStateWants);
      for (auto& want : wants) want = {static_cast<std::uint32_t>(asked_++ % StateTree::kBuckets), {UINT32_MAX}};
      auto request = std::make_shared<StateRequest>(self_, asked_, checkpoint, StatePart::leaves, std::move(wants));
      out.push_back({std::nullopt, std::move(request), std::nullopt});
    }
  }

 private:
  static constexpr int kPerTick = 4;
  const std::uint64_t pause_ticks_;
  std::uint64_t next_tick_ = 0, asked_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_false_requester(AdversaryParts& parts) { return std::make_unique<FalseRequester>(parts); }

}  // namespace breakwater::adversary
