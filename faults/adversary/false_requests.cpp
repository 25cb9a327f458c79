// A replica that orders honestly but asks its peers for parts of the state that do not exist. The peers then search for
// these parts instead of serving replicas that need the state. This works with both engines,
// because state requests are not signed.
#include "core/engine/transfer_messages.hpp"
#include "faults/pbft/adversary.hpp"
#include "faults/raft/adversary.hpp"
#include "replica/leaf_keys.hpp"

namespace breakwater::adversary {

namespace {

class FalseRequester final : public ByzantineEngine {
 public:
  using ByzantineEngine::ByzantineEngine;

  void tick(AgreedTime wall_clock) override {
    due_ = kPerTick;
    ByzantineEngine::tick(wall_clock);
  }

 protected:
  // Asks for a leaf beyond the end of any bucket, to make the peer search through all leaves of the bucket.
  void add_unsolicited(std::vector<Outbound>& out) override {
    const SequenceNumber checkpoint = status().stable_checkpoint;
    if (checkpoint.value == 0) return;
    for (; due_ > 0; --due_) {
      std::vector<StateRequest::Want> wants;
      wants.reserve(kMaxStateWants);
      for (std::size_t i = 0; i < kMaxStateWants; ++i) {
        wants.push_back({static_cast<std::uint32_t>(asked_++ % StateTree::kBuckets), {UINT32_MAX}});
      }
      out.push_back({std::nullopt,
                     std::make_shared<StateRequest>(self_, asked_, checkpoint, StatePart::leaves, std::move(wants)),
                     std::nullopt});
    }
  }

 private:
  static constexpr int kPerTick = 4;
  int due_ = 0;
  std::uint64_t asked_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_false_requester(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                             const pbft::Config& config, Signer&) {
  return std::make_unique<FalseRequester>(std::move(correct), strategy, config.self, config.quorums);
}
std::unique_ptr<Engine> make_raft_false_requester(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                                  const raft::Config& config) {
  return std::make_unique<FalseRequester>(std::move(correct), strategy, config.self, config.quorums);
}

}  // namespace breakwater::adversary
