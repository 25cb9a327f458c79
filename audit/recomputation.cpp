#include "audit/recomputation.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "audit/store_report.hpp"
#include "replica/superseded_history.hpp"
#include "store/repair.hpp"

namespace breakwater::audit {

namespace {

// How often to look for a checkpoint while the replicas go on making new ones.
constexpr int kSearchesForCheckpoint = 10;

// Returns the stores whose archives reach the point at which the last one begins. From any other store, the archives
// may not lead to the present.
MemberStores without_stragglers(MemberStores stores) {
  SequenceNumber latest_beginning;
  for (const auto& [id, store] : stores) latest_beginning = std::max(latest_beginning, first_archived(*store));
  std::erase_if(stores, [&](const auto& member) { return last_archived(*member.second).next() < latest_beginning; });
  return stores;
}

// Returns the checkpoint of each store, the oldest first.
std::set<std::pair<SequenceNumber, ReplicaId>> checkpoints_of(const MemberStores& stores) {
  std::set<std::pair<SequenceNumber, ReplicaId>> checkpoints;
  for (const auto& [id, store] : stores) checkpoints.emplace(checkpoint_of(*store).value_or(SequenceNumber()), id);
  return checkpoints;
}

}  // namespace

Recomputation::Recomputation(const AuditedGroup& group, MemberStores members, Outputs outputs)
    : group_(group),
      members_(std::move(members)),
      out_(std::move(outputs)),
      shared_(new_replay()),
      knows_service_(shared_->replay().bookings() != nullptr) {}

void Recomputation::prepare() {
  const auto has_all_slots = [&](const auto& member) {
    const auto installed = installed_checkpoints(*member.second);
    return installed && installed->empty() && begins_with_the_first_slot(*member.second, group_.first_state().slot);
  };
  const MemberStores holders = without_stragglers(members_);
  if (std::ranges::none_of(holders, has_all_slots))
    prepared_ = from_oldest_checkpoint(holders, SequenceNumber(1), SequenceNumber(UINT64_MAX));
}

CheckedReplay& Recomputation::replay_for(const Store& store) {
  keep_if_furthest(std::move(own_));
  if (shared_->replay().can_continue_with(store)) return *shared_;
  own_ = new_replay();
  return *own_;
}

void Recomputation::keep_if_furthest(ReplayPtr replay) {
  const auto is_behind = [&](const ReplayPtr& other) {
    return other == nullptr || other->replay().last() < replay->replay().last();
  };
  if (replay != nullptr && is_behind(shared_) && is_behind(furthest_)) furthest_ = std::move(replay);
}

std::vector<RecomputedSlots> Recomputation::finish(const History& history) {
  keep_if_furthest(std::move(own_));
  keep_if_furthest(std::move(shared_));
  std::vector<RecomputedSlots> runs;
  SequenceNumber next_start = group_.first_state().slot;  // an earlier checkpoint would lead no further
  const auto run = [&](CheckedReplay& checked, bool is_from_checkpoint) {
    advance(checked, history);
    Replay& replay = checked.replay();
    const bool is_complete = replay.last() >= history.last || has_reached_end_;
    if (is_from_checkpoint || is_complete || replay.last() > replay.start())
      runs.push_back({replay.start(), replay.last(), is_from_checkpoint});
    if (is_complete && !knows_service_) execute_again(replay, history);
    next_start = replay.last().next();
    return is_complete;
  };

  if (furthest_->replay().has_state() && run(*furthest_, false)) return runs;
  furthest_.reset();
  if (prepared_ != nullptr && prepared_->replay().start() >= next_start && run(*prepared_, true)) return runs;
  prepared_.reset();
  while (const ReplayPtr checked = from_oldest_checkpoint(members_, next_start, history.last)) {
    if (run(*checked, true)) break;
  }
  return runs;
}

// The oldest checkpoint leaves the most slots to recompute, and the store that lags most has passed it too.
Recomputation::ReplayPtr Recomputation::from_oldest_checkpoint(const MemberStores& holders, SequenceNumber lowest,
                                                               SequenceNumber highest) {
  for (int search = 0; search < kSearchesForCheckpoint; ++search) {
    const auto checkpoints = checkpoints_of(holders);
    for (const auto& [n, holder] : checkpoints) {
      if (n < lowest || n > highest || unusable_.contains({holder, n})) continue;
      if (ReplayPtr checked = from_checkpoint(holder, n)) return checked;
    }
    if (checkpoints == checkpoints_of(holders)) break;
  }
  return nullptr;
}

// Returns null unless checkpoint `n` is trusted, and the store of `holder` has its leaves.
Recomputation::ReplayPtr Recomputation::from_checkpoint(ReplicaId holder, SequenceNumber n) {
  Store store = *members_.at(holder);
  const auto has_moved_on = [&] { return checkpoint_of(store).value_or(SequenceNumber()) != n; };
  const std::optional<FrozenRecords> leaves = out_.damage_in(holder).check(store.freeze(Table::leaves));
  if (!leaves || has_moved_on()) return nullptr;
  const std::optional<Digest> root = trusted_root(group_, members_, n);
  if (!root) return nullptr;

  ReplayPtr checked = new_replay();
  switch (checked->begin_after({n, *root}, *leaves)) {
    case Replay::Loaded::whole:
      out_.states.note(n, *root, "the checkpoint at which the audit began", false);
      return checked;
    case Replay::Loaded::another_state:
      if (has_moved_on()) return nullptr;
      out_.damage_in(holder).add(
          fmt::format("{}: its leaves are not the group's state after checkpoint {}", store.where(), n.value));
      unusable_.emplace(holder, n);
      return nullptr;
    case Replay::Loaded::contradictory: break;
  }
  out_.uncertainties.push_back({.kind = Uncertainty::Kind::contradictory_state, .slot = n});
  for (const auto& [id, other] : members_) unusable_.emplace(id, n);
  return nullptr;
}

// Executes the following slots of `history`, from whichever store has them.
void Recomputation::advance(CheckedReplay& checked, const History& history) {
  const Replay& replay = checked.replay();
  const auto has_ended = [&] {
    const SequenceNumber next = replay.last().next();
    return group_.of_slot(next).end == nullptr && replay.has_ended_before(group_.of_slot(next), next);
  };
  const auto execute = [&](ByteView key, ByteView record) {
    const SequenceNumber n = replay.last().next();
    if (has_ended() || sequence_of_key(key) != n) return false;
    const std::optional<StoredSlot> slot = group_.of_slot(n).replay.format.decode_slot(record);
    if (!slot || slot->sequence != n || !history.has(*slot)) return false;
    if (const std::optional<Digest> root = checked.execute(*slot))
      out_.states.note(n, *root, "the recomputed state", false);
    return true;
  };

  for (std::optional<SequenceNumber> before; std::exchange(before, replay.last()) != replay.last();) {
    // A damaged record ends a scan. The walk of that store has reported it.
    for (const Store* store : history.stores)
      static_cast<void>(store->scan(Table::archive, sequence_key(replay.last().next()), execute));
  }
  has_reached_end_ = has_ended();
}

// No store holds a state from after its last checkpoint. So the slots since then are executed a second time, which
// exposes a service that uses a clock or random numbers.
void Recomputation::execute_again(Replay& first_run, const History& history) {
  const SequenceNumber last = first_run.last();
  ReplayPtr second_run = from_oldest_checkpoint(members_, first_run.start(), last);
  if (second_run == nullptr) {
    second_run = new_replay();
    const auto begins = [&](const Store* store) {
      return second_run->replay().begin_at(first_run.start().next(), *store);
    };
    if (std::ranges::none_of(history.stores, begins)) return;  // the replicas have made a later checkpoint meanwhile
  }

  advance(*second_run, history);
  if (second_run->replay().last() != last || second_run->replay().root() == first_run.root()) return;
  out_.uncertainties.push_back({.kind = Uncertainty::Kind::not_deterministic, .slot = last});
}

}  // namespace breakwater::audit
