#include "tests/system/overload/run_attack.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <future>
#include <ranges>

#include "admin/process/process.hpp"
#include "bench/live/load.hpp"
#include "lab/live/fault_commands.hpp"
#include "lab/live/live_group.hpp"

namespace breakwater::overload {

namespace {

using Clock = BenchLoad::Clock;

constexpr std::uint64_t kHonestBookings = 1000;  // before the attack, and again during it
constexpr std::chrono::seconds kMinFloodTime{5};
constexpr std::uint32_t kShortTermMs = 1000, kDayMs = 24 * 3600 * 1000;

// Runs an attacker on a thread of its own. The attacker prepares at once, and attacks after begin().
class AttackerThread {
 public:
  AttackerThread(const Attack& attack, const ClusterDir& cluster)
      : done_(std::async(std::launch::async, [&] { return run(attack, cluster); })) {}
  ~AttackerThread() { phase_ = Phase::ended; }

  // Both pass on what the attacker has thrown.
  bool is_ready() {
    if (done_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) done_.get();
    return is_ready_;
  }
  // Returns the requests and the bytes that it has sent.
  std::pair<std::uint64_t, std::uint64_t> end() {
    phase_ = Phase::ended;
    return done_.get();
  }
  void begin() { phase_ = Phase::attacking; }
  std::uint64_t requests() const { return requests_; }

 private:
  enum class Phase { waiting, attacking, ended };

  std::pair<std::uint64_t, std::uint64_t> run(const Attack& attack, const ClusterDir& cluster) {
    DeskNames desks;
    for (std::uint32_t i = 1; i <= attack.desks; ++i) desks.push_back(fmt::format("desk-{}", kHonestDesks + i));
    const std::unique_ptr<Attacker> attacker = attack.make_attacker(cluster, desks);
    is_ready_ = true;
    while (phase_ == Phase::waiting) attacker->wait_for_start();
    while (phase_ == Phase::attacking) {
      attacker->attack_step();
      requests_ = attacker->requests();
    }
    return {attacker->requests(), attacker->bytes()};
  }

  std::atomic<Phase> phase_ = Phase::waiting;
  std::atomic<bool> is_ready_ = false;
  std::atomic<std::uint64_t> requests_ = 0;
  std::future<std::pair<std::uint64_t, std::uint64_t>> done_;  // its destructor waits for the thread
};

std::uint64_t peak_memory_of(pid_t pid) {
  std::ifstream status(fmt::format("/proc/{}/status", pid));
  for (std::string word; status >> word;) {
    std::uint64_t kilobytes = 0;
    if (word == "VmHWM:" && status >> kilobytes) return kilobytes * 1024;
  }
  throw ExperimentFailed("a correct replica has ended");
}

// Without a Byzantine replica the lead does not rotate, so that hostile clients know where the primary is.
ClusterDir make_attacked_cluster(const Attack& attack, const std::filesystem::path& dir) {
  scenario::Scenario group;
  group.settings = {{"primary_term_ms", attack.byzantine == Byzantine::none ? kDayMs : kShortTermMs},
                    {"max_suites", 1'000'000'000}};
  return make_cluster_for(group, dir,
                          {.desks = kHonestDesks + attack.desks, .fault_injection = !attack.strategy.empty()});
}

const ClusterDir& at_work(scenario::LiveGroup& group) {
  group.await_work();
  return group.cluster();
}

class AttackRun {
 public:
  AttackRun(const Attack& attack, const std::filesystem::path& dir)
      : attack_(attack),
        cluster_(make_attacked_cluster(attack, dir)),
        group_(cluster_, {}),
        load_(at_work(group_), {.clients = kHonestDesks, .timeout = kPatience}) {
    group_.while_waiting = [this] { load_.run_until(Clock::now() + std::chrono::milliseconds(2)); };
  }

  Observed run() {
    Observed observed;
    prepare_attacker();
    load_.take_window();
    await_bookings();
    observed.per_s_before = load_.take_window().throughput_per_s();

    const ViewNumber first = choose_byzantine();
    const std::map<ReplicaId, std::uint64_t> peaks = peak_memories();
    load_.take_window();
    const std::uint64_t calls = load_.totals().commands, executed = executed_commands();
    attack_from(first);
    observed.honest_calls = load_.totals().commands - calls;
    observed.honest = load_.take_window();
    if (attacker_) std::tie(observed.attacker_requests, observed.attacker_bytes) = attacker_->end();

    for (const auto& [id, peak] : peak_memories())
      observed.memory_growth_bytes = std::max(observed.memory_growth_bytes, peak - std::min(peak, peaks.at(id)));
    observed.views = view().value - std::min(first, view()).value;
    await_reports();
    observed.executed_commands = executed_commands() - executed;
    for (const auto& [id, report] : reports_) {
      observed.states_differ |= !report.mismatches.empty();
      for (const auto& [reason, count] : report.view_changes) {
        if (count > 0) observed.reasons.insert(reason);
      }
    }
    if (load_.totals().accepted != load_.totals().commands || load_.totals().unknown > 0 ||
        !load_.totals().not_sent.empty())
      throw ExperimentFailed("an honest call got a wrong answer, or none");
    return observed;
  }

 private:
  void prepare_attacker() {
    load_.begin(kHonestCallsInFlight);
    if (attack_.byzantine == Byzantine::backup || attack_.byzantine == Byzantine::impersonated)
      byzantine_ = cluster_.quorums().ids().back();
    if (attack_.byzantine == Byzantine::impersonated) group_.inject(fault::Crash{*byzantine_});
    if (!attack_.make_attacker) return;
    attacker_.emplace(attack_, cluster_);
    await([&] { return attacker_->is_ready(); }, "the attacker did not get ready");
  }

  // Returns the view in which the attack begins. A Byzantine primary gets a whole term.
  ViewNumber choose_byzantine() {
    await_reports();
    if (attack_.byzantine != Byzantine::primary) return view();
    await_view(view().next());
    const ViewNumber first = view();
    byzantine_ = cluster_.quorums().in_turn(first.value);
    reports_.erase(*byzantine_);
    return first;
  }

  // The attack goes on until the last honest call has ended.
  void attack_from(ViewNumber first) {
    if (!attack_.strategy.empty()) {
      const std::vector strategies = {fault::SetStrategy::of(*byzantine_, attack_.strategy)};
      if (!set_strategies(cluster_, strategies, kPatience).empty())
        throw ExperimentFailed("the replica did not take its strategy");
    }
    const Clock::time_point begun = Clock::now();
    if (attacker_) {
      attacker_->begin();
      await_progress([&] { return attacker_->requests(); }, 0, attack_.min_requests, "the attacker is stuck");
    }
    await_bookings();
    if (byzantine_) await_view(first.plus(cluster_.quorums().n));
    else load_.run_until(begun + kMinFloodTime);
    load_.drain();
  }

  // Runs the honest load, and keeps the reports of the correct replicas fresh.
  void await(const std::function<bool()>& condition, const char* failure) {
    for (const Clock::time_point deadline = Clock::now() + kPatience; !condition();) {
      if (Clock::now() >= deadline) throw ExperimentFailed(failure);
      load_.run_until(Clock::now() + std::chrono::milliseconds(50));
      for (const auto& [id, report] : group_.ask()) {
        if (id != byzantine_) reports_.insert_or_assign(id, report);
      }
    }
  }
  // Waits until `count` has grown from `before` by `amount`. A slow machine gets more time for as long as it makes
  // progress.
  void await_progress(const std::function<std::uint64_t()>& count, std::uint64_t before, std::uint64_t amount,
                      const char* failure) {
    for (std::uint64_t tenths = 1; tenths <= 10; ++tenths)
      await([&] { return count() >= before + amount * tenths / 10; }, failure);
  }
  void await_bookings() {
    await_progress([&] { return load_.totals().accepted; }, load_.totals().accepted, kHonestBookings,
                   "the honest clients starve");
  }
  void await_view(ViewNumber wanted) {
    await([&] { return view() >= wanted; }, "the lead does not rotate");
  }
  void await_reports() {
    reports_.clear();
    await([&] { return reports_.size() == cluster_.quorums().n - (byzantine_ ? 1 : 0); },
          "a correct replica does not answer");
  }

  // The latest view that a correct replica was seen to lead or follow.
  ViewNumber view() const {
    ViewNumber latest;
    for (const auto& [id, report] : reports_) {
      if (report.role == ReplicaRole::primary || report.role == ReplicaRole::backup)
        latest = std::max(latest, report.view);
    }
    return latest;
  }

  std::uint64_t executed_commands() const {
    return std::ranges::max(reports_ | std::views::values | std::views::transform(&StatusReport::commands));
  }

  std::map<ReplicaId, std::uint64_t> peak_memories() const {
    std::map<ReplicaId, std::uint64_t> peaks;
    for (const ReplicaId id : cluster_.quorums().ids()) {
      if (id != byzantine_) peaks[id] = peak_memory_of(replica_pid(cluster_, id).value_or(0));
    }
    return peaks;
  }

  const Attack& attack_;
  const ClusterDir cluster_;
  scenario::LiveGroup group_;
  BenchLoad load_;
  std::map<ReplicaId, StatusReport> reports_;
  std::optional<ReplicaId> byzantine_;
  std::optional<AttackerThread> attacker_;
};

}  // namespace

Observed run_attack(const Attack& attack, const std::filesystem::path& dir) { return AttackRun(attack, dir).run(); }

}  // namespace breakwater::overload
