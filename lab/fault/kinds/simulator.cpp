#include "lab/fault/kinds/simulator.hpp"

#include "lab/sim/cluster/cluster.hpp"
#include "store/content_check.hpp"

namespace breakwater::fault {

namespace {

std::uint32_t client_of_operator(std::uint32_t index) { return index == 0 ? 0 : sim::kSecondOperator; }

// Resets a replica's disk to an older copy, but only if no promise of the replica depends on what it forgets.
void roll_back(sim::Cluster& world, sim::Host& host, const MemoryDisk& old) {
  sim::Context& context = world.context();
  const sim::GroupEngine& engine = host.engine();
  if (context.options.may_change || !context.options.byzantine.empty() || !host.is_up()) return;
  if (engine.lab.rollback_barrier == nullptr || host.status().role != engine.descriptor.following_role) return;
  const std::optional<SequenceNumber> barrier = engine.lab.rollback_barrier(old, host.disk());
  if (!barrier) return;
  const SequenceNumber last = std::max(*barrier, host.replica().executed());
  for (std::uint32_t index = 0; index < world.host_count(); ++index) {
    const sim::Host& other = world.host(index);
    if (&other != &host && (!other.is_up() || other.replica().executed() < last)) return;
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

}  // namespace

// The replica then stays down, or drops the damaged part of its archive if it can do without those slots.
bool FlipBit::apply(sim::Cluster& world) const {
  sim::Host& host = world.host(replica.value);
  if (!world.group_changes().may_lose(host)) return false;
  const auto chosen = host.disk().key_at(seed % std::max<std::size_t>(1, host.disk().size()));
  if (!chosen) return false;
  if (host.is_up()) host.crash();
  const auto& [table, key] = *chosen;
  if (loses_record()) host.disk().lose(table, key);
  else if (!host.disk().damage(table, key, seed / 7 % 64, static_cast<std::uint8_t>(1u << (seed % 8)))) return false;

  host.condition().is_lost = !host.start();
  world.context().count(host.condition().is_lost ? "damage-refused" : "damage-repaired");
  const auto content = check_content(host.disk());
  if (!host.condition().is_lost && (!content || !content->sound()))
    world.context().violation = fmt::format("replica {} runs on a damaged store", host.index());
  return true;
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
