// Throughput under attack: the attacks, and their results compared with the same group without a fault.
#pragma once

#include <string>
#include <string_view>

#include "bench/bench_case.hpp"
#include "bench/timeline.hpp"

namespace breakwater::bench {

enum class Attacker {
  primary,       // the first primary lies; the measurement starts after it has replaced the liar
  backup,        // the last replica lies, and never leads; the measurement starts with the attack
  impersonator,  // a process (bench/live/attacks/attacker.hpp) takes the last replica's place; measured like `backup`
  desks,         // clients attack from such a process; measured like `backup`
  unauthenticated,  // such a process attacks without a known key; measured like `backup`
};

struct Attack {
  std::string_view name;
  std::string_view what;  // in a few words
  Attacker attacker;
  std::string_view strategy = {};  // the lying replica's strategy (faults/adversary/strategies.cpp)
  std::string_view options = {};   // the strategy's own options
  std::uint32_t desks = 0;         // how many desks attack, or are favoured by a lying primary
  double delay_share = 0;          // for `slow`: the delay, as a share of the timeout that replaces a primary
  std::uint32_t outstanding = 0;   // the honest clients' commands in flight; 0: use the case's number

  bool needs_newcomers = false;  // a new client and a restarted replica must get in during the attack

  bool is_replica() const { return attacker < Attacker::desks; }
  bool uses_strategy() const { return attacker <= Attacker::backup; }
  bool has_process() const { return !uses_strategy() || desks > 0; }  // the attacker needs its own process
};
const std::vector<Attack>& attacks();
// The attacks whose names match `pattern` (see Choice).
std::vector<Attack> choose_attacks(const std::string& pattern);
const Attack* find_attack(std::string_view name);  // null: there is none
// Returns `bench_case` with the load that the honest clients apply during the attack.
BenchCase group_under(const Attack& attack, BenchCase bench_case);

// The group's figures without a fault.
struct FaultFree {
  double throughput_per_s = 0;  // the median of its windows
  std::uint64_t p99_us = 0;     // over all windows
  double slots_per_s = 0;
  double replica_cpus = 0;                // seconds of processor time that all replicas take in a second
  double others_share = 0;                // the share of the machine that other machines and other processes took
  std::uint64_t memory_growth_bytes = 0;  // as in AttackResult
};

// What the attacking desks sent.
struct FloodFigures {
  double requests_per_s = 0;  // requests of any kind; most go to every replica
  double bytes_per_s = 0;     // to all replicas together
};

struct AttackResult {
  Attack attack;
  FaultFree fault_free;                // the same group under the same honest load
  std::string strategy;                // as passed to the replica; empty if a client attacks
  std::optional<std::string> failure;  // why the measurement failed; if set, the fields below are invalid
  Timeline timeline;
  std::size_t attacked_at = 0;  // the bucket in which the attack began
  Impact impact;
  double before_per_s = 0;                // throughput of this run in the two windows before the attack
  double replica_cpus = 0;                // as in FaultFree, from the attack on; includes a lying replica
  double attacker_cpus = 0;               // the same for the attacking process
  double others_share = 0;                // as in FaultFree, from the attack on
  std::uint64_t memory_growth_bytes = 0;  // the largest rise in a correct replica's peak resident memory
  std::optional<FloodFigures> flood;
  std::optional<bool> client_got_in, replica_got_in;  // the newcomers, where the attack needs them
  std::uint64_t last_view = 0;                        // the highest view of any replica at the end
  bool is_accused = false;                            // a replica has evidence against the attacker at the end
  std::uint64_t refused = 0, unanswered = 0;          // commands of the honest load; both should be 0
};

struct AttackReport {
  BenchCase bench_case;
  double open_loop_per_s = 0;  // commands; 0: closed loop
  std::vector<AttackResult> results;
};

// Returns the throughput after recovery, divided by `throughput_per_s`. That baseline is the fault-free throughput, or
// the same run's throughput before the attack, which is more comparable on a shared machine. Returns nothing if the
// group has not recovered or the baseline is zero.
std::optional<double> ratio_to(double throughput_per_s, const Impact& impact);

// The guarantees of a group under attack, checked over a whole measurement:
// - honest clients keep at least half of the fault-free throughput, and wait at most three times as long (p99);
// - no replica's memory grows by more than kMaxMemoryGrowth;
// - no client causes a view change;
// - newcomers get in.
inline constexpr double kMinThroughputShare = 0.5;
inline constexpr double kMaxLatencyRatio = 3;
inline constexpr std::uint64_t kMaxMemoryGrowth = 256ull << 20;
// Describes each violated guarantee briefly, with its figures. Empty if the group kept all guarantees.
std::vector<std::string> violated_guarantees(const AttackResult& result);

}  // namespace breakwater::bench
