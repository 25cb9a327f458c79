// How a learner follows PBFT without voting: it collects commits and batches until a slot is decided.
#pragma once

#include "core/engine/slot_assembler.hpp"
#include "pbft/state/slot.hpp"

namespace breakwater::pbft {

// Keeps each member's latest commit and latest batch for a slot. The current view does not matter here: a quorum of
// matching commits of any view decides the slot, and their digest identifies the batch.
class PbftSlotAssembler final : public SlotAssembler {
 public:
  explicit PbftSlotAssembler(const Config& config) : config_(config) {}
  std::expected<MessagePtr, RejectReason> admit(MessagePtr message) const override;
  bool add(const Message& message) override;
  std::optional<Bytes> assemble(SequenceNumber n) const override;
  void forget_up_to(SequenceNumber n) override { slots_.erase(slots_.begin(), slots_.upper_bound(n)); }
  std::vector<ResourceUsage> held() const override;

 private:
  struct Parts {
    Slot::Votes proposals, commits;
    std::map<ReplicaId, BatchPtr> batches;  // the batch of each entry in `proposals`; never null
  };
  std::size_t bytes_from(ReplicaId sender) const;

  Config config_;
  std::map<SequenceNumber, Parts> slots_;
};

}  // namespace breakwater::pbft
