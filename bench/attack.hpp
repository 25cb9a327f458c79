// Throughput under attack: what is played, and what it came to beside the same group without a fault.
#pragma once

#include <string>
#include <string_view>

#include "bench/rung.hpp"
#include "bench/timeline.hpp"

namespace breakwater::bench {

enum class Attacker {
  primary,    // the first one lies; the group replaces it, and is judged by what it does afterwards
  backup,     // the last replica lies, and never leads: the group is judged by all that happens from then on
  stand_in,   // likewise; a process in its place that is no replica at all (as the next ones: bench/live/attacker.hpp)
  desks,      // clients; judged likewise
  strangers,  // whose keys nobody knows; likewise
};

struct Attack {
  std::string_view name;
  std::string_view what;  // in a few words
  Attacker attacker;
  std::string_view strategy = {};  // of a replica (adversary/strategies.cpp)
  std::string_view options = {};   // of the strategy's own
  std::uint32_t desks = 0;         // that attack; beside a primary, the one that it favours
  double delay_share = 0;          // of `slow`: of the time after which backups replace a primary
  std::uint32_t outstanding = 0;   // of the honest clients, in commands; 0: as many as the group is measured with

  bool needs_newcomers = false;  // a client that comes meanwhile, and a replica that is restarted, must get in

  bool is_replica() const { return attacker < Attacker::desks; }
  bool is_told_strategy() const { return attacker <= Attacker::backup; }
  bool has_process() const { return !is_told_strategy() || desks > 0; }  // of its own
};
const std::vector<Attack>& attacks();
// Those that `pattern` fits, as in Choice.
std::vector<Attack> choose_attacks(const std::string& pattern);
const Attack* find_attack(std::string_view name);  // null: there is none
// `rung` as the honest clients load it meanwhile.
Rung group_under(const Attack& attack, Rung rung);

// The group as it is without a fault.
struct FaultFree {
  double throughput_per_s = 0;  // the median of its windows
  std::uint64_t p99_us = 0;     // over all of them
  double slots_per_s = 0;
  double replica_cpus = 0;                // seconds of processor time that all replicas take in a second
  double others_share = 0;                // of the machine: taken by other machines, and by other processes on this one
  std::uint64_t memory_growth_bytes = 0;  // as in AttackResult
};

// What desks that attack did.
struct FloodFigures {
  double requests_per_s = 0;  // made, of whatever kind; most go to every replica
  double bytes_per_s = 0;     // to all replicas together
};

struct AttackResult {
  Attack attack;
  FaultFree fault_free;                // the same group under the same honest load
  std::string strategy;                // as the replica was told it; empty: a client attacks
  std::optional<std::string> failure;  // it could not be measured: then nothing below counts
  Timeline timeline;
  std::size_t attacked_at = 0;  // the bucket
  Impact impact;
  double before_per_s = 0;                // throughput of this run in the two windows before the attack
  double replica_cpus = 0;                // from the attack on, as in FaultFree: of all replicas, a lying one included
  double attacker_cpus = 0;               // likewise: of the process that attacks
  double others_share = 0;                // likewise
  std::uint64_t memory_growth_bytes = 0;  // how far the peak of a correct replica's resident memory rose; the most
  std::optional<FloodFigures> flood;
  std::optional<bool> client_got_in, replica_got_in;  // the newcomers, where the attack needs them
  std::uint64_t last_view = 0;                        // the latest that a replica is in at the end
  bool is_accused = false;                            // a replica has evidence against the attacker at the end
  std::uint64_t refused = 0, unanswered = 0;          // commands of the honest load, where none is expected
};

struct AttackReport {
  Rung rung;
  double open_loop_per_s = 0;  // commands; 0: closed loop
  std::vector<AttackResult> results;
};

// What is left of the throughput once the group has recovered, by another figure: that of the group without a fault, or
// that of the same run before the attack, which a machine that others use shares more with. Nothing when it has not
// recovered, or of nothing.
std::optional<double> ratio_to(double throughput_per_s, const Impact& impact);

// The promises that a group keeps under attack, by the figures of a whole measurement:
// - others keep at least half of the fault-free throughput, and wait at most three times as long (p99);
// - no replica's memory grows by more than kMostMemoryGrowth;
// - no view is left because of a client;
// - newcomers get in.
inline constexpr double kLeastThroughputShare = 0.5;
inline constexpr double kMostLatencyRatio = 3;
inline constexpr std::uint64_t kMostMemoryGrowth = 256ull << 20;
// Those that it broke, each with the figures, in a few words; none: the group holds.
std::vector<std::string> broken_promises(const AttackResult& result);

}  // namespace breakwater::bench
