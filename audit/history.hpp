// Walks one store's decided slots in order. It checks their signatures, and replays them as long as none is missing.
#pragma once

#include "audit/replay.hpp"
#include "audit/signatures.hpp"

namespace breakwater::audit {

struct HistorySlot {
  const StoredSlot& slot;
  const Period& period;  // the configuration that decided it
  SlotValidity validity;
  bool is_superseded;  // the replica later replaced its state by a fetched one (replica/superseded_history.hpp)
  // The recomputed outcomes of the slot's requests. They are unknown if an earlier slot is missing or unproven.
  std::optional<std::vector<Application::Answer>> answers;
  std::optional<Digest> state;  // recomputed root: at a checkpoint, a reconfiguration, or a state the replica abandoned
  AgreedTime now;               // the agreed time after the slot
  const GroupState& group;      // after the slot; meaningless unless the answers are known
  std::vector<booking::Event> inherited = {};  // with a restored group's first slot: its first state, as events
};

struct HistoryReport {
  std::optional<SequenceNumber> first;  // the oldest slot of the archive
  SequenceNumber last;                  // every slot from `first` to this one is proven; 0 when there is none
};

// Visits every archived slot of `store`, whose replica may be running; `visit` returns false to stop. Only proven slots
// are applied, so an undecided slot changes no bookings. Damaged or missing slots are added to `findings`, and later
// slots are still visited. A slot from a configuration that had already ended is skipped.
HistoryReport walk_history(const Store& store, const AuditedGroup& group, Signatures& signatures, Findings& findings,
                           const std::function<bool(const HistorySlot&)>& visit);
// Like the above, but continues a replay that other stores have begun; see Replay::can_continue_with(). A slot that the
// replay has already executed comes with no answers, and with the `now` and `group` of the replay's last slot.
HistoryReport walk_history(const Store& store, const AuditedGroup& group, Replay& replay, Signatures& signatures,
                           Findings& findings, const std::function<bool(const HistorySlot&)>& visit);

}  // namespace breakwater::audit
