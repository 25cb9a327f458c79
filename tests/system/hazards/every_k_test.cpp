// One script of 200 commands includes a view change, checkpoints and a state transfer. For every k, a fault hits the
// k-th disk or network call of one replica (hazards 21 to 23, 25 and 27). All oracles must hold, every client must be
// answered, and all replicas must reach the same state. CI tries a sample. To try every k:
//   BREAKWATER_EVERY_K=1 build/release/tests/test_hazards --run_test=every_k
#include <algorithm>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <tuple>

#include "lab/sim/run.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

using namespace breakwater;
using sim::FaultKind;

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

void in_order(std::vector<sim::FaultEvent>& faults) {
  std::ranges::sort(faults, {}, [](const sim::FaultEvent& f) { return std::tuple(f.at_ms, f.kind, f.host); });
}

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

sim::Plan script(std::string_view engine) {
  sim::Plan plan;
  plan.options.engine = engine;
  plan.options.replicas = engine == "raft" ? 3 : 4;
  plan.options.view_change_timeout_ticks = 50;
  plan.options.view_change_timeout_cap_ticks = 800;
  plan.options.snapshot_lag = 64;
  if (engine == "pbft") plan.options.archive_retention = 64;  // else donors would send the missing slots
  plan.faults_end_ms = kScriptMs;
  plan.commands.push_back({0, 0, booking::Open{"V", "A", kCommands, {}}});
  for (std::uint64_t i = 1; i < kCommands; ++i) {
    const std::uint64_t booking = 1 + i / 2;
    const auto desk = static_cast<std::uint32_t>(1 + booking % sim::kDesks);
    const std::uint64_t at_ms = command_ms(engine, i);
    if (i % 2 == 0)
      plan.commands.push_back({at_ms, desk, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(booking)}});
    else plan.commands.push_back({at_ms, desk, booking::Confirm{std::to_string(booking)}});
  }
  for (std::uint64_t at_ms = kFixMs; at_ms < kScriptMs; at_ms += kFixMs) {
    for (std::uint32_t id = 0; id < plan.options.replicas; ++id) {
      plan.faults.push_back({at_ms, FaultKind::disk_freed, id, 0, 0});
    }
    plan.faults.push_back({at_ms, FaultKind::restart, 0, 0, 0});
  }
  for (const Absence& absence : absences(engine)) {
    plan.faults.push_back({absence.from_ms, FaultKind::isolate, absence.id, 0, 0});
    plan.faults.push_back({absence.to_ms, FaultKind::heal, 0, 0, 0});
  }
  in_order(plan.faults);
  return plan;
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
  const sim::RunResult outcome = sim::run(script(victim.engine), [&](sim::Cluster& cluster) {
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
bool holds_with(const Victim& victim, FaultKind kind, std::uint64_t k) {
  sim::Plan plan = script(victim.engine);
  plan.faults.insert(plan.faults.begin(), {0, kind, victim.id, 0, k});
  const sim::RunResult outcome = sim::run(plan);
  if (outcome.violation) {
    BOOST_ERROR(victim << ", k = " << k << ": " << outcome.violation->property << ": " << outcome.violation->detail);
  }
  return outcome.faults.contains(sim::kFaultNames[static_cast<std::size_t>(kind)]);
}

void at_every(const Victim& victim, FaultKind kind, std::uint64_t count, std::uint64_t stride) {
  for (const std::uint64_t k : testing::sampled_below(count, stride, victim.id))
    BOOST_TEST(holds_with(victim, kind, k), victim << ", k = " << k << ": the fault did not happen");
}

}  // namespace

BOOST_AUTO_TEST_SUITE(every_k)

// A kill before the k-th send also covers a kill after the previous send, or after the transaction between the two.
BOOST_DATA_TEST_CASE(hazard_21_kill_before_every_send_of_a_script, kVictims, victim) {
  at_every(victim, FaultKind::crash_at_send, calls_of(victim).sends, 193);
}

BOOST_DATA_TEST_CASE(hazard_21_kill_at_every_transaction_of_a_script, kVictims, victim) {
  at_every(victim, FaultKind::crash_at_commit, calls_of(victim).commits, 127);
}

// Each replica dies during a transaction, which some lose and others keep. Then all replicas die at once.
BOOST_DATA_TEST_CASE(hazard_22_power_loss, kGroups, group) {
  for (const std::uint64_t seed : testing::sampled_seeds(10)) {
    Random random(seed);
    sim::Plan plan = script(group.engine);
    plan.options.seed = seed;
    for (int times = 0; times < 3; ++times) {
      const std::uint64_t at_ms = random.below(kScriptMs);
      for (std::uint32_t id = 0; id < plan.options.replicas; ++id) {
        const FaultKind kind = random.percent(50) ? FaultKind::crash_at_commit : FaultKind::sync_error;
        plan.faults.push_back({at_ms, kind, id, 0, random.below(4)});
      }
      plan.faults.push_back({at_ms + random.below(200), FaultKind::kill_all, 0, 0, 0});
    }
    in_order(plan.faults);
    const sim::RunResult outcome = sim::run(plan);
    if (outcome.violation) {
      BOOST_ERROR("seed " << seed << ": " << outcome.violation->property << ": " << outcome.violation->detail);
    }
    BOOST_TEST(outcome.faults.contains("kill-all"));
  }
}

// Two cases: nothing is written, or everything is written but the sync reports a failure.
BOOST_DATA_TEST_CASE(hazard_23_io_error_at_every_transaction_of_a_script, kVictims, victim) {
  const std::uint64_t count = calls_of(victim).commits;
  at_every(victim, FaultKind::commit_error, count, 167);
  at_every(victim, FaultKind::sync_error, count, 127);
}

BOOST_DATA_TEST_CASE(hazard_25_full_disk_at_every_transaction_of_a_script, kVictims, victim) {
  at_every(victim, FaultKind::disk_full, calls_of(victim).commits, 127);
}

// All disks are full. Every replica pauses, none dies, and all continue later.
BOOST_DATA_TEST_CASE(hazard_25_all_disks_full_at_once, kGroups, group) {
  for (const std::uint64_t k : testing::sampled_below(100, 40)) {
    sim::Plan plan = script(group.engine);
    for (std::uint32_t id = 0; id < plan.options.replicas; ++id) {
      plan.faults.insert(plan.faults.begin(), {0, FaultKind::disk_full, id, 0, k});
    }
    const sim::RunResult outcome = sim::run(plan);
    if (outcome.violation) {
      BOOST_ERROR("k = " << k << ": " << outcome.violation->property << ": " << outcome.violation->detail);
    }
    BOOST_TEST(outcome.faults.at("disk-full") == plan.options.replicas);
  }
}

BOOST_DATA_TEST_CASE(hazard_27_crash_in_mid_checkpoint, kVictims, victim) {
  const std::vector<std::uint64_t> checkpoints = calls_of(victim).checkpoints;
  for (const std::uint64_t i : testing::sampled_below(checkpoints.size(), 5)) {
    for (const FaultKind kind : {FaultKind::crash_at_commit, FaultKind::sync_error, FaultKind::disk_full}) {
      BOOST_TEST(holds_with(victim, kind, checkpoints[i]));
    }
  }
}

BOOST_DATA_TEST_CASE(hazard_27_crash_in_mid_transfer_of_a_script, kGroups, group) {
  const Victim away{group.engine, absences(group.engine).back().id};
  for (const std::uint64_t k : calls_of(away).transfer) {
    for (const FaultKind kind : {FaultKind::crash_at_commit, FaultKind::sync_error, FaultKind::disk_full}) {
      BOOST_TEST(holds_with(away, kind, k));
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()
