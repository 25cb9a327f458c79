// One script of 200 commands includes a view change, checkpoints and a state transfer. For every k, a fault hits the
// k-th disk or network call of one replica (hazards 21 to 23, 25 and 27). All oracles must hold, every client must be
// answered, and all replicas must reach the same state. CI tries a sample. To try every k:
//   BREAKWATER_EVERY_K=1 build/release/tests/test_hazards --run_test=every_k
#include <algorithm>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/simulate.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

using namespace breakwater;

namespace {

constexpr std::size_t kCommands = 200;
constexpr std::uint64_t kScriptMs = 9'000;
constexpr std::uint64_t kFixMs = 700;  // at this interval, dead replicas restart and full disks get space

// The replica whose calls are counted. There are three: the first primary (in Raft, usually a follower), a replica that
// stays a backup, and the replica that is away until it must fetch the state (in Raft, replica 2).
struct Victim {
  std::string_view engine;
  std::uint32_t id;
};
std::ostream& operator<<(std::ostream& out, const Victim& victim) {
  return out << (victim.engine == "raft" ? "raft " : "pbft ") << victim.id;
}
const Victim kGroups[] = {{"pbft", 0}, {"raft", 0}};
const Victim kVictims[] = {{"pbft", 0}, {"pbft", 2}, {"pbft", 3}, {"raft", 0}, {"raft", 2}};

std::uint32_t replicas_of(std::string_view engine) { return engine == "raft" ? 3 : 4; }

// Which replica is cut off, and when. In PBFT, cutting off the first primary forces a view change. In Raft the first
// leader is random, so each replica is cut off in turn. The last replica misses too much to catch up slot by slot.
struct Absence {
  std::uint32_t id;
  std::uint64_t from_ms, to_ms;
};
std::vector<Absence> absences(std::string_view engine) {
  if (engine == "pbft") return {{0, 2'500, 3'700}, {3, 4'000, 7'600}};
  return {{0, 2'000, 2'900}, {1, 3'000, 3'900}, {2, 4'000, 7'600}};
}

// The first quarter of the commands is spread over the time before the last absence, and the rest over that absence.
std::uint64_t command_ms(std::string_view engine, std::uint64_t i) {
  const Absence last = absences(engine).back();
  constexpr std::uint64_t kBefore = kCommands / 4;
  if (i < kBefore) return i * last.from_ms / kBefore;
  return last.from_ms + (i - kBefore) * (last.to_ms - last.from_ms) / (kCommands - kBefore);
}

// At one time, the steps of `more` come first.
scenario::Scenario script(std::string_view engine, std::vector<scenario::Step> more = {}) {
  using scenario::at_ms, scenario::Book;
  sim::ClusterOptions options;
  options.engine = engine;
  options.replicas = replicas_of(engine);
  options.view_change_timeout_ticks = 50;
  options.view_change_timeout_cap_ticks = 800;
  options.snapshot_lag = 64;
  if (engine == "pbft") options.archive_retention = 64;  // else donors would send the missing slots

  for (std::uint64_t ms = kFixMs; ms < kScriptMs; ms += kFixMs) {
    more.push_back(at_ms(ms, fault::RestartAll{}));
    for (std::uint32_t id = 0; id < options.replicas; ++id) more.push_back(at_ms(ms, fault::FreeDisk{ReplicaId(id)}));
  }
  for (const Absence& absence : absences(engine)) {
    more.push_back(at_ms(absence.from_ms, fault::Isolate{ReplicaId(absence.id)}));
    more.push_back(at_ms(absence.to_ms, fault::Heal{}));
  }
  more.push_back(at_ms(0, Book{ClientId(0), booking::Open{"V", "A", kCommands, {}}}));
  for (std::uint32_t i = 1; i < kCommands; ++i) {
    const std::uint32_t number = 1 + i / 2;
    booking::Command command = booking::Confirm{std::to_string(number)};
    if (i % 2 == 0) command = booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(number)};
    more.push_back(at_ms(command_ms(engine, i), Book{ClientId(1 + number % sim::kDesks), command}));
  }
  return scenario::timed_scenario(options, std::move(more), kScriptMs);
}

// The victim's disk and network calls when the script runs without a fault.
struct Calls {
  std::uint64_t commits = 0, sends = 0;
  std::vector<std::uint64_t> checkpoints;  // the commits that save a checkpoint
  std::vector<std::uint64_t> transfer;     // the commits that keep or install a part of a fetched state
};

Calls calls_of(const Victim& victim) {
  Calls calls;
  sim::Cluster* world = nullptr;
  std::uint64_t before = 0;  // calls during startup, before the script
  const sim::RunResult outcome = scenario::run_under_oracles(script(victim.engine), [&](sim::Cluster& cluster) {
    world = &cluster;
    before = cluster.host(victim.id).condition().commits;
    cluster.hooks().on_commit = [&](std::uint32_t replica, std::span<const Record> records) {
      if (replica != victim.id) return;
      const auto touches = [&](Table table) {
        return std::ranges::find(records, table, &Record::table) != records.end();
      };
      if (touches(Table::roots)) calls.checkpoints.push_back(calls.commits);
      if (touches(Table::staging)) calls.transfer.push_back(calls.commits);
      calls.commits = world->host(victim.id).condition().commits - before;
      calls.sends = world->host(victim.id).condition().sends;
    };
  });
  BOOST_REQUIRE(!outcome.violation, outcome.violation->property << ": " << outcome.violation->detail);
  BOOST_TEST(outcome.other_view_changes > (victim.engine == "pbft" ? 0u : 3u));  // beyond the first election
  BOOST_REQUIRE(calls.checkpoints.size() >= (victim.engine == "pbft" ? 3u : 1u));
  BOOST_REQUIRE(calls.commits > 100u);
  if (victim.id == absences(victim.engine).back().id) BOOST_REQUIRE(calls.transfer.size() >= 2u);
  return calls;
}

// False if the fault never happened, because the victim made fewer than k calls of that kind.
template <class F>
bool holds_with(const Victim& victim, std::uint64_t k) {
  const sim::RunResult outcome =
      scenario::run_under_oracles(script(victim.engine, {scenario::at_ms(0, F{ReplicaId(victim.id), k})}));
  if (outcome.violation) {
    BOOST_ERROR(victim << ", k = " << k << ": " << outcome.violation->property << ": " << outcome.violation->detail);
  }
  return outcome.faults.contains(F::kKind.counter);
}

void expect_all_hold_at_commit(const Victim& victim, std::uint64_t k) {
  BOOST_TEST(holds_with<fault::CrashAtCommit>(victim, k));
  BOOST_TEST(holds_with<fault::SyncError>(victim, k));
  BOOST_TEST(holds_with<fault::DiskFull>(victim, k));
}

template <class F>
void at_every(const Victim& victim, std::uint64_t count, std::uint64_t stride) {
  for (const std::uint64_t k : testing::sampled_below(count, stride, victim.id))
    BOOST_TEST(holds_with<F>(victim, k), victim << ", k = " << k << ": the fault did not happen");
}

}  // namespace

BOOST_AUTO_TEST_SUITE(every_k)

// A kill before the k-th send also covers a kill after the previous send, or after the transaction between the two.
BOOST_DATA_TEST_CASE(hazard_21_kill_before_every_send_of_a_script, kVictims, victim) {
  at_every<fault::CrashAtSend>(victim, calls_of(victim).sends, 193);
}

BOOST_DATA_TEST_CASE(hazard_21_kill_at_every_transaction_of_a_script, kVictims, victim) {
  at_every<fault::CrashAtCommit>(victim, calls_of(victim).commits, 127);
}

// Each replica dies during a transaction, which some lose and others keep. Then all replicas die at once.
BOOST_DATA_TEST_CASE(hazard_22_power_loss, kGroups, group) {
  for (const std::uint64_t seed : testing::sampled_seeds(testing::by_tier(4, 10))) {
    Random random(seed);
    std::vector<scenario::Step> steps;
    for (int times = 0; times < 3; ++times) {
      const std::uint64_t ms = random.below(kScriptMs);
      for (ReplicaId id(0); id.value < replicas_of(group.engine); id = id.next()) {
        if (random.percent(50)) steps.push_back(scenario::at_ms(ms, fault::CrashAtCommit{id, random.below(4)}));
        else steps.push_back(scenario::at_ms(ms, fault::SyncError{id, random.below(4)}));
      }
      steps.push_back(scenario::at_ms(ms + random.below(200), fault::KillAll{}));
    }
    scenario::Scenario plan = script(group.engine, steps);
    plan.options.seed = seed;
    const sim::RunResult outcome = scenario::run_under_oracles(plan);
    if (outcome.violation) {
      BOOST_ERROR("seed " << seed << ": " << outcome.violation->property << ": " << outcome.violation->detail);
    }
    BOOST_TEST(outcome.faults.contains("kill-all"));
  }
}

// Two cases: nothing is written, or everything is written but the sync reports a failure.
BOOST_DATA_TEST_CASE(hazard_23_io_error_at_every_transaction_of_a_script, kVictims, victim) {
  const std::uint64_t count = calls_of(victim).commits;
  at_every<fault::CommitError>(victim, count, 167);
  at_every<fault::SyncError>(victim, count, 127);
}

BOOST_DATA_TEST_CASE(hazard_25_full_disk_at_every_transaction_of_a_script, kVictims, victim) {
  at_every<fault::DiskFull>(victim, calls_of(victim).commits, 127);
}

// All disks are full. Every replica pauses, none dies, and all continue later.
BOOST_DATA_TEST_CASE(hazard_25_all_disks_full_at_once, kGroups, group) {
  for (const std::uint64_t k : testing::sampled_below(100, 40)) {
    std::vector<scenario::Step> steps;
    for (ReplicaId id(0); id.value < replicas_of(group.engine); id = id.next())
      steps.push_back(scenario::at_ms(0, fault::DiskFull{id, k}));
    const scenario::Scenario plan = script(group.engine, steps);
    const sim::RunResult outcome = scenario::run_under_oracles(plan);
    if (outcome.violation) {
      BOOST_ERROR("k = " << k << ": " << outcome.violation->property << ": " << outcome.violation->detail);
    }
    BOOST_TEST(outcome.faults.at("disk-full") == plan.options.replicas);
  }
}

BOOST_DATA_TEST_CASE(hazard_27_crash_in_mid_checkpoint, kVictims, victim) {
  const std::vector<std::uint64_t> checkpoints = calls_of(victim).checkpoints;
  for (const std::uint64_t i : testing::sampled_below(checkpoints.size(), testing::by_tier(15, 5)))
    expect_all_hold_at_commit(victim, checkpoints[i]);
}

BOOST_DATA_TEST_CASE(hazard_27_crash_in_mid_transfer_of_a_script, kGroups, group) {
  const Victim away{group.engine, absences(group.engine).back().id};
  for (const std::uint64_t k : calls_of(away).transfer) expect_all_hold_at_commit(away, k);
}

BOOST_AUTO_TEST_SUITE_END()
