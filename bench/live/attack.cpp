#include "bench/live/attack.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <future>

#include "admin/interrupts.hpp"
#include "admin/stores/cluster_audit.hpp"
#include "bench/live/case_cluster.hpp"
#include "lab/adversary/strategies.hpp"
#include "lab/live/fault_commands.hpp"
#include "node/events/event.hpp"

namespace breakwater {

namespace {

// Injects the fault, and returns the replicas that it struck. For a backup's fault, it picks the last in line to lead.
std::set<ReplicaId> strike(LiveGroup& group, const bench::Fault& fault) {
  const ClusterDir& cluster = group.cluster();
  if (!fault.is_possible_under(cluster.config.descriptor())) return {};
  const std::vector<ReplicaId> ids = leader_first(cluster);
  std::set struck{fault.strikes_backup ? ids.back() : ids.front()};
  if (fault.strategy == bench::Fault::kCrash) {
    group.kill(*struck.begin());
    return struck;
  }

  // A strategy with accomplices runs on them too, and each must be told who the others are.
  adversary::Strategy strategy = adversary::parse_strategy(fault.strategy, cluster.config).value();
  if (strategy.options.contains("with")) {
    std::ranges::copy_if(ids, std::inserter(struck, struck.end()),
                         [&](ReplicaId id) { return (strategy.own_option.value_or(0) >> id.value & 1) != 0; });
    strategy.text = fmt::format("{}:with={}", strategy.name, fmt::join(events::numbers_of(struck), "+"));
  }
  if (!set_strategies(cluster, struck, strategy.text, kInjectionTimeout).empty())
    throw ExperimentFailed("a replica did not confirm its strategy in time");
  return struck;
}

}  // namespace

bench::AttackOutcome attack_under_load(LiveGroup& group, BenchLoad& load, const bench::Fault& fault,
                                       std::chrono::milliseconds length, const BenchProgress& progress) {
  using Clock = BenchLoad::Clock;
  constexpr std::chrono::seconds kLongestWait{10};
  const int steps = 2 * static_cast<int>(std::clamp<std::int64_t>(length / std::chrono::milliseconds(200), 1, 50));
  const Clock::time_point begun = Clock::now();
  const auto now_ms = [&] { return std::chrono::duration<double, std::milli>(Clock::now() - begun).count(); };

  bench::AttackOutcome attack;
  std::future<std::set<ReplicaId>> striking;  // on another thread, so that the load goes on
  std::uint64_t booked = 0;
  double booked_at_ms = 0;
  const auto watch_for_outage = [&] {
    const double pause_ms = now_ms() - booked_at_ms;
    if (!striking.valid()) attack.pause_before_ms = std::max(attack.pause_before_ms, pause_ms);
    else if (pause_ms > attack.outage_ms) attack.outage_at_ms = booked_at_ms, attack.outage_ms = pause_ms;
    if (std::exchange(booked, load.expected_answers()) != booked) booked_at_ms = now_ms();
  };

  load.take_window();
  const auto is_in_outage = [&] { return attack.outage_at_ms == booked_at_ms; };
  const auto must_go_on = [&] {
    const bool has_struck = striking.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    return !has_struck || (is_in_outage() && Clock::now() < begun + length + kLongestWait);
  };
  for (int step = 0; step < steps || must_go_on(); ++step) {
    if (2 * step == steps) {
      attack.fault_at_ms = now_ms();
      striking = std::async(std::launch::async, [&] { return strike(group, fault); });
    }
    progress(fmt::format("{:.0f} s {} the fault", std::abs(now_ms() - static_cast<double>(length.count()) / 2) / 1000,
                         striking.valid() ? "after" : "before"));
    load.run_until(begun + Clock::duration(length) * (step + 1) / steps, watch_for_outage);
    attack.timeline.push_back(load.take_window());
  }
  attack.has_outage_ended = !is_in_outage();
  attack.struck = striking.get();
  return attack;
}

bench::AuditFindings audit_group(const ClusterDir& cluster, const BenchProgress& progress) {
  const audit::Report report = audit_stores(cluster, [&](ReplicaId owner, audit::Progress read) {
    if (was_interrupted()) throw ExperimentFailed("interrupted");
    if (read.slots_left % 64 == 0)
      progress(fmt::format("auditing replica {}, {} slots left", owner.value, read.slots_left));
  });
  return {report.verdict == audit::Verdict::safe ? "safe"
          : report.violated()                    ? "violated"
                                                 : "indeterminate",
          report.double_sold.size(), report.accused};
}

}  // namespace breakwater
