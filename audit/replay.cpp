#include "audit/replay.hpp"

#include <algorithm>
#include <utility>

#include "audit/first_state.hpp"
#include "booking/state_events.hpp"
#include "replica/leaf_keys.hpp"
#include "replica/reconfig/membership/past_memberships.hpp"
#include "replica/superseded_history.hpp"

namespace breakwater::audit {

// Replaying adds new client keys to the roster. So each replay has its own, and no store can plant keys for others.
Replay::Replay(const AuditedGroup& group)
    : group_(group),
      machine_(group.make_service()),
      clients_(initial_roster(group.latest().replay.roster.group(), group.latest().replay.roster.clients())),
      application_(*machine_, clients_, group.periods().front().replay.execution),
      first_(group.first_state()),
      has_first_state_(first_.slot.value == 0) {}

bool Replay::begin_at(SequenceNumber n, const Store& store) {
  if (n != first_.slot.next()) return false;
  if (has_first_state_) return true;

  const std::optional<Leaves> leaves = first_leaves_in(store, first_);
  if (!leaves) return false;
  const auto loads = [&](const auto& leaf) { return load(leaf.first, leaf.second); };
  if (!std::ranges::all_of(*leaves, loads) || !application_.finish_loading()) {
    application_.clear();
    earlier_calls_ = {};
    return false;
  }

  if (bookings() != nullptr) {
    booking::StateEvents events(*bookings());
    while (auto event = events.next()) inherited_.push_back(std::move(*event));
  }
  has_first_state_ = true;
  return true;
}

Replay::Loaded Replay::begin_after(const FirstState& checkpoint, const FrozenRecords& leaves) {
  first_ = checkpoint;
  enter(group_.of_slot(checkpoint.slot));
  bool are_in_place = true, do_decode = true;
  const auto scanned = leaves.scan({}, [&](ByteView stored, ByteView value) {
    // The root would not show a key that a forged store has in two buckets.
    const ByteView key = leaf_key(stored);
    are_in_place = !key.empty() && is_in_bucket(stored, state_bucket(key));
    if (are_in_place && !load(key, value)) do_decode = false;
    return are_in_place;
  });
  if (!scanned.value_or(false) || !are_in_place) return Loaded::another_state;

  const bool is_sound = do_decode && application_.finish_loading();
  if (application_.root() != checkpoint.root) return Loaded::another_state;
  has_first_state_ = is_sound;
  return is_sound ? Loaded::whole : Loaded::contradictory;
}

const booking::BookingMachine* Replay::bookings() const {
  return dynamic_cast<const booking::BookingMachine*>(machine_.get());
}

void Replay::enter(const Period& period) {
  if (std::exchange(entered_, &period) != &period && period.chain_entry != nullptr)
    application_.enter(*period.chain_entry);
}

bool Replay::can_continue_with(const Store& store) const {
  const auto installed = installed_checkpoints(store);
  const auto abandoned = abandoned_states(store);
  if (!installed || !installed->empty() || !abandoned || !abandoned->empty()) return false;
  bool agrees = true;
  auto read = store.scan_keys(Table::transcripts, [&](ByteView key) { return agrees = !is_superseded_slot(key); });
  if (!read || !agrees) return false;
  read = store.scan(Table::archive, {}, [&](ByteView key, ByteView record) {
    const SequenceNumber n = sequence_of_key(key).value_or(SequenceNumber(0));
    if (n > last()) return false;
    const std::optional<StoredSlot> slot = group_.of_slot(n).replay.format.decode_slot(record);
    return agrees = slot && agrees_with(*slot);
  });
  return read && agrees;
}

bool Replay::agrees_with(const StoredSlot& slot) const {
  const std::uint64_t index = slot.sequence.value - first_.slot.value - 1;
  return index >= batches_.size() || batches_[index] == slot.batch_digest();
}

Replay::AppliedSlot Replay::apply(const StoredSlot& slot, bool wants_state) {
  const SequenceNumber n = slot.sequence;
  AppliedSlot outcome;
  if (n > last()) {
    outcome.inherited = std::exchange(inherited_, {});
    batches_.push_back(slot.batch_digest());
    const Period& period = group_.of_slot(n);
    enter(period);
    const bool is_checkpoint = n.value % period.replay.execution.checkpoint_interval == 0;
    outcome.answers = application_.apply({n, slot.view, slot.batch, is_checkpoint});
    const bool is_last = (period.end != nullptr && period.end->slot == n) || application_.group().end() == n;
    if (is_checkpoint || is_last || wants_state) {
      states_[n] = application_.root();
      application_.take_unsaved();  // discarded, as a replay saves no leaves
    }
  }
  if (const auto state = states_.find(n); state != states_.end()) outcome.state = state->second;
  return outcome;
}

bool Replay::has_ended_before(const Period& period, SequenceNumber n) const {
  return entered_ == &period && application_.group().end() && *application_.group().end() < n;
}

}  // namespace breakwater::audit
