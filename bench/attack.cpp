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
      {"questions", "a desk asks for the status, 1.5 MB of questions a second", desks, "", "", 1},
      {"impatient", "ten desks with full windows ask again at once when a replica is overloaded", desks, "", "", 10, 0,
       16},
      {"heavy-requests", "a desk sends requests that each list a voyage 256 times", desks, "", "", 1},
      {"great-requests", "a desk fills its window with requests of 240 KB, and tells every replica", desks, "", "", 1},
      {"unread-answers", "a desk repeats a request with an answer of 520 KB and reads none", desks, "", "", 1},
      {"long-answers", "a desk repeats a request with an answer of 520 KB and reads all", desks, "", "", 1},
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

std::optional<double> ratio_to(double throughput_per_s, const Impact& impact) {
  if (!impact.settled_per_s || throughput_per_s <= 0) return std::nullopt;
  return *impact.settled_per_s / throughput_per_s;
}

namespace {

std::string p99_ms(std::uint64_t us) { return figure(static_cast<double>(us) / 1000) + " ms"; }

// A lying primary stops the group until it is replaced, so only the time after that counts. No other attacker may stop
// the group at all.
void check_service(const AttackResult& r, std::vector<std::string>& broken) {
  const bool is_replaced = r.attack.attacker == Attacker::primary;
  if (is_replaced && !r.impact.settled_per_s) {
    broken.push_back("the group did not recover in time");
    return;
  }
  const double throughput = is_replaced ? *r.impact.settled_per_s : r.impact.throughput_per_s;
  const Histogram& latency_us = is_replaced ? *r.impact.settled_latency_us : r.impact.latency_us;
  const FaultFree& f = r.fault_free;
  if (throughput < kMinThroughputShare * f.throughput_per_s) {
    broken.push_back(fmt::format("others keep {} of their throughput", percent(throughput / f.throughput_per_s)));
  }
  const std::uint64_t p99_us = latency_us.count() == 0 ? 0 : latency_us.percentile(0.99);
  if (static_cast<double>(p99_us) > kMaxLatencyRatio * static_cast<double>(f.p99_us)) {
    broken.push_back(fmt::format("others wait up to {} (p99) instead of {}", p99_ms(p99_us), p99_ms(f.p99_us)));
  }
}

}  // namespace

std::vector<std::string> violated_guarantees(const AttackResult& r) {
  std::vector<std::string> broken;
  check_service(r, broken);
  if (r.memory_growth_bytes > kMaxMemoryGrowth) {
    broken.push_back(fmt::format("a replica grew by {} MiB", r.memory_growth_bytes >> 20));
  }
  if (!r.attack.is_replica() && r.last_view > 0) {
    broken.push_back("a client made the group leave " + plural(r.last_view, "view"));
  }
  if (r.client_got_in == false) broken.push_back("no new client gets in");
  if (r.replica_got_in == false) broken.push_back("a restarted replica does not get in");
  return broken;
}

}  // namespace breakwater::bench
