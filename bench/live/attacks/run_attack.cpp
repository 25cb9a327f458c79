#include "bench/live/attacks/run_attack.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "app/admin/interrupts.hpp"
#include "app/admin/process/live_group.hpp"
#include "app/admin/temporary_directory.hpp"
#include "bench/live/attacks/attacker.hpp"
#include "bench/live/case_cluster.hpp"
#include "bench/live/group_meter.hpp"
#include "bench/live/resource_usage.hpp"
#include "pbft/liveness/back_off.hpp"

namespace breakwater {

namespace {

using Clock = ClientProxy::Clock;
using std::chrono::milliseconds;

constexpr ReplicaId kFirstPrimary{0};                        // of view 0
constexpr std::uint64_t kFewSlots = 512;                     // the largest lag of a replica that takes part
constexpr auto kAttackerTimeout = std::chrono::seconds(15);  // until it is ready
constexpr int kLeadWindows = 2;                              // between warm-up and attack
constexpr auto kStatusTimeout = milliseconds(3000);          // for the reports of a group under attack
constexpr auto kSlotTimeout = std::chrono::seconds(30);      // for the slot at which a primary begins to lie

// A replica's limit on open files. It is lower than the number that the attacker tries to use up.
constexpr std::size_t kFewFiles = 640;

// A group under load, and what its clients see from the warm-up on.
class LoadRun {
 public:
  // `strategies` gives the strategy of each lying replica.
  LoadRun(const ClusterDir& cluster, const bench::BenchCase& bench_case, const BenchTiming& timing,
          const std::map<ReplicaId, std::string>& strategies = {}, std::size_t max_files = 0)
      : case_(bench_case),
        group_(cluster, strategies, max_files),
        load_(cluster, load_options(bench_case, timing)),
        sampler_(cluster) {
    slow_down_links(cluster, bench_case);
    begun_ = Clock::now();
    load_.observe([this](const BenchLoad::Answer& answer) {
      timeline_.add(since_begin(answer.at), static_cast<std::uint64_t>(answer.latency.count()), answer.commands);
      reached_ = std::max(reached_, answer.slot);
      if (awaited_ && reached_ >= *awaited_ && !awaited_at_) awaited_at_ = answer.at;
    });
    load_.begin(bench_case.calls_in_flight());
  }

  const LiveGroup& group() const { return group_; }
  void kill(ReplicaId id) { group_.kill(id); }
  void restart(ReplicaId id) {
    group_.kill(id);
    group_.start(id);
    slow_down_links(group_.cluster(), case_);
  }
  milliseconds round_trip() const { return milliseconds(case_.round_trip_ms); }
  SequenceNumber reached() const { return reached_; }
  std::size_t bucket_at(Clock::time_point at) const { return bench::Timeline::bucket_at(since_begin(at)); }

  void run_for(milliseconds time) {
    load_.run_until(Clock::now() + time, [this] { sampler_.receive(); });
  }
  // From now on, notes when a request of slot `n` or later is first answered.
  void expect_slot(SequenceNumber n) { awaited_ = n; }
  // Runs until that answer has come, and returns its time.
  Clock::time_point run_until_expected_slot() {
    const Clock::time_point deadline = Clock::now() + kSlotTimeout;
    while (!awaited_at_) {
      if (Clock::now() >= deadline) throw ExperimentFailed("the attack's first slot did not come in time");
      run_for(bench::Timeline::kBucket / 4);
    }
    return *awaited_at_;
  }
  // Asks for reports without waiting for them. A slow link may lose some.
  void ask_without_waiting() { sampler_.ask(); }
  const StatusSampler::Reports& latest_reports() const { return sampler_.latest(); }
  // Runs the load until all replicas have reported, or until the timeout. Returns the reports that arrived.
  StatusSampler::Reports ask() {
    const std::size_t question = sampler_.ask();
    const Clock::time_point deadline = Clock::now() + kStatusTimeout;
    while (!sampler_.has_all(question) && Clock::now() < deadline) run_for(milliseconds(10));
    return sampler_.reports(question);
  }
  bench::Timeline take_timeline(Clock::time_point end) {
    timeline_.close(since_begin(end));
    return std::move(timeline_);
  }
  bench::Histogram waiting_us(Clock::time_point now) const { return load_.waiting_us(now); }
  bench::Window take_window() { return load_.take_window(); }

 private:
  std::chrono::microseconds since_begin(Clock::time_point at) const {
    return std::chrono::duration_cast<std::chrono::microseconds>(at - begun_);
  }

  const bench::BenchCase case_;
  LiveGroup group_;
  BenchLoad load_;
  StatusSampler sampler_;
  Clock::time_point begun_;
  bench::Timeline timeline_;
  SequenceNumber reached_;
  std::optional<SequenceNumber> awaited_;
  std::optional<Clock::time_point> awaited_at_;
};

std::uint64_t latest_view(const StatusSampler::Reports& reports) {
  std::uint64_t latest = 0;
  for (const auto& [id, report] : reports) latest = std::max(latest, report.view.value);
  return latest;
}

// Whether another replica accuses the attacker.
bool is_accused(const StatusSampler::Reports& reports, ReplicaId attacker) {
  return std::ranges::any_of(
      reports, [&](const auto& r) { return r.first != attacker && r.second.suspects.contains(attacker); });
}

ReplicaId last_replica(const ClusterDir& cluster) { return cluster.config.replicas.rbegin()->first; }

// Returns the lying replica, or nothing if the attacker is not a replica.
std::optional<ReplicaId> byzantine_id_of(const bench::Attack& attack, const ClusterDir& cluster) {
  if (!attack.is_replica()) return std::nullopt;
  return attack.attacker == bench::Attacker::primary ? kFirstPrimary : last_replica(cluster);
}

// The slot at which the liar starts. At the fault-free rate, the load reaches it kLeadWindows after the warm-up.
SequenceNumber first_attacked_slot(const BenchTiming& timing, const bench::FaultFree& fault_free) {
  const double seconds = std::chrono::duration<double>(timing.warm_up + kLeadWindows * timing.window).count();
  return SequenceNumber(1 + static_cast<std::uint64_t>(seconds * fault_free.slots_per_s));
}

std::string strategy_text(const bench::Attack& attack, SequenceNumber from, const ClusterConfig& config) {
  if (attack.strategy.empty()) return "";
  std::string text = fmt::format("{}:from={}", attack.strategy, from.value);
  if (!attack.options.empty()) text += fmt::format(",{}", attack.options);
  if (attack.delay_share > 0) {
    text += fmt::format(",delay_ms={}", std::lround(attack.delay_share * config.protocol.view_change_timeout_ms));
  }
  if (attack.desks > 0) text += fmt::format(",client=desk-{}", config.clients.size() - 1);  // the last one
  return text;
}

// Runs the load until the attack begins, and returns that time. A primary proposes slot n when slot n - `pipeline` is
// done.
Clock::time_point await_attack(LoadRun& load_run, AttackerProcess* attacker, const bench::Attack& attack,
                               SequenceNumber from, const BenchTiming& timing, const ProtocolSettings& protocol) {
  constexpr int kRoundTripsToPrepare = 64 * 5;  // `far-behind` first sends 64 requests, one after the other
  const SequenceNumber last_honest(from.value > protocol.pipeline ? from.value - protocol.pipeline : 1);
  load_run.expect_slot(last_honest);
  const Clock::time_point deadline = Clock::now() + kAttackerTimeout + kRoundTripsToPrepare * load_run.round_trip();
  while (attacker != nullptr && !attacker->is_ready()) {
    if (Clock::now() >= deadline) throw ExperimentFailed("the attacker was not ready in time");
    load_run.run_for(bench::Timeline::kBucket / 4);
  }
  load_run.run_for(timing.warm_up);
  load_run.ask_without_waiting();
  Clock::time_point begun;
  if (attack.uses_strategy()) {
    begun = load_run.run_until_expected_slot();
  } else {
    load_run.run_for(kLeadWindows * timing.window);
    begun = Clock::now();
  }
  for (const auto& [id, report] : load_run.latest_reports()) {
    // The load may have reached the first lie sooner than planned.
    const bool may_have_attacked = attack.uses_strategy() && report.executed >= last_honest;
    if (report.view.value > 0 && !may_have_attacked)
      throw ExperimentFailed("the primary was replaced before its attack began");
  }
  if (attacker != nullptr) attacker->attack();
  return begun;
}

// During the attack, a new client asks every replica, and one replica is restarted.
void check_newcomers(bench::AttackResult& result, LoadRun& load_run, const ClusterDir& cluster, milliseconds time) {
  constexpr int kStepsPerQuestion = 5;
  const Clock::time_point end = Clock::now() + time;
  const ReplicaId restarted = last_replica(cluster);
  load_run.restart(restarted);
  StatusSampler newcomer(cluster);
  std::set<ReplicaId> answering;
  result.replica_got_in = false;
  for (int step = 0; Clock::now() < end; ++step) {
    if (step % kStepsPerQuestion == 0) newcomer.ask();
    load_run.run_for(bench::Timeline::kBucket);
    newcomer.receive();
    for (const auto& [id, report] : newcomer.latest()) {
      answering.insert(id);
      const bool is_level = report.executed.value + kFewSlots > load_run.reached().value;
      if (id == restarted && report.role == "backup" && is_level) result.replica_got_in = true;
    }
  }
  result.client_got_in = answering.size() >= cluster.quorums().quorum;
}

void attack_under_load(bench::AttackResult& result, LoadRun& load_run, const ClusterDir& cluster,
                       const BenchTiming& timing) {
  const ProtocolSettings& protocol = cluster.config.protocol;
  const std::optional<ReplicaId> byzantine_id = byzantine_id_of(result.attack, cluster);
  if (result.attack.attacker == bench::Attacker::impersonator) load_run.kill(*byzantine_id);
  std::optional<AttackerProcess> attacker;
  if (result.attack.has_process()) attacker.emplace(cluster, result.attack);
  const Clock::time_point attacked = await_attack(load_run, attacker ? &*attacker : nullptr, result.attack,
                                                  first_attacked_slot(timing, result.fault_free), timing, protocol);
  const ResourceUsage usage(load_run.group(),
                            attacker ? attacker->pid() : load_run.group().processes().at(*byzantine_id));
  const milliseconds timeout =
      std::max(milliseconds(protocol.view_change_timeout_ms), pbft::kRoundTripsPerTimeout * load_run.round_trip());
  const milliseconds time = timing.window * timing.windows + 2 * timeout;
  load_run.run_for(result.attack.needs_newcomers ? time / 2 : time);
  if (result.attack.needs_newcomers) check_newcomers(result, load_run, cluster, time / 2);
  const Clock::time_point end = Clock::now();
  const bench::Histogram waiting_us = load_run.waiting_us(end);
  const ResourceUsage::Figures consumed = usage.until_now();
  result.replica_cpus = consumed.replica_cpus;
  result.attacker_cpus = consumed.attacker_cpus;
  result.others_share = consumed.others_share;
  result.memory_growth_bytes = consumed.memory_growth_bytes;
  if (attacker) result.flood = attacker->stop();
  const bench::Window sums = load_run.take_window();
  result.refused = sums.refused;
  result.unanswered = sums.unanswered;
  const StatusSampler::Reports reports = load_run.ask();
  result.last_view = latest_view(reports);
  result.is_accused = byzantine_id && is_accused(reports, *byzantine_id);
  result.attacked_at = load_run.bucket_at(attacked);
  result.timeline = load_run.take_timeline(end);
  const std::size_t first_lead = load_run.bucket_at(attacked - kLeadWindows * timing.window);
  if (first_lead < result.attacked_at) {
    result.before_per_s = result.timeline.throughput_per_s(first_lead, result.attacked_at);
  }
  // Clients must wait once before a lying primary is detected. The settled figures leave out a long wait, because it is
  // a fall. So they leave out a short wait too.
  const std::size_t window = bench::Timeline::buckets_in(timing.window);
  result.impact = impact_of(result.timeline, result.attacked_at, result.fault_free.throughput_per_s, window, waiting_us,
                            result.attack.attacker == bench::Attacker::primary ? window : 0);
}

}  // namespace

bench::FaultFree measure_fault_free(const bench::BenchCase& bench_case, const BenchTiming& timing,
                                    const std::filesystem::path& dir) {
  const TemporaryDirectory temporary(dir);
  const ClusterDir cluster = make_bench_cluster(bench_case, {BenchLoad::kClients}, dir);
  LoadRun load_run(cluster, bench_case, timing);
  load_run.run_for(timing.warm_up);
  const Clock::time_point begun = Clock::now();
  const SequenceNumber first = load_run.reached();
  const ResourceUsage usage(load_run.group());
  load_run.run_for(timing.window * timing.windows);
  const Clock::time_point end = Clock::now();
  const bench::Histogram waiting_us = load_run.waiting_us(end);
  const double seconds = std::chrono::duration<double>(end - begun).count();
  bench::FaultFree figures;
  const ResourceUsage::Figures consumed = usage.until_now();
  figures.replica_cpus = consumed.replica_cpus;
  figures.others_share = consumed.others_share;
  figures.memory_growth_bytes = consumed.memory_growth_bytes;
  figures.slots_per_s = static_cast<double>(load_run.reached().value - first.value) / seconds;
  const std::size_t from = load_run.bucket_at(begun);
  const bench::Timeline timeline = load_run.take_timeline(end);
  // With a baseline of zero, the throughput never falls below half. So the whole run counts as one stretch.
  const bench::Impact all = impact_of(timeline, from, 0, bench::Timeline::buckets_in(timing.window), waiting_us);
  figures.throughput_per_s = all.settled_per_s.value_or(all.throughput_per_s);
  figures.p99_us = all.latency_us.percentile(0.99);
  if (figures.throughput_per_s <= 0) throw ExperimentFailed("the fault-free group did not answer");
  return figures;
}

bench::AttackResult measure_attack(const bench::Attack& attack, const bench::BenchCase& bench_case,
                                   const BenchTiming& timing, const bench::FaultFree& fault_free,
                                   const std::filesystem::path& dir) {
  const TemporaryDirectory temporary(dir);
  const std::uint32_t desks = BenchLoad::kClients + attack.desks;
  const ClusterDir cluster = make_bench_cluster(bench_case, {desks, attack.is_replica(), attack.desks}, dir);
  bench::AttackResult result;
  result.attack = attack;
  result.fault_free = fault_free;
  result.strategy = strategy_text(attack, first_attacked_slot(timing, fault_free), cluster.config);
  try {
    std::map<ReplicaId, std::string> strategies;
    if (attack.uses_strategy()) strategies.emplace(*byzantine_id_of(attack, cluster), result.strategy);
    LoadRun load_run(cluster, bench_case, timing, strategies, attack.needs_newcomers ? kFewFiles : 0);
    attack_under_load(result, load_run, cluster, timing);
  } catch (const ExperimentFailed& failed) {
    if (was_interrupted()) throw;
    result.failure = failed.what();
  }
  return result;
}

}  // namespace breakwater
