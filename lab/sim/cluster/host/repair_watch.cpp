#include "lab/sim/cluster/host/repair_watch.hpp"

#include <algorithm>

#include "lab/sim/disk/real_store.hpp"
#include "store/repair.hpp"

namespace breakwater::sim {

namespace {

// Whether each leaf, root and slot that the host has lost, and cannot do without, is on one of `members`.
bool has_donors(const Host& host, const std::vector<const Host*>& members, const EngineDescriptor& engine) {
  const auto stored = [](const Disk& disk, Table table, ByteView key) { return disk.get(table, key).value(); };
  const MemoryDisk& whole = host.real_store()->last_whole();
  const Bytes checkpoint_key = checkpoint_record({}).key;
  const auto is_held = [&](Table table, ByteView key) {
    return std::ranges::any_of(members, [&](const Host* donor) {
      const bool has_same_state =
          stored(donor->disk(), Table::meta, checkpoint_key) == stored(whole, Table::meta, checkpoint_key);
      if (table == Table::archive) return stored(donor->disk(), table, key).has_value();
      return has_same_state && stored(donor->disk(), table, key) == stored(whole, table, key);
    });
  };
  bool are_held = true;
  std::ignore =
      whole.scan(Table::leaves, {}, [&](ByteView key, ByteView) { return are_held = is_held(Table::leaves, key); });

  const Store store = Store::open_any(host.disk()).value();
  const Losses losses = losses_of(store).value();
  const SequenceNumber checkpoint = checkpoint_of(store).value();
  bool is_in_journal = false;
  std::ignore = store.scan_keys(Table::journal, [&](ByteView key) {
    return !(is_in_journal = engine.proofs.slot_of_journal_key(key) == checkpoint);
  });
  const bool needs_slot = losses.slots.contains(checkpoint) && !engine.signs && !is_in_journal;  // for its term
  return are_held && (!losses.lacks_leaves || is_held(Table::roots, sequence_key(checkpoint))) &&
         (!needs_slot || is_held(Table::archive, sequence_key(checkpoint)));
}

}  // namespace

RepairWatch::RepairWatch(const Store& store) {
  const Losses losses = losses_of(store).value();
  lacks_only_old_slots_ = !losses.lacks_leaves && losses.slots.last() < checkpoint_of(store).value();
}

// Only the time counts in which enough peers answer that the group could use this replica's vote.
bool RepairWatch::has_waited_too_long(const Quorums& quorums, std::uint64_t now_ms) {
  constexpr std::uint64_t kRecentMs = 1900, kMaxWaitMs = 4000;
  const auto is_recent = [&](const auto& heard) { return now_ms - heard.second <= kRecentMs; };
  if (std::ranges::count_if(heard_ms_, is_recent) + 1 >= quorums.quorum) waited_ms_ += kTickMs;
  return lacks_only_old_slots_ && waited_ms_ > kMaxWaitMs;
}

bool survives_damage(const Hosts& hosts, const Chain& history, const ClusterOptions& options) {
  if (!options.real_stores) return true;  // the other faults keep within these bounds by themselves
  // The simulated operator plans a change only for the faults that it sees.
  if (options.may_change &&
      std::ranges::any_of(hosts, &HostCondition::was_refused, [](const Host& host) { return host.condition(); }))
    return false;
  const Configuration& latest = history.latest().configuration;
  std::vector<const Host*> correct;
  for (const auto& [id, member] : latest.replicas) {
    if (!hosts[id.value].is_faulty(member)) correct.push_back(&hosts[id.value]);
  }
  return correct.size() + latest.quorums().f >= latest.replicas.size() &&
         std::ranges::all_of(correct, [&](const Host* host) {
           return !host->has_losses() || has_donors(*host, correct, latest.descriptor());
         });
}

}  // namespace breakwater::sim
