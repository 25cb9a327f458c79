#include "lab/sim/cluster/cluster.hpp"
#include <fmt/format.h>

#include "lab/sim/cluster/host/repair_watch.hpp"

namespace breakwater::sim {

Cluster::Cluster(ClusterOptions options) : context_(std::move(options)) {
  BW_ASSERT(context_.options.may_change ? context_.options.twins.empty() : context_.options.spare_hosts == 0);
  for (std::uint32_t id = 0; id < context_.options.hosts(); ++id) faults_.add_host(id);
  for (const std::uint32_t id : context_.options.twins) faults_.add_host(id);
  for (Host& host : hosts_) host.revive();
  context_.scheduler.after(kTickMs, [this] { tick(); });
}

void Cluster::tick() {
  for (Host& host : hosts_) {
    if (host.is_running() && host.is_repairing()) host.watch_repair();
    if (!host.is_running() || host.is_repairing()) continue;
    if (host.condition().was_rolled_back && host.status().old_copy) continue;  // rightly; it stops at its next tick
    context_.tell(host.id(), &Observer::ticked, host.replica());
  }
  if (now_ms() % 1000 == 0) check_twin_reports();
  group_changes_.tick();
  faults_.tick();
  clients_.tick();
  if (context_.hooks.on_tick) context_.hooks.on_tick();
  context_.scheduler.after(kTickMs, [this] { tick(); });
}

// A member counts as running twice if f+1 peers say so. That must never happen to one that only restarts.
void Cluster::check_twin_reports() {
  std::map<ReplicaId, std::uint32_t> witnesses;
  for (const Host& host : hosts_) {
    if (!host.is_running() || host.is_byzantine()) continue;
    for (const ReplicaId id : host.twinned()) ++witnesses[id];
  }
  for (const auto& [id, count] : witnesses) {
    if (options().twins.contains(id.value)) ++context_.counts["twins-seen"];
    if (options().is_byzantine(id.value) || count <= group_.history().latest().configuration.quorums().f) continue;
    context_.report({"no-false-twins", fmt::format("{} replicas report two processes of replica {}", count, id.value)});
  }
}

bool Cluster::survives_damage() const { return sim::survives_damage(hosts_, group_.history(), options()); }

void Cluster::run_for(std::uint64_t ms) { context_.scheduler.run_for(ms); }

bool Cluster::run_until(const std::function<bool()>& condition, std::uint64_t limit_ms) {
  const std::uint64_t end = now_ms() + limit_ms;
  while (!condition()) {
    if (now_ms() >= end) return false;
    run_for(kTickMs);
  }
  return true;
}

void Cluster::observe(Observer& observer) {
  context_.observer = &observer;
  for (Host& host : hosts_) host.attach_observer();
}

void Cluster::observe_steps(MakeStepObserver make) {
  context_.make_step_observer = std::move(make);
  for (Host& host : hosts_) host.attach_step_observer();
}

}  // namespace breakwater::sim
