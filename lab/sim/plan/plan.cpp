// Draws the plan of one simulated run from a seed: its options, Byzantine replicas, faults and client commands.
#include "lab/sim/plan/plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "booking/limits.hpp"
#include "lab/sim/cluster/rosters.hpp"
#include "lab/sim/plan/plan_changes.hpp"

namespace breakwater::sim {

namespace {

constexpr std::uint64_t kFaultPhaseMs = 16'000;
constexpr std::uint64_t kTimeoutTicks = 50, kTimeoutCapTicks = 800;
constexpr std::uint64_t kColludersEvery = 16;  // in Profile::mixed, one seed in this many gets f+1 liars that collude
constexpr std::uint64_t kChangesEvery = 8, kRetriesEvery = 5, kIntermittentEvery = 16, kHostileEvery = 3,
                        kFloodEvery = 47;
constexpr std::uint64_t kTwinPartitions = 8;  // ways to divide three replicas between the fourth's two processes
constexpr std::uint64_t kTwinViews = 4;
constexpr std::size_t kJobs = 2;  // the jobs that clients lease; few, so that clients compete for each
constexpr std::uint64_t kLongestHoldSeconds = 5;
constexpr std::uint64_t kTwinViewMs = 900;  // longer than the view-change timeout

// Events with the same time keep the order in which they were planned.
void sort_by_time(std::vector<FaultEvent>& events) {
  std::multimap<std::uint64_t, FaultEvent> sorted;
  for (const FaultEvent& event : events) sorted.emplace(event.at_ms, event);
  events.clear();
  for (const auto& [at_ms, event] : sorted) events.push_back(event);
}

class Planner {
 public:
  Planner(std::uint64_t seed, const PlanOptions& options) : random_(seed * 7919 + 1), given_(options) {
    const std::vector<std::uint32_t> sizes = group_sizes(given_.engine);
    plan_.options.engine = given_.engine;
    plan_.options.seed = seed;
    plan_.options.replicas = given_.replicas == 0 ? sizes[random_.below(sizes.size())] : given_.replicas;
    plan_.options.view_change_timeout_ticks = kTimeoutTicks;
    plan_.options.view_change_timeout_cap_ticks = kTimeoutCapTicks;
    plan_.options.primary_term_ticks = kTimeoutTicks << random_.between(0, 4);
    plan_.options.whole_rounds = random_.percent(50);
    plan_.options.sessions = seed % 3 == 1 ? 2 : 1;
    plan_.options.real_crypto = seed % 16 == 3;
    plan_.options.service = booking::hold_settings(kLongestHoldSeconds - 1, 1);  // so that both limits are reached
    if (lab_.survives_lost_stores) budget_ = plan_.options.descriptor().quorums(plan_.options.replicas).f;
    plan_.faults_end_ms = kFaultPhaseMs;
    lab_.draw_options(plan_.options, random_);
  }

  Plan make() {
    const bool is_retries = given_.profile == Profile::retries;
    const bool is_hostile = given_.profile == Profile::hostile;
    const bool is_mixed =
        given_.profile == Profile::mixed || is_hostile || given_.profile == Profile::changes || is_retries;
    const bool calm = given_.profile == Profile::calm || (is_mixed && random_.percent(8));
    brutal_ = given_.profile == Profile::brutal || (is_mixed && random_.percent(8));
    const bool may_collude = lab_.find_strategy("collude") != nullptr && given_.byzantine.empty();
    if (given_.profile == Profile::twins) {
      draw_twins();
    } else if (may_collude && (given_.profile == Profile::colluders ||
                               (given_.profile == Profile::mixed && plan_.options.seed % kColludersEvery == 9))) {
      draw_colluders();
    } else if ((given_.profile == Profile::intermittent && given_.byzantine.empty() && !strategies_.empty()) ||
               (may_draw_lies() && given_.profile == Profile::mixed && plan_.options.seed % kIntermittentEvery == 12)) {
      draw_network();
      draw_intermittent_byzantine();
      add_faults();
    } else if (given_.profile == Profile::reconfig) {
      plan_reconfiguration(plan_);
    } else if (!calm) {
      draw_network();
      draw_byzantine();
      add_faults();
      if (chosen(15)) crash_in_a_row();
      if (plan_.options.hands_over) restart_in_turn();
    }
    if (!given_.byzantine.empty()) plan_.options.byzantine = given_.byzantine;
    const bool hostile_too = (is_mixed || brutal_) && !calm && plan_.options.seed % kHostileEvery == 0;
    const bool floods = is_hostile || ((is_mixed || brutal_) && plan_.options.seed % kFloodEvery == 6);
    // With more liars than the engine survives, a violation should show what their strategy does.
    const bool shows_strategy = !is_hostile && given_.byzantine.size() > plan_.options.max_byzantine();
    const bool draws_hostility =
        (floods || hostile_too) && !shows_strategy && !plan_.is_beyond_budget && !plan_.options.lies_end;
    if (draws_hostility) add_flooder();
    draw_commands();
    const bool changes_too = is_mixed && given_.byzantine.empty() &&
                             (is_hostile ? plan_.options.seed % 4 == 1 : plan_.options.seed % kChangesEvery == 5);
    if (given_.profile == Profile::changes || (changes_too && lab_.changes_members)) plan_changes(plan_, kFaultPhaseMs);
    if (given_.own_service.make != nullptr) plan_own_service(plan_, given_.own_service);
    else if (is_mixed && !plan_.options.may_change && plan_.options.seed % kSitesEvery == 2) plan_site(plan_);
    const bool retries_too = (is_mixed || brutal_) && !calm && plan_.options.seed % kRetriesEvery == 0;
    if ((is_retries || retries_too) && given_.own_service.make == nullptr && !plan_.is_beyond_budget)
      plan_late_attempts(plan_, kFaultPhaseMs);
    if (draws_hostility) draw_hostility(floods ? FaultKind::flood : FaultKind::hostile_frames);
    sort_by_time(plan_.faults);
    return std::move(plan_);
  }

 private:
  bool chosen(std::uint32_t percent) { return random_.percent(brutal_ ? 95 : percent); }
  bool may_draw_lies() const {
    return given_.byzantine.empty() && plan_.options.max_byzantine() > 0 && budget_ > 0 && !strategies_.empty();
  }
  std::string_view any_strategy() { return strategies_[random_.below(strategies_.size())]; }

  // Restarts each replica in turn, as in a rolling upgrade. Random crashes seldom hit the leader.
  void restart_in_turn() {
    constexpr std::uint64_t kFirstMs = 1500, kDownMs = 200;
    for (std::uint32_t id = 0; id < plan_.options.replicas; ++id) {
      const std::uint64_t at_ms = kFirstMs + 3 * kDownMs * id;
      if (at_ms + kDownMs >= kFaultPhaseMs) return;
      plan_.faults.push_back({at_ms, FaultKind::crash, id});
      plan_.faults.push_back({at_ms + kDownMs, FaultKind::restart});
    }
  }

  void draw_network() {
    ClusterOptions& o = plan_.options;
    o.max_delay_ms = random_.between(1, 60);
    o.closes_links = o.max_delay_ms % 3 != 0;
    o.hands_over = o.max_delay_ms % 5 == 0;
    if (chosen(40)) o.drop_percent = static_cast<std::uint32_t>(random_.below(31));
    if (chosen(40)) o.duplicate_percent = static_cast<std::uint32_t>(random_.below(21));
    if (chosen(25)) {
      o.tail_percent = static_cast<std::uint32_t>(random_.between(1, 15));
      o.tail_ms = random_.between(50, 1500);
    }
    if (random_.percent(15)) o.quorum_delay_ms = random_.between(100, 900);
  }

  void draw_byzantine() {
    if (!given_.byzantine.empty()) {
      budget_ -= std::min(budget_, static_cast<std::uint32_t>(given_.byzantine.size()));
      return;
    }
    if (!may_draw_lies() || !chosen(55)) return;
    const std::uint64_t count = random_.between(1, budget_);
    for (std::uint64_t i = 0; i < count; ++i) {
      std::string strategy(any_strategy());
      std::string options = options_of(strategy);
      if (random_.percent(30)) options += fmt::format("{}from={}", options.empty() ? "" : ",", random_.between(1, 20));
      if (!options.empty()) strategy += ":" + options;
      // A lie does the most harm when one of the first primaries tells it.
      const std::uint64_t among = random_.percent(60) ? 2 : plan_.options.replicas;
      plan_.options.byzantine[static_cast<std::uint32_t>(random_.below(among))] = strategy;
    }
    budget_ -= static_cast<std::uint32_t>(plan_.options.byzantine.size());
  }

  // Gives each Byzantine replica its own period of lying. In half of the plans, these periods may overlap.
  void draw_intermittent_byzantine() {
    ClusterOptions& o = plan_.options;
    const std::string_view favorite = any_strategy();
    const std::uint64_t share_ms = kFaultPhaseMs / random_.between(1, 12),
                        longest_ms = share_ms * (random_.percent(50) ? 1 : 4);
    for (std::uint64_t at_ms = 1; at_ms + share_ms <= kFaultPhaseMs + 1; at_ms += share_ms) {
      const std::string name(random_.percent(50) ? favorite : any_strategy()), options = options_of(name);
      const std::uint32_t id = any_replica();
      o.byzantine[id] = "";
      plan_.strategies.push_back({at_ms, id, options.empty() ? name : fmt::format("{}:{}", name, options)});
      plan_.strategies.push_back({std::min(kFaultPhaseMs, at_ms + random_.between(100, longest_ms)), id, ""});
    }
    o.lies_end = true;
    plan_.is_beyond_budget = o.byzantine.size() > o.max_byzantine();
    budget_ = 0;  // the final check crashes f replicas, so no other may be lost
  }

  std::string options_of(std::string_view strategy) {
    if (strategy == "random") return fmt::format("seed={}", random_.below(1'000'000));
    if (strategy == "slow") return fmt::format("delay_ms={}", random_.between(10, 1500));
    if (strategy == "slowest") return fmt::format("moves={}", random_.below(100'000));
    if (strategy == "censor" || strategy == "favour") {
      return fmt::format("client={}", random_.between(1, kDesks));
    }
    // At full speed, these two floods would take as long as twenty other seeds.
    if (strategy == "bad-votes") return fmt::format("kb_per_s={}", random_.between(10, 100));
    if (strategy == "false-requests") return fmt::format("pause_ms={}", random_.between(50, 500));
    if (strategy == "leave-out") return fmt::format("every={}", random_.between(2, 9));
    return {};
  }

  // Swarm testing: each seed draws its own subset of fault kinds, so that some runs are calm and some have many faults.
  void add_faults() {
    std::vector<FaultKind> kinds;
    for (std::size_t k = 0; k < kDrawnFaultKinds; ++k) {
      if (chosen(35)) kinds.push_back(static_cast<FaultKind>(k));
    }
    if (kinds.empty()) return;
    const std::uint64_t count = random_.between(3, brutal_ ? 30 : 16);
    for (std::uint64_t i = 0; i < count; ++i) add(kinds[random_.below(kinds.size())]);
  }

  // Makes a replica Byzantine without a strategy, if the plan has room for one more.
  void add_flooder() {
    if (!may_draw_lies() || !plan_.options.byzantine.empty()) return;
    const std::uint32_t id = any_replica();
    plan_.options.byzantine[id] = "";
    --budget_;
  }

  void draw_hostility(FaultKind stream) {
    const std::map<std::uint32_t, std::string>& liars = plan_.options.byzantine;
    for (std::uint64_t left = random_.between(1, 4); left > 0; --left) {
      FaultEvent fault{random_.below(kFaultPhaseMs / 2), stream, any_replica(), 0, random_.next()};
      if (!liars.empty() && random_.percent(60))
        fault.host = std::next(liars.begin(), static_cast<std::ptrdiff_t>(random_.below(liars.size())))->first;
      plan_.faults.push_back(fault);
    }

    while (random_.percent(35))
      plan_.faults.push_back({random_.below(kFaultPhaseMs), FaultKind::stall, any_replica(), 0, random_.below(4)});
    if (!random_.percent(25)) return;
    const std::int64_t by_s = static_cast<std::int64_t>(random_.below(7200)) - 3600;
    const FaultEvent step{random_.below(kFaultPhaseMs), FaultKind::step_clocks, 0, 0,
                          static_cast<std::uint64_t>(by_s * 1'000'000)};
    with(step, FaultKind::step_clocks, 100, 5000);
  }

  // A rack fails: replicas that would lead one after another go down together.
  void crash_in_a_row() {
    const std::uint64_t at_ms = random_.below(kFaultPhaseMs);
    const std::uint32_t first = any_replica();
    for (std::uint32_t i = 0; i < budget_; ++i)
      with({at_ms, FaultKind::crash, (first + i) % plan_.options.replicas, 0, 0}, FaultKind::restart, 4000, 12'000);
  }

  void add(FaultKind kind) {
    FaultEvent fault{random_.below(kFaultPhaseMs), kind, any_replica(), any_replica(), 0};
    switch (kind) {
      case FaultKind::crash: return with(fault, FaultKind::restart, 100, 4000);
      case FaultKind::crash_at_send: fault.value = random_.below(20); return with(fault, FaultKind::restart, 500, 5000);
      case FaultKind::crash_at_commit:
      case FaultKind::commit_error:
      case FaultKind::sync_error: fault.value = random_.below(10); return with(fault, FaultKind::restart, 500, 5000);
      case FaultKind::disk_full: fault.value = random_.below(10); return with(fault, FaultKind::disk_freed, 500, 5000);
      case FaultKind::flip_bit:
      case FaultKind::wipe_disk:
        // A replica without its store counts among the f faulty ones, as a Byzantine one does.
        if (budget_ == 0 || plan_.options.byzantine.contains(fault.host)) return;
        --budget_;
        fault.value = random_.next();
        break;
      case FaultKind::pause:
        fault.value = random_.percent(4) ? 60'000 : random_.between(100, 5000);
        plan_.faults_end_ms = std::max(plan_.faults_end_ms, fault.at_ms + fault.value);
        break;
      case FaultKind::isolate: return with(fault, FaultKind::heal, 300, 4000);
      case FaultKind::split: fault.value = random_.next(); return with(fault, FaultKind::heal, 300, 4000);
      case FaultKind::one_way:
        if (fault.host == fault.other) return;
        return with(fault, FaultKind::heal, 300, 4000);
      case FaultKind::clog:
      case FaultKind::swizzle: fault.value = random_.between(100, 3000); break;
      case FaultKind::slow_disk: fault.value = random_.between(30, 600); break;
      case FaultKind::thin_link:
        fault.value = std::uint64_t{32} << random_.below(6);
        return with(fault, FaultKind::heal, 1000, 8000);
      case FaultKind::roll_back:
        // A rolled-back replica may be refused by the others, and then counts among the f faulty ones.
        if (lab_.rollback_barrier == nullptr || budget_ == 0) return;
        --budget_;
        fault.value = random_.between(100, 3000);
        plan_.faults_end_ms = std::max(plan_.faults_end_ms, fault.at_ms + fault.value);
        break;
      case FaultKind::replay_old: fault.value = random_.between(10, 256); break;
      case FaultKind::skew_clock:
        fault.value = static_cast<std::uint64_t>(static_cast<std::int64_t>(random_.below(7200)) - 3600) * 1'000'000;
        break;
      case FaultKind::byzantine_client: fault.value = random_.below(9 * 1024); break;
      case FaultKind::impersonate: fault.value = random_.below(3); break;
      default: break;
    }
    plan_.faults.push_back(fault);
  }

  // Plans the fault, and usually also its end some time later.
  void with(const FaultEvent& fault, FaultKind end, std::uint64_t soonest_ms, std::uint64_t latest_ms) {
    plan_.faults.push_back(fault);
    if (!random_.percent(85)) return;
    plan_.faults.push_back({fault.at_ms + random_.between(soonest_ms, latest_ms), end, fault.host, 0, 0});
  }

  // Plans f+1 colluding replicas. Now and then the correct replicas are partitioned, so that each half sees only its
  // own branch. When the partition ends, a replica on the wrong side takes over the state of the right side.
  void draw_colluders() {
    ClusterOptions& o = plan_.options;
    plan_.is_beyond_budget = true;
    o.max_delay_ms = random_.between(1, 40);
    std::set<std::uint32_t> faulty_replicas{static_cast<std::uint32_t>(random_.below(2))};  // one of them leads early
    while (faulty_replicas.size() < budget_ + 1) faulty_replicas.insert(any_replica());
    for (const std::uint32_t id : faulty_replicas) {
      std::set<std::uint32_t> others = faulty_replicas;
      others.erase(id);
      o.byzantine[id] = fmt::format("collude:from={},with={}", random_.between(2, 10), fmt::join(others, "+"));
    }
    std::vector<std::uint32_t> victims;
    for (std::uint32_t id = 0; id < o.replicas; ++id) {
      if (!faulty_replicas.contains(id)) victims.push_back(id);
    }
    const std::uint64_t partitions = random_.between(1, 3);
    for (std::uint64_t i = 0; i < partitions; ++i) {
      const std::uint64_t begins = 500 + i * kFaultPhaseMs / partitions;
      for (std::size_t a = 0; a < victims.size() / 2; ++a) {
        for (std::size_t b = victims.size() / 2; b < victims.size(); ++b) {
          plan_.faults.push_back({begins, FaultKind::one_way, victims[a], victims[b], 0});
          plan_.faults.push_back({begins, FaultKind::one_way, victims[b], victims[a], 0});
        }
      }
      plan_.faults.push_back({begins + random_.between(1000, kFaultPhaseMs / partitions), FaultKind::heal, 0, 0, 0});
    }
    if (random_.percent(50))
      with({random_.below(kFaultPhaseMs), FaultKind::crash, any_replica(), 0, 0}, FaultKind::restart, 100, 4000);
  }

  void draw_twins() {
    ClusterOptions& o = plan_.options;
    o.rollback_detection_ticks = 0;  // otherwise each copy would notice what the other copy sent
    std::uint64_t index = o.seed - 1;
    const bool exhaustive = o.replicas == 4 && index < 4 * 4096;
    const std::uint64_t phases = exhaustive ? kTwinViews : random_.between(4, 10);
    const auto twin = static_cast<std::uint32_t>(exhaustive ? index / 4096 : random_.below(o.replicas));
    o.twins.insert(twin);
    for (std::uint64_t phase = 0; phase < phases; ++phase, index /= kTwinPartitions) {
      std::uint64_t sides = random_.next();
      if (exhaustive) {
        // The two copies are on opposite sides. The digits of the index give the sides of the three other replicas.
        sides = 1u << o.replicas;
        std::uint64_t digit = index % kTwinPartitions;
        for (std::uint32_t id = 0; id < o.replicas; ++id) {
          if (id == twin) continue;
          sides |= (digit & 1) << id;
          digit >>= 1;
        }
      }
      plan_.faults.push_back({phase * kTwinViewMs, FaultKind::heal, 0, 0, 0});
      plan_.faults.push_back({phase * kTwinViewMs, FaultKind::split, 0, 0, sides});
    }
    plan_.faults_end_ms = phases * kTwinViewMs;
  }

  void draw_commands() {
    plan_.commands.push_back({0, 0, booking::Open{"V", "A", 20, {}}});
    std::multiset<std::uint64_t> times;
    while (times.size() + 1 < given_.commands) {
      const std::uint64_t at_ms = random_.below(plan_.faults_end_ms);
      times.insert(at_ms);
      if (plan_.is_beyond_budget) times.insert(at_ms);  // colluders need two requests to make two orders
    }
    for (const std::uint64_t at_ms : times) {
      at_ms_ = at_ms;
      const bool controls = random_.percent(15);
      const booking::Command command = controls ? control_command() : booking_command();
      plan_.commands.push_back({at_ms, controls ? controller() : desk_of(command), command});
    }
  }

  // Picks the client for a lease or epoch command: usually a coordinator, sometimes any booking client.
  std::uint32_t controller() { return random_.percent(85) ? client_up_to(kCoordinators) : client_up_to(kDesks); }
  // Picks the client for a booking command: usually the same one for the same booking, so that it owns the booking.
  std::uint32_t desk_of(const booking::Command& command) {
    const std::uint64_t number = std::visit(
        [](const auto& c) -> std::uint64_t {
          if constexpr (requires { std::stoull(c.booking); }) return std::stoull(c.booking);
          else return 0;
        },
        command);
    if (number == 0 || random_.percent(20)) return client_up_to(kDesks);
    return static_cast<std::uint32_t>(1 + number % kDesks);
  }
  std::uint32_t client_up_to(std::uint32_t last) { return static_cast<std::uint32_t>(random_.between(1, last)); }

  booking::Command control_command() {
    const std::size_t job = random_.below(kJobs);
    const std::string name = name_of_job(job);
    switch (random_.below(12)) {
      case 0: return booking::Renew{name, token(job), std::nullopt};
      case 1: return booking::Renew{name, token(job), random_.between(1, 5)};
      case 2: return booking::Release{name, token(job)};
      case 3: return booking::CheckFence{name, token(job)};
      case 4:
      case 5: return booking::BumpEpoch{epoch()};
      case 6: return booking::AssignShard{fmt::format("H{}", random_.below(2)), candidate(), epoch()};
      case 7: return booking::ShowJob{name};
      default: return acquire(job);
    }
  }

  // Returns an Acquire, and predicts the job's lease, so that later commands can use both valid and stale tokens.
  booking::Command acquire(std::size_t job) {
    const std::uint64_t seconds = random_.between(1, 5);
    if (!runs(job)) leases_[job] = {leases_[job].token + 1, at_ms_ + seconds * 1000};
    return booking::Acquire{name_of_job(job), candidate(), seconds};
  }

  bool runs(std::size_t job) const { return leases_[job].ends_ms > at_ms_; }
  booking::Token token(std::size_t job) {
    const booking::Token expected = leases_[job].token;
    return random_.percent(60) ? expected : random_.between(0, expected + 1);
  }
  static std::string name_of_job(std::size_t job) { return fmt::format("J{}", job); }
  std::string candidate() { return fmt::format("candidate-{}", random_.below(3)); }
  booking::Epoch epoch() { return random_.below(3); }

  booking::Guard guard() {
    booking::Guard guard;
    if (!random_.percent(15)) return guard;
    std::size_t job = random_.below(kJobs);
    if (!runs(job)) job = (job + 1) % kJobs;
    if (random_.percent(70)) guard.fence = booking::Fence{name_of_job(job), token(job)};
    if (!guard.fence || random_.percent(20)) guard.epoch = epoch();
    return guard;
  }

  booking::Command booking_command() {
    const booking::BookingId id = std::to_string(random_.between(1, 60));
    booking::Target target{{"V"}, std::nullopt, "A"};
    if (random_.percent(40)) target = {{"V"}, fmt::format("A-{}", random_.between(1, 22)), std::nullopt};
    switch (random_.below(8)) {
      case 0: return booking::Confirm{id, guard()};
      case 1:
      case 2: return booking::Cancel{id, guard()};
      case 3: return booking::Hold{target, id, random_.between(1, kLongestHoldSeconds), guard()};
      case 4: return booking::Show{std::nullopt, std::nullopt, id};
      default: return booking::Reserve{target, id, guard()};
    }
  }

  std::uint32_t any_replica() { return static_cast<std::uint32_t>(random_.below(plan_.options.replicas)); }

  Random random_;
  PlanOptions given_;
  const LabDescriptor& lab_ = lab_of(given_.engine);
  const std::vector<std::string_view> strategies_ = adversary::strategy_names(given_.engine);
  Plan plan_;
  std::uint32_t budget_ = 0;  // how many more replicas may be made permanently faulty
  bool brutal_ = false;
  std::uint64_t at_ms_ = 0;  // the time of the command that is being planned
  struct Lease {
    booking::Token token = 0;
    std::uint64_t ends_ms = 0;
  };
  std::array<Lease, kJobs> leases_;
};

}  // namespace

std::multimap<std::uint64_t, PlannedEvent> timeline(const Plan& plan) {
  std::multimap<std::uint64_t, PlannedEvent> events;
  for (const FaultEvent& fault : plan.faults) events.emplace(fault.at_ms, fault);
  for (const PlannedStrategy& strategy : plan.strategies) events.emplace(strategy.at_ms, strategy);
  for (const PlannedCommand& command : plan.commands) events.emplace(command.at_ms, command);
  return events;
}

std::vector<std::uint32_t> group_sizes(std::string_view engine) {
  std::set<std::uint32_t> sizes;
  for (const std::uint32_t n : lab_of(engine).group_sizes) sizes.insert(std::max(n, find_engine(engine)->min_replicas));
  return {sizes.begin(), sizes.end()};
}

Plan make_plan(std::uint64_t seed, const PlanOptions& options) { return Planner(seed, options).make(); }

}  // namespace breakwater::sim
