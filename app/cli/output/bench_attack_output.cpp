#include "app/cli/output/bench_attack_output.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <cmath>
#include <iostream>

#include "bench/report/figure.hpp"
#include "core/plural.hpp"

namespace breakwater::cli {

namespace {

using bench::AttackReport;
using bench::AttackResult;
using bench::figure;
using bench::Timeline;

Json p99_json(const bench::Histogram& latency_us) {
  return latency_us.count() == 0 ? Json(nullptr) : Json(latency_us.percentile(0.99));
}

Json flood_json(const AttackResult& r) {
  if (!r.flood) return nullptr;
  return {{"requests_per_s", rounded(r.flood->requests_per_s)},
          {"bytes_per_s", rounded(r.flood->bytes_per_s)},
          {"attacker_cpus", rounded(r.attacker_cpus)}};
}

Json timeline_json(const AttackResult& r) {
  Json commands = Json::array();
  for (std::size_t i = 0; i < r.timeline.size(); ++i) commands.push_back(r.timeline.commands(i));
  const bench::Impact& impact = r.impact;
  return {{"bucket_ms", Timeline::kBucket.count()},
          {"commands", std::move(commands)},
          {"attack_at", r.attacked_at},
          {"fell_at", impact.fell_at ? Json(*impact.fell_at) : Json(nullptr)},
          {"back_at", impact.back_at ? Json(*impact.back_at) : Json(nullptr)}};
}

Json windows_json(const bench::Impact& impact) {
  Json windows = Json::array();
  for (const double throughput : impact.windows_per_s) windows.push_back(rounded(throughput));
  return windows;
}

const char* name_of(bench::Attacker attacker) {
  switch (attacker) {
    case bench::Attacker::primary: return "primary";
    case bench::Attacker::backup:
    case bench::Attacker::impersonator: return "backup";
    case bench::Attacker::desks: return "client";
    case bench::Attacker::unauthenticated: break;
  }
  return "stranger";
}

Json attack_json(const AttackReport& report, const AttackResult& r) {
  const bench::FaultFree& f = r.fault_free;
  Json json = {{"name", r.attack.name},
               {"attacker", name_of(r.attack.attacker)},
               {"strategy", r.strategy.empty() ? Json(nullptr) : Json(r.strategy)},
               {"group", group_under(r.attack, report.bench_case).name(report.open_loop_per_s)},
               {"failure", r.failure ? Json(*r.failure) : Json(nullptr)},
               {"fault_free",
                {{"throughput_per_s", rounded(f.throughput_per_s)},
                 {"p99_us", f.p99_us},
                 {"replica_cpus", rounded(f.replica_cpus)},
                 {"memory_growth_bytes", f.memory_growth_bytes},
                 {"machine_others_share", rounded(f.others_share)}}}};
  if (r.failure) return json;
  const bench::Impact& impact = r.impact;
  const auto recovery = impact.recovery();
  const std::vector<std::string> broken = violated_guarantees(r);
  json.update({{"holds", broken.empty()},
               {"broken_promises", broken},
               {"before_throughput_per_s", r.before_per_s > 0 ? rounded(r.before_per_s) : Json(nullptr)},
               {"throughput_per_s", rounded(impact.throughput_per_s)},
               {"p99_us", p99_json(impact.latency_us)},
               {"fell_below_half", impact.fell_at.has_value()},
               {"recovered", impact.is_recovered()},
               {"recovery_ms", recovery ? Json(recovery->count()) : Json(nullptr)},
               {"recovered_throughput_per_s", rounded(impact.settled_per_s)},
               {"recovered_p99_us", impact.settled_latency_us ? p99_json(*impact.settled_latency_us) : Json(nullptr)},
               {"ratio_to_fault_free", rounded(ratio_to(f.throughput_per_s, impact))},
               {"ratio_to_before", rounded(ratio_to(r.before_per_s, impact))},
               {"windows_per_s", windows_json(impact)},
               {"later_windows_below_half", impact.relapses},
               {"last_view", r.last_view},
               {"client_got_in", r.client_got_in ? Json(*r.client_got_in) : Json(nullptr)},
               {"replica_got_in", r.replica_got_in ? Json(*r.replica_got_in) : Json(nullptr)},
               {"attacker_accused", !r.attack.is_replica() ? Json(nullptr) : Json(r.is_accused)},
               {"replica_cpus", rounded(r.replica_cpus)},
               {"attacker_cpus", rounded(r.attacker_cpus)},
               {"memory_growth_bytes", r.memory_growth_bytes},
               {"machine_others_share", rounded(r.others_share)},
               {"flood", flood_json(r)},
               {"refused", r.refused},
               {"unanswered", r.unanswered},
               {"timeline", timeline_json(r)}});
  return json;
}

std::string recovery_text(const bench::Impact& impact) {
  if (!impact.fell_at) return "no fall";
  if (!impact.back_at) return "never";
  return figure(static_cast<double>(impact.recovery()->count()) / 1000) + " s";
}

std::string p99_text(const bench::Histogram& latency_us) {
  return latency_us.count() == 0 ? "-" : figure(static_cast<double>(latency_us.percentile(0.99)) / 1000);
}

std::string mib(std::uint64_t bytes) { return std::to_string(bytes >> 20); }

// Prints the details that do not fit into a column below the row.
void print_remarks(const AttackResult& r) {
  constexpr const char* kIndent = "    ";
  for (const std::string& guarantee : violated_guarantees(r)) std::cout << kIndent << "fails: " << guarantee << "\n";
  if (r.flood) {
    std::cout << kIndent << "the attacker sent " << std::llround(r.flood->requests_per_s) << " requests, "
              << figure(r.flood->bytes_per_s / 1e6) << " MB a second\n";
  }
  if (!r.impact.is_recovered()) {
    std::cout << kIndent << "not recovered; commands per second in its windows:";
    for (const double throughput : r.impact.windows_per_s) std::cout << " " << std::llround(throughput);
    std::cout << "\n";
  }
  if (r.impact.relapses > 0) {
    std::cout << kIndent << plural(r.impact.relapses, "window") << " fell below half again after the recovery\n";
  }
  if (r.refused + r.unanswered > 0) {
    std::cout << kIndent << "honest commands: " << r.refused << " refused, " << r.unanswered << " given up\n";
  }
}

void print_attack(const AttackResult& r) {
  std::cout << fmt::format("{:<21}", r.attack.name);
  if (r.failure) {
    std::cout << "  not measured: " << *r.failure << "\n";
    return;
  }
  const bench::Impact& impact = r.impact;
  const auto ratio = ratio_to(r.fault_free.throughput_per_s, impact), to_before = ratio_to(r.before_per_s, impact);
  const char* const accusation = !r.attack.is_replica() ? "" : r.is_accused ? "accused" : "no evidence";
  std::cout << fmt::format("{:>6}{:>7}{:>9}{:>11}{:>8}{:>8}", violated_guarantees(r).empty() ? "holds" : "FAILS",
                           r.before_per_s > 0 ? std::to_string(std::llround(r.before_per_s)) : "-",
                           std::llround(impact.throughput_per_s),
                           impact.settled_per_s ? std::to_string(std::llround(*impact.settled_per_s)) : "-",
                           ratio ? bench::percent(*ratio) : "-", to_before ? bench::percent(*to_before) : "-");
  std::cout << fmt::format(
      "{:>10}{:>10}{:>11}{:>7}{:>7}{:>7}{:>6}  {}\n", recovery_text(impact), p99_text(impact.latency_us),
      impact.settled_latency_us ? p99_text(*impact.settled_latency_us) : "-", figure(r.replica_cpus),
      figure(r.attacker_cpus), mib(r.memory_growth_bytes), r.last_view, accusation);
  print_remarks(r);
}

void print_fault_free(const bench::FaultFree& f, std::uint32_t outstanding) {
  const std::string name = outstanding == 0 ? "no fault" : fmt::format("no fault, {} in flight", outstanding);
  std::cout << fmt::format("{:<27}{:>7}{:>56}{:>18}{:>14}\n", name, std::llround(f.throughput_per_s),
                           figure(static_cast<double>(f.p99_us) / 1000), figure(f.replica_cpus),
                           mib(f.memory_growth_bytes));
}

}  // namespace

Json attacks_json(const AttackReport& report) {
  Json attacks = Json::array();
  for (const AttackResult& result : report.results) attacks.push_back(attack_json(report, result));
  return attacks;
}

void print_attacks(const AttackReport& report) {
  std::cout << "Throughput under attack: " << report.bench_case.name(report.open_loop_per_s)
            << "\n                              commands per second       share of      time to    p99 ms     p99 ms"
               "    CPUs         memory"
               "\n                            before under it  recovered  fault-  before  recover  under it  recovered"
               "    all  att.  + MiB  view  attacker"
               "\n                                                          free\n";
  double others = 0;
  for (const AttackResult& result : report.results) {
    others = std::max({others, result.others_share, result.fault_free.others_share});
    print_fault_free(result.fault_free, result.attack.outstanding);
    print_attack(result);
  }
  std::cout << R"(
Only the commands of honest clients count. 'Under it' covers the whole attack. 'Recovered' begins one window after the
group is back at half of the fault-free throughput. A command that still waits at the end counts in p99 with its wait
so far. CPUs: seconds of processor time per second, for all replicas and for the attacker (att.). Memory: the largest
rise of a correct replica's peak. Accused: a replica holds evidence against the attacker.
The group FAILS if honest clients lose more than half of the throughput, or wait more than three times as long (p99).
Under a lying primary, this applies once it is replaced. The group also fails if a replica grows by more than 256 MiB,
or if a client makes the group leave a view.
Other processes, or other machines, took up to )"
            << bench::percent(others) << " of this machine meanwhile. Compare only runs with a similar share.\n";
}

}  // namespace breakwater::cli
