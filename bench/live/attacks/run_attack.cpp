#include "bench/live/attacks/run_attack.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "app/admin/interrupts.hpp"
#include "app/admin/process/link_faults.hpp"
#include "app/admin/process/live_group.hpp"
#include "app/admin/temporary_directory.hpp"
#include "app/node/monitoring/state_comparison.hpp"
#include "bench/live/attacks/attacker.hpp"
#include "bench/live/case_cluster.hpp"
#include "bench/live/group_meter.hpp"
#include "bench/live/resource_usage.hpp"

namespace breakwater {

namespace {

using Clock = ClientProxy::Clock;
using std::chrono::milliseconds;

constexpr auto kReplicaAnswerTimeout = std::chrono::seconds(15);

// A replica's limit on open files. It is lower than the number that the attacker tries to use up.
constexpr std::size_t kFewFiles = 640;

// A group under load, and what its clients see.
class LoadRun {
 public:
  LoadRun(const ClusterDir& cluster, const bench::BenchCase& bench_case, const BenchTiming& timing,
          std::size_t max_files = 0)
      : group_(cluster, {}, max_files), load_(cluster, load_options(bench_case, timing)), sampler_(cluster) {
    slow_down_links(cluster, bench_case);
    load_.observe([this](const BenchLoad::Answer& answer) {
      const auto step = static_cast<std::size_t>((answer.at - begun_) / bench::Service::kStep);
      timeline_.resize(std::max(timeline_.size(), step + 1));
      timeline_[step] += answer.commands;
    });
    load_.begin(bench_case.calls_in_flight());
  }

  LiveGroup& group() { return group_; }
  std::optional<ReplicaId> liar;

  void run_for(milliseconds time) { load_.run_until(Clock::now() + time); }
  // Runs the load, and keeps the reports fresh. Returns false if `condition` does not hold in time.
  bool run_until(const std::function<bool()>& condition, milliseconds timeout) {
    for (const Clock::time_point deadline = Clock::now() + timeout; !condition();) {
      if (Clock::now() >= deadline) return false;
      sampler_.ask();
      load_.run_until(Clock::now() + bench::Service::kStep / 2, [this] { sampler_.receive(); });
      for (const auto& [id, report] : sampler_.latest()) reports_.insert_or_assign(id, report);
    }
    return true;
  }
  // Returns new reports of the correct replicas that answer in time.
  StatusSampler::Reports ask() {
    reports_.clear();
    const auto has_answered = [this](ReplicaId id) { return id == liar || reports_.contains(id); };
    run_until([&] { return std::ranges::all_of(group_.cluster().quorums().ids(), has_answered); },
              kReplicaAnswerTimeout);
    if (liar) reports_.erase(*liar);
    return reports_;
  }
  // The latest view that a correct replica was seen to lead or follow.
  ViewNumber view() const {
    ViewNumber latest;
    for (const auto& [id, report] : reports_) {
      const bool is_in_view = report.role == ReplicaRole::primary || report.role == ReplicaRole::backup;
      if (id != liar && is_in_view) latest = std::max(latest, report.view);
    }
    return latest;
  }

  // Returns the figures for the time that `run` takes. `attacker` is as in ResourceUsage.
  bench::Service measure(const std::function<void()>& run, pid_t attacker = -1) {
    const ResourceUsage usage(group_, attacker);
    load_.take_window();
    timeline_.clear();
    begun_ = Clock::now();
    run();
    bench::Window window = load_.take_window();
    window.latency_us.add(load_.waiting_us(Clock::now()));
    timeline_.resize(static_cast<std::size_t>((Clock::now() - begun_) / bench::Service::kStep));
    const ResourceUsage::Figures used = usage.until_now();
    return {std::move(window),  timeline_,         used.replica_cpus,
            used.attacker_cpus, used.others_share, used.memory_growth_bytes};
  }

 private:
  LiveGroup group_;
  BenchLoad load_;
  StatusSampler sampler_;
  StatusSampler::Reports reports_;
  Clock::time_point begun_ = Clock::now();
  std::vector<std::uint64_t> timeline_;
};

std::string strategy_text(const bench::Attack& attack, const ClusterConfig& config) {
  std::string text;
  if (!attack.options.empty()) text += fmt::format(",{}", attack.options);
  if (attack.delay_share > 0) {
    text += fmt::format(",delay_ms={}", std::lround(attack.delay_share * config.protocol.view_change_timeout_ms));
  }
  if (attack.desks > 0) text += fmt::format(",client=desk-{}", config.clients.size() - 1);  // the last one
  if (!text.empty()) text.front() = ':';
  return std::string(attack.strategy) + text;
}

void inspect_replicas(bench::AttackResult& result, LoadRun& run) {
  const StatusSampler::Reports reports = run.ask();
  result.stopped_replicas =
      run.group().cluster().quorums().n - static_cast<std::uint32_t>(reports.size() + (run.liar ? 1 : 0));
  for (const auto& [id, report] : reports) {
    result.is_accused |= run.liar && report.suspects.contains(*run.liar);
    for (const auto& other : reports) result.states_differ |= counter(report, mismatch_counter(other.first)) > 0;
  }
}

// Runs the load until the lead has passed on `terms` times since `view`. Returns false if that takes too long.
bool run_for_terms(LoadRun& run, const bench::AttackResult& result, ViewNumber view, std::uint32_t terms) {
  const milliseconds longest_term = milliseconds(result.settings.primary_term_ms) + result.bound;
  return run.run_until([&] { return run.view() >= view.plus(terms); }, terms * longest_term);
}

// Returns the view in which the measurement begins. A rotation begins with a term, so that a lying primary has all of
// its own.
ViewNumber warm_up(LoadRun& run, const bench::AttackResult& result, const BenchTiming& timing) {
  run.run_for(timing.warm_up);
  run.ask();
  if (result.attack.is_replica() && !run_for_terms(run, result, run.view(), 1))
    throw ExperimentFailed("the primary's term did not end");
  return run.view();
}

void attack_under_load(bench::AttackResult& result, LoadRun& run, const BenchTiming& timing) {
  const bench::Attack& attack = result.attack;
  const ClusterDir& cluster = run.group().cluster();
  const Quorums quorums = cluster.quorums();
  if (attack.is_replica() && attack.attacker != bench::Attacker::primary) run.liar = quorums.ids().back();
  if (attack.attacker == bench::Attacker::impersonator) run.group().kill(*run.liar);
  std::optional<AttackerProcess> attacker;
  if (attack.has_process()) {
    attacker.emplace(cluster, attack);
    if (!run.run_until([&] { return attacker->is_ready(); }, preparation_timeout(attack)))
      throw ExperimentFailed("the attacker was not ready in time");
  }
  const ViewNumber first = warm_up(run, result, timing);
  if (attack.attacker == bench::Attacker::primary) run.liar = quorums.in_turn(first.value);
  if (attack.uses_strategy()) {
    result.strategy = strategy_text(attack, cluster.config);
    if (!set_strategy(cluster, *run.liar, result.strategy, kReplicaAnswerTimeout))
      throw ExperimentFailed("the replica did not take its strategy in time");
  }
  if (attacker) attacker->attack();
  const auto whole_attack = [&] {
    if (!attack.is_replica())
      return run.run_for(timing.window * timing.windows + milliseconds(result.settings.view_change_timeout_ms));
    result.has_rotated = run_for_terms(run, result, first, quorums.n);
  };
  result.attacked = run.measure(whole_attack, attacker ? attacker->pid() : run.group().processes().at(*run.liar));
  if (attacker) result.flood = attacker->stop();
  inspect_replicas(result, run);
  result.views = run.view().value - std::min(first, run.view()).value;
}

}  // namespace

bench::AttackResult measure_attack(const bench::Attack& attack, const bench::BenchCase& bench_case,
                                   const BenchTiming& timing, const std::filesystem::path& dir) {
  // Within one term, every view change is a failure, and hostile clients know where the primary is.
  const milliseconds round_trip(bench_case.round_trip_ms);
  const milliseconds term =
      attack.is_replica() ? std::max(2 * timing.window + 20 * round_trip, milliseconds(500)) : std::chrono::hours(24);
  bench::AttackResult result;
  result.attack = attack;
  result.honest_clients = load_options(bench_case, timing).clients;
  const BenchClusterNeeds needs{result.honest_clients + attack.desks, attack.is_replica(), attack.desks,
                                static_cast<std::uint32_t>(term.count())};
  const TemporaryDirectory temporary(dir);
  try {
    {
      // Each attack gets its own baseline, because the speed of a shared machine changes within minutes.
      const ClusterDir cluster = make_bench_cluster(bench_case, needs, dir / "no-fault");
      result.settings = cluster.config.protocol;
      result.bound = bench::answer_bound(attack, result.settings, bench_case);
      LoadRun run(cluster, bench_case, timing);
      warm_up(run, result, timing);  // as long as the other group's, because the bookings that stay slow a group
      result.fault_free = run.measure([&] { run.run_for(timing.window * timing.windows); });
    }
    if (result.fault_free.window.commands == 0) throw ExperimentFailed("the fault-free group did not answer");
    LoadRun run(make_bench_cluster(bench_case, needs, dir / "attacked"), bench_case, timing,
                attack.floods_connections ? kFewFiles : 0);
    attack_under_load(result, run, timing);
  } catch (const ExperimentFailed& failed) {
    if (was_interrupted()) throw;
    result.failure = failed.what();
  }
  return result;
}

}  // namespace breakwater
