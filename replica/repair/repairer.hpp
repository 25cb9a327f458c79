// What runs in place of a Replica while its store has losses (docs/design/disk.md, "Repair").
#pragma once

#include "replica/participant.hpp"
#include "replica/repair/store_repair.hpp"

namespace breakwater {

// It fetches what the store lacks, and serves its peers the slots and leaves that are left. It has no state and no
// signer, and cannot make a consensus engine. So it can neither vote nor answer a client.
class Repairer final : public Participant {
 public:
  // The caller guarantees that the store has losses, and `parts` a chain and a slot checker.
  static std::expected<std::unique_ptr<Repairer>, StoreError> begin(const ReplicaParts& parts);

  std::expected<void, StoreError> enter(const ReplicaParts& parts) override;
  bool must_restart() const override { return engine_ != nullptr && repair_->is_over() && !is_paused(); }

 private:
  explicit Repairer(const ReplicaParts& parts) : Participant(parts) {}
  std::expected<void, StoreError> hold_remains();
  bool is_for_transfer(const Message& message) const override;

  std::expected<SequenceNumber, PersistError> persist(std::span<const Record> records) override;
  void send(const Outbound& outbound) override;
  Execution execute(const Committed& slot) override;
  void answer(const RequestPtr& read) override;
  std::expected<bool, PersistError> install(const Install& install) override;

  StoreRepair* repair_ = nullptr;  // engine_
  StateNodes nodes_;               // of the store's leaves
  bool is_installing_ = false;
};

}  // namespace breakwater
