// Executes a history again, from its first slot or from a checkpoint. Stores with the same history share one Replay, so
// each slot runs once.
#pragma once

#include <map>
#include <vector>

#include "audit/audited_group.hpp"
#include "audit/models/earlier_calls.hpp"
#include "booking/event.hpp"
#include "replica/application.hpp"

namespace breakwater::booking {
class BookingMachine;
}

namespace breakwater::audit {

// Execution is deterministic, so equal batches lead to equal states. One thread; `group` must outlive it.
class Replay {
 public:
  explicit Replay(const AuditedGroup& group);

  // True if `n` is the group's first slot, and the state before it is known. If the group was restored, this loads that
  // state from the first store that has it.
  bool begin_at(SequenceNumber n, const Store& store);
  enum class Loaded : std::uint8_t {
    whole,
    another_state,  // the leaves cannot be read, or do not hash to the root
    contradictory,  // they hash to the root, but the service refuses them
  };
  // Makes a new replay begin after `checkpoint`, with a store's Table::leaves. Unless the state is whole, the replay
  // must execute nothing.
  Loaded begin_after(const FirstState& checkpoint, const FrozenRecords& leaves);
  // True if `store` never abandoned a state, and has the same batch in every slot that this replay has executed.
  bool can_continue_with(const Store& store) const;
  // False if this replay has executed another batch in that slot.
  bool agrees_with(const StoredSlot& slot) const;

  struct AppliedSlot {
    std::vector<Application::Answer> answers;  // empty if this replay had already executed the slot
    std::optional<Digest> state;               // the root, at a checkpoint, a configuration's end or `wants_state`
    std::vector<booking::Event> inherited;     // with a restored group's first slot: its first state, as events
  };
  // The caller guarantees agrees_with(slot), and that all earlier slots were applied.
  AppliedSlot apply(const StoredSlot& slot, bool wants_state);

  // True if this replay is in `period`, and has executed the end of that configuration before slot `n`.
  bool has_ended_before(const Period& period, SequenceNumber n) const;
  const Application& application() const { return application_; }  // its state is that after the last executed slot
  const booking::BookingMachine* bookings() const;                 // null for another service
  Digest root() { return application_.root(); }

  bool has_state() const { return has_first_state_; }   // false until a restored group's first state is loaded
  SequenceNumber start() const { return first_.slot; }  // the slot after which it began
  SequenceNumber last() const { return first_.slot.plus(batches_.size()); }
  const EarlierCalls& earlier_calls() const { return earlier_calls_; }  // those up to start()

 private:
  bool load(ByteView key, ByteView value) {
    return application_.load(key, value) && earlier_calls_.load_leaf(key, value);
  }
  void enter(const Period& period);

  const AuditedGroup& group_;
  std::unique_ptr<StateMachine> machine_;
  Roster clients_;
  Application application_;
  const Period* entered_ = nullptr;
  FirstState first_;
  bool has_first_state_ = false;
  EarlierCalls earlier_calls_;
  std::vector<booking::Event> inherited_;  // until the first slot is applied
  std::vector<Digest> batches_;            // the digest of each executed slot's batch, in order
  std::map<SequenceNumber, Digest> states_;
};

}  // namespace breakwater::audit
