// Throughput under attack: the attacks, and their results compared with the same group without a fault.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "bench/bench_case.hpp"
#include "bench/window.hpp"
#include "replica/reconfig/settings.hpp"

namespace breakwater::bench {

enum class Attacker {
  primary,          // a replica begins to lie when its term begins
  backup,           // the last replica lies, and leads when its turn comes
  impersonator,     // a process (bench/live/attacks/attacker.hpp) takes the last replica's place
  desks,            // clients attack from such a process
  unauthenticated,  // such a process attacks without a known key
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

  bool floods_connections = false;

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

// What the honest clients saw during one stretch of a run, and what the replicas used meanwhile.
struct Service {
  static constexpr std::chrono::milliseconds kStep{100};

  Window window;                          // commands that still wait at the end count in its latencies
  std::vector<std::uint64_t> timeline;    // the commands answered in each step
  double replica_cpus = 0;                // seconds of processor time per second; includes a lying replica
  double attacker_cpus = 0;               // the same for the attacker
  double others_share = 0;                // the share of the machine that other machines and other processes took
  std::uint64_t memory_growth_bytes = 0;  // the largest rise in a correct replica's peak resident memory
};

// What the attacking desks sent.
struct FloodFigures {
  double requests_per_s = 0;  // requests of any kind; most go to every replica
  double bytes_per_s = 0;     // to all replicas together
};

struct AttackResult {
  Attack attack;
  ProtocolSettings settings;  // of both groups
  std::uint32_t honest_clients = 1;
  std::chrono::milliseconds bound{};   // on the time to answer an honest request
  Service fault_free;                  // a group with the same settings and honest load, just before
  std::optional<std::string> failure;  // why the measurement failed; if set, the fields below are invalid
  std::string strategy;                // as passed to the replica; empty if a client attacks
  Service attacked;
  std::optional<FloodFigures> flood;
  std::uint64_t views = 0;              // by which the correct replicas advanced during the attack
  bool has_rotated = false;             // every replica's turn came, or was skipped
  bool is_accused = false;              // a replica has evidence against the attacker at the end
  bool states_differ = false;           // a correct replica reports that its state differed from a correct one's
  std::uint32_t stopped_replicas = 0;   // correct ones that do not answer at the end
  std::vector<double> shares_of_pairs;  // what each measured pair kept, this one included

  // Both are parts of the fault-free throughput. Under a flood of connections, nothing is required.
  double kept_share() const;
  double required_share() const;
};

struct AttackReport {
  BenchCase bench_case;
  double open_loop_per_s = 0;  // commands; 0: closed loop
  std::vector<AttackResult> results;
};

// The guarantees of a group under attack (docs/performance.md, "Under attack").
inline constexpr std::uint64_t kMaxMemoryGrowth = 256ull << 20;
// The longest that an honest request may wait under this attack.
std::chrono::milliseconds answer_bound(const Attack& attack, const ProtocolSettings& settings, const BenchCase& group);
// Describes each violated guarantee briefly, with its figures. Empty if the group kept all guarantees.
std::vector<std::string> violated_guarantees(const AttackResult& result);
// Returns the result that counts for an attack. `measure` runs one pair of groups. The speed of a shared machine varies
// between the two. So if the kept share is near the required one, on either side, two of three pairs decide. Any other
// violation counts at once.
AttackResult decisive_result(const std::function<AttackResult()>& measure);

}  // namespace breakwater::bench
