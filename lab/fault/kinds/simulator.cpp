#include "lab/fault/kinds/simulator.hpp"

#include "lab/sim/cluster/cluster.hpp"
#include "replica/repair/rebuild.hpp"
#include "store/repair.hpp"

namespace breakwater::fault {

namespace {

std::uint32_t client_of_operator(std::uint32_t index) { return index == 0 ? 0 : sim::kSecondOperator; }

// Resets a replica's disk to an older copy, but only if no promise of the replica depends on what it forgets.
void roll_back(sim::Cluster& world, sim::Host& host, const MemoryDisk& old) {
  sim::Context& context = world.context();
  const sim::GroupEngine& engine = host.engine();
  if (context.options.may_change || !context.options.byzantine.empty() || !host.is_up() || context.options.real_stores)
    return;
  if (engine.lab.rollback_barrier == nullptr || host.status().role != engine.descriptor.following_role) return;
  const std::optional<SequenceNumber> barrier = engine.lab.rollback_barrier(old, host.disk());
  if (!barrier) return;
  const SequenceNumber last = std::max(*barrier, host.participant().executed());
  for (std::uint32_t index = 0; index < world.host_count(); ++index) {
    const sim::Host& other = world.host(index);
    if (&other != &host && (!other.is_up() || other.participant().executed() < last)) return;
  }

  // Let the oracles check the replica's writes before they are undone.
  if (context.observer != nullptr) context.observer->ticked(host.id(), host.replica());
  host.crash();
  host.disk() = old;
  host.condition().is_disk_full = false;
  host.condition().was_rolled_back = true;
  if (context.observer != nullptr) context.observer->rolled_back(host.id(), host.disk());
  context.count(RollBack::kKind.counter);
  host.revive();
}

using Rows = std::map<Bytes, Bytes>;
Rows rows_of(const Disk& disk, Table table) {
  Rows rows;
  std::ignore = disk.scan(table, {}, [&](ByteView key, ByteView value) {
    return rows.try_emplace(Bytes(key.begin(), key.end()), value.begin(), value.end()).second;
  });
  return rows;
}

void flip_or_lose(MemoryDisk& disk, Table table, ByteView key, std::uint64_t seed) {
  const std::size_t bytes = disk.get(table, key).value().value().size();
  if (seed % 5 == 0) disk.lose(table, key);
  else disk.damage(table, key, seed / 7 % bytes, static_cast<std::uint8_t>(1u << (seed % 8)));
}

// Returns whether the replica accepts its damaged store. If it does, its journal must be exactly what it was.
bool rebuild(sim::Cluster& world, sim::Host& host, const Rows& journal) {
  if (!host.check_and_rebuild()) return false;
  if (rows_of(host.disk(), Table::journal) != journal && !host.is_byzantine())
    world.context().report({"promises-kept", host.name() + " goes on, although its journal has lost a record"});
  return true;
}

// Whether another correct member has the same leaf at the same checkpoint, or the same slot.
bool is_sound_elsewhere(sim::Cluster& world, const sim::Host& host, Table table, ByteView key) {
  const auto stored = [](const sim::Host& at, Table in, ByteView under) { return at.disk().get(in, under).value(); };
  return std::ranges::any_of(world.group().history().latest().configuration.replicas, [&](const auto& member) {
    const sim::Host& other = world.host(member.first.value);
    if (&other == &host || other.is_free() || other.is_faulty(member.second) || !stored(other, table, key))
      return false;
    const Bytes checkpoint = checkpoint_record({}).key;
    return table != Table::leaves || stored(other, Table::meta, checkpoint) == stored(host, Table::meta, checkpoint);
  });
}

}  // namespace

bool FlipBit::apply(sim::Cluster& world) const {
  sim::Host& host = world.host(replica.value);
  if (!world.group_changes().may_lose(host) || host.condition().is_lost || host.real_store() != nullptr) return false;
  const auto chosen = host.disk().key_at(seed % std::max<std::size_t>(1, host.disk().size()));
  if (!chosen) return false;
  if (host.is_up()) host.crash();
  const Rows journal = rows_of(host.disk(), Table::journal);
  flip_or_lose(host.disk(), chosen->first, chosen->second, seed);

  host.condition().is_lost = !rebuild(world, host, journal) || !host.start();
  world.context().count(host.condition().is_lost ? "damage-refused" : "damage-repaired");
  return true;
}

bool DamageStore::apply(sim::Cluster& world) const {
  constexpr std::array kTables{Table::leaves, Table::leaves, Table::archive, Table::archive, Table::roots};
  sim::Host& host = world.host(replica.value);
  if (host.is_free() || host.condition().is_disk_full || host.real_store() != nullptr) return false;
  Random random(seed);
  std::set<std::pair<Table, Bytes>> chosen;
  for (std::uint64_t i = 0; i < records; ++i) {
    const Table table = kTables[random.below(kTables.size())];
    const Rows rows = rows_of(host.disk(), table);
    if (rows.empty()) continue;
    // Half of the hits go to the last records, which a replica needs most.
    const std::size_t among =
        table != Table::leaves && random.percent(50) ? std::min<std::size_t>(rows.size(), 3) : rows.size();
    const Bytes& key = std::next(rows.rbegin(), static_cast<std::ptrdiff_t>(random.below(among)))->first;
    if (is_sound_elsewhere(world, host, table, key)) chosen.emplace(table, key);
  }
  if (chosen.empty()) return false;

  const bool was_up = host.is_up();
  if (host.is_repairing()) world.context().count("damage-during-repair");
  if (was_up) host.crash();
  const MemoryDisk sound = host.disk();
  for (const auto& [table, key] : chosen) flip_or_lose(host.disk(), table, key, random.next());
  const bool is_accepted = rebuild(world, host, rows_of(sound, Table::journal));
  if (!is_accepted && journals_keep_slots())
    world.context().report({"stores", host.name() + " refuses its store, although its promises are whole"});
  if (!is_accepted) host.disk() = sound;  // its last slot may have been a promise
  if (was_up) host.revive();
  return is_accepted;
}

void RollBack::apply(sim::Cluster& world) const {
  sim::Host& host = world.host(replica.value);
  world.context().scheduler.after(
      after_ms, [&world, &host, old = std::make_shared<MemoryDisk>(host.disk())] { roll_back(world, host, *old); });
}

std::uint64_t Replay::apply(sim::Cluster& world) const { return world.faults().attacker().replay_old(messages); }

// The adversary's own connections never stall.
void Stall::apply(sim::Cluster& world) const {
  const sim::Party* const host = &world.host(replica.value);
  world.network().stall([&](sim::Party& dialer, sim::Party& listener) {
    const bool is_of_client = dialer.host() == nullptr;
    if (is_of_client && dialer.is_byzantine()) return false;
    if (which == Which::of_replica) return &dialer == host || &listener == host;
    return which == Which::all || is_of_client == (which == Which::of_clients);
  });
}

template <bool kIsFlood>
void SendFrames<kIsFlood>::apply(sim::Cluster& world) const {
  world.faults().attacker().start_stream({replica, seed, kIsFlood, kKind.counter});
}
template struct SendFrames<false>;
template struct SendFrames<true>;

void LyingClient::apply(sim::Cluster& world) const { world.faults().attacker().act_as_byzantine_client(seed); }

std::uint64_t Impersonate::apply(sim::Cluster& world) const { return world.faults().attacker().impersonate(seed); }

void LateAttempt::apply(sim::Cluster& world) const {
  world.faults().call_late(sim::draw_late_call(replica, seed, world.now_ms()));
}

void ChangeGroup::apply(sim::Cluster& world) const {
  const std::uint32_t client = client_of_operator(operator_index);
  world.group_changes().start(sim::draw_change(world.options(), world.group().history(), client, seed));
}

void ChangeClient::apply(sim::Cluster& world) const {
  world.group_changes().start({.by = client_of_operator(operator_index), .attempts = 1},
                              sim::draw_proposal(world.clients(), seed));
}

std::uint64_t LeakKeys::apply(sim::Cluster& world) { return world.faults().attacker().leak_keys(); }

}  // namespace breakwater::fault
