#include "bench/attack.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "bench/report/figure.hpp"
#include "core/plural.hpp"

namespace breakwater::bench {

const std::vector<Attack>& attacks() {
  using enum Attacker;
  static const std::vector<Attack> all = {
      {"silent", "the primary falls silent", primary, "silent"},
      {"slow", "the primary holds each proposal for 90 % of the time-out", primary, "slow", "", 0, 0.9},
      // A request that arrives while proposals are held waits for two delays.
      {"slow-half", "the primary holds each proposal for 45 % of the time-out", primary, "slow", "", 0, 0.45},
      {"aloof", "the primary orders only what backups pass on to it", primary, "aloof"},
      {"favour", "the primary orders one client's listings at once, and one request a second for each other client",
       primary, "favour", "", 1},
      {"equivocate", "the primary tells the backups different things", primary, "equivocate"},
      {"corrupt", "the primary flips bits in its messages after signing them", primary, "corrupt"},
      {"view-flood", "the primary asks for ever higher views", primary, "view-flood"},
      {"flood-bad", "a desk sends requests with bad signatures", desks, "", "", 1},
      {"flood-good", "a desk sends well-signed requests", desks, "", "", 1},
      {"flood-four", "four desks send well-signed requests", desks, "", "", 4},
      {"questions", "a desk asks for the status, 1.5 MB of questions a second", desks, "", "", 1},
      {"impatient", "ten desks with full windows ask again at once when a replica is overloaded", desks, "", "", 10, 0,
       16},
      {"heavy-requests", "a desk sends requests that each list a voyage 256 times", desks, "", "", 1},
      {"great-requests", "a desk fills its window with requests of 240 KB, and tells every replica", desks, "", "", 1},
      {"unread-answers", "a desk repeats a request with an answer of 260 KB and reads none", desks, "", "", 1},
      {"long-answers", "a desk repeats a request with an answer of 260 KB and reads all", desks, "", "", 1},
      {"bad-votes", "a backup sends 4 MB of votes a second with invalid signatures", backup, "bad-votes",
       "kb_per_s=4000"},
      {"stuffed-view-changes", "a backup asks for ever higher views, with hundreds of old certificates", impersonator},
      {"far-behind", "a backup claims in every tick to lack 64 large slots, and reads none", impersonator, "", "", 1},
      {"greedy-desks", "eight desks with full windows beside modest ones", desks, "", "", 8, 0, 16},
      {"connections", "a desk opens 600 connections to each replica, and closes none", desks, "", "", 1, 0, 0, true},
      {"handshakes", "unauthenticated peers begin 4,000 connections a second and finish none", unauthenticated, "", "",
       0, 0, 0, true},
  };
  return all;
}

std::vector<Attack> choose_attacks(const std::string& pattern) {
  std::vector<Attack> chosen = attacks();
  std::erase_if(chosen, [&](const Attack& attack) { return !matches_pattern(pattern, attack.name); });
  return chosen;
}

const Attack* find_attack(std::string_view name) {
  const auto found = std::ranges::find(attacks(), name, &Attack::name);
  return found == attacks().end() ? nullptr : &*found;
}

BenchCase group_under(const Attack& attack, BenchCase bench_case) {
  if (attack.outstanding != 0) bench_case.outstanding = std::max(attack.outstanding, bench_case.bundle);
  return bench_case;
}

// docs/protocol.md, "Why no client starves", for one liar or none. The client's own timeout and the rounds of the
// correct primary get one timeout each.
std::chrono::milliseconds answer_bound(const Attack& attack, const ProtocolSettings& settings, const BenchCase& group) {
  const std::uint64_t timeout = std::max(settings.view_change_timeout_ms, 8 * group.round_trip_ms);
  const std::uint64_t liars_turn = settings.primary_term_ms + 5 * timeout / 2 - settings.view_change_timeout_ms;
  return std::chrono::milliseconds(2 * timeout + (attack.is_replica() ? liars_turn : 0));
}

double AttackResult::kept_share() const {
  const double baseline = fault_free.window.throughput_per_s();
  return baseline > 0 ? attacked.window.throughput_per_s() / baseline : 0;
}

// Every client has the same claim, hostile or not. A lying replica's accomplice gets no allowance.
double AttackResult::required_share() const {
  if (attack.floods_connections) return 0;
  const std::uint32_t hostile_clients = attack.is_replica() ? 0 : attack.desks;
  return 0.5 * honest_clients / (honest_clients + hostile_clients);
}

std::vector<std::string> violated_guarantees(const AttackResult& r) {
  std::vector<std::string> broken;
  const Window& seen = r.attacked.window;
  if (r.states_differ) broken.emplace_back("the states of correct replicas differ");
  if (seen.refused > 0) broken.push_back(plural(seen.refused, "honest command") + " got a wrong result");
  if (r.stopped_replicas > 0) broken.push_back(plural(r.stopped_replicas, "correct replica") + " stopped answering");
  if (r.attacked.memory_growth_bytes > kMaxMemoryGrowth)
    broken.push_back(fmt::format("a replica grew by {} MiB", r.attacked.memory_growth_bytes >> 20));
  if (seen.unanswered > 0) broken.push_back(plural(seen.unanswered, "honest command") + " got no answer");
  if (const std::chrono::microseconds longest(seen.latency_us.max()); longest > r.bound) {
    broken.push_back(
        fmt::format("an honest command waited {} ms, and the bound is {} ms", longest.count() / 1000, r.bound.count()));
  }
  if (r.kept_share() < r.required_share()) {
    broken.push_back(fmt::format("honest clients keep {} of their throughput, and need {}", percent(r.kept_share()),
                                 percent(r.required_share())));
  }
  if (r.attack.is_replica() && !r.has_rotated) broken.emplace_back("the lead did not rotate through all replicas");
  if (!r.attack.is_replica() && r.views > 0)
    broken.push_back("a client made the group leave " + plural(r.views, "view"));
  return broken;
}

AttackResult decisive_result(const std::function<AttackResult()>& measure) {
  constexpr double kNoise = 1.25;
  std::vector<double> shares;
  for (;;) {
    AttackResult result = measure();
    if (result.failure) return result;
    const double kept = result.kept_share(), required = result.required_share();
    const bool misses = kept < required;
    const bool is_clear = shares.empty() && (kept >= required * kNoise || kept * kNoise < required);
    const bool is_confirmed = std::ranges::any_of(shares, [&](double other) { return (other < required) == misses; });
    shares.push_back(kept);
    result.shares_of_pairs = shares;
    if (is_clear || is_confirmed || violated_guarantees(result).size() > (misses ? 1u : 0u)) return result;
  }
}

}  // namespace breakwater::bench
