// Executes a history from its first slot. Stores that hold the same history share one, so each slot runs once.
#pragma once

#include <map>
#include <vector>

#include "replica/application.hpp"
#include "sdk/audit/audited_group.hpp"

namespace breakwater::audit {

// Execution is deterministic, so equal batches from slot 1 on lead to equal states. One thread; `group` must outlive
// it.
class Replay {
 public:
  explicit Replay(const AuditedGroup& group);

  // True if `store` has one history only, and that has the same batch wherever this one has executed a slot.
  bool can_continue_with(const Store& store) const;
  // False if it has executed another batch in that slot.
  bool agrees_with(const StoredSlot& slot) const;

  struct AppliedSlot {
    std::vector<Application::Answer> answers;  // none if it had executed the slot before
    std::optional<Digest> state;               // at a checkpoint, at the end of a configuration, or if asked for
  };
  // The caller guarantees agrees_with(slot), and that all earlier slots were applied.
  AppliedSlot apply(const StoredSlot& slot, bool wants_state);

  // True if the configuration of `period` has decided its end before that slot.
  bool has_ended_before(const Period& period, SequenceNumber n) const;
  const Application& application() const { return application_; }  // after the last slot that it has executed

 private:
  const AuditedGroup& group_;
  std::unique_ptr<StateMachine> machine_;
  Roster clients_;
  Application application_;
  const Period* entered_ = nullptr;
  std::vector<Digest> batches_;  // from slot 1 on
  std::map<SequenceNumber, Digest> states_;
};

}  // namespace breakwater::audit
