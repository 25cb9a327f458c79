#include "app/cli/output/bench_attack_output.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <cmath>
#include <iostream>
#include <numeric>

#include "bench/report/figure.hpp"
#include "bench/report/page.hpp"

namespace breakwater::cli {

namespace {

using bench::AttackReport;
using bench::AttackResult;
using bench::figure;

Json service_json(const bench::Service& s) {
  return {{"seconds", rounded(s.window.seconds)},           {"throughput_per_s", rounded(s.window.throughput_per_s())},
          {"p99_us", s.window.latency_us.percentile(0.99)}, {"max_us", s.window.latency_us.max()},
          {"replica_cpus", rounded(s.replica_cpus)},        {"memory_growth_bytes", s.memory_growth_bytes},
          {"machine_others_share", rounded(s.others_share)}};
}

Json flood_json(const AttackResult& r) {
  if (!r.flood) return nullptr;
  return {{"requests_per_s", rounded(r.flood->requests_per_s)}, {"bytes_per_s", rounded(r.flood->bytes_per_s)}};
}

// The commands in each whole second.
Json seconds_json(const std::vector<std::uint64_t>& timeline) {
  const auto steps = std::chrono::seconds(1) / bench::Service::kStep;
  Json seconds = Json::array();
  for (auto first = timeline.begin(); timeline.end() - first >= steps; first += steps)
    seconds.push_back(std::reduce(first, first + steps));
  return seconds;
}

const char* name_of(bench::Attacker attacker) {
  switch (attacker) {
    case bench::Attacker::primary: return "primary";
    case bench::Attacker::backup:
    case bench::Attacker::impersonator: return "backup";
    case bench::Attacker::desks: return "client";
    case bench::Attacker::unauthenticated: break;
  }
  return "outsider";
}

Json attack_json(const AttackReport& report, const AttackResult& r) {
  Json json = {{"name", r.attack.name},
               {"attacker", name_of(r.attack.attacker)},
               {"strategy", r.strategy.empty() ? Json(nullptr) : Json(r.strategy)},
               {"group", group_under(r.attack, report.bench_case).name(report.open_loop_per_s)},
               {"primary_term_ms", r.settings.primary_term_ms},
               {"failure", r.failure ? Json(*r.failure) : Json(nullptr)},
               {"fault_free", service_json(r.fault_free)}};
  if (r.failure) return json;
  const std::vector<std::string> broken = violated_guarantees(r);
  json.update(service_json(r.attacked));
  json.update({{"holds", broken.empty()},
               {"broken_promises", broken},
               {"kept_share", rounded(r.kept_share())},
               {"shares_of_pairs", r.shares_of_pairs},
               {"required_share", rounded(r.required_share())},
               {"bound_us", std::chrono::microseconds(r.bound).count()},
               {"views", r.views},
               {"attacker_accused", r.attack.is_replica() ? Json(r.is_accused) : Json(nullptr)},
               {"attacker_cpus", rounded(r.attacked.attacker_cpus)},
               {"flood", flood_json(r)},
               {"windows_per_s", seconds_json(r.attacked.timeline)},
               {"timeline", {{"bucket_ms", bench::Service::kStep.count()}, {"commands", r.attacked.timeline}}}});
  return json;
}

void print_attack_row(std::string_view name, std::string_view verdict, const std::vector<std::string>& cells) {
  std::string row = fmt::format("{:<21}{:<6}", name, verdict);
  for (const std::string& cell : cells) row += fmt::format("{:>9}", cell);
  std::cout << row << "\n";
}

void print_attack(const AttackResult& r) {
  if (r.failure) return print_attack_row(r.attack.name, "not measured: " + *r.failure, {});
  const bench::Window& seen = r.attacked.window;
  const std::vector<std::string> broken = violated_guarantees(r);
  print_attack_row(
      r.attack.name, broken.empty() ? "holds" : "FAILS",
      {bench::whole(r.fault_free.window.throughput_per_s()), bench::whole(seen.throughput_per_s()),
       bench::percent(r.kept_share()), r.required_share() > 0 ? bench::percent(r.required_share()) : "-",
       figure(static_cast<double>(seen.latency_us.max()) / 1e6), figure(std::chrono::duration<double>(r.bound).count()),
       std::to_string(r.attacked.memory_growth_bytes >> 20), std::to_string(r.views),
       figure(r.attacked.attacker_cpus)});
  for (const std::string& guarantee : broken) std::cout << "    fails: " << guarantee << "\n";
  if (r.shares_of_pairs.size() > 1) {
    std::cout << "    a close result, so it was measured again; the pairs kept";
    for (const char* comma = ""; const double share : r.shares_of_pairs)
      std::cout << std::exchange(comma, ",") << " " << bench::percent(share);
    std::cout << "\n";
  }
  if (r.is_accused) std::cout << "    a replica holds evidence against the attacker\n";
  if (r.flood) {
    std::cout << "    the attacker sent " << std::llround(r.flood->requests_per_s) << " requests, "
              << figure(r.flood->bytes_per_s / 1e6) << " MB a second\n";
  }
}

}  // namespace

Json attacks_json(const AttackReport& report) {
  Json attacks = Json::array();
  for (const AttackResult& result : report.results) attacks.push_back(attack_json(report, result));
  return attacks;
}

void print_attacks(const AttackReport& report) {
  std::cout << "Throughput under attack: " << report.bench_case.name(report.open_loop_per_s) << "\n";
  print_attack_row("", "",
                   {"no fault", "attacked", "share", "share", "longest", "bound", "memory", "views", "attacker"});
  print_attack_row("", "", {"cmd/s", "cmd/s", "kept", "required", "wait s", "s", "+ MiB", "passed", "CPUs"});
  double others = 0;
  std::uint32_t term_ms = 0;
  for (const AttackResult& result : report.results) {
    others = std::max({others, result.attacked.others_share, result.fault_free.others_share});
    if (result.attack.is_replica()) term_ms = std::max(term_ms, result.settings.primary_term_ms);
    print_attack(result);
  }
  std::cout << R"(
Only the commands of honest clients count. They must keep half of their throughput under a lying replica, and half of
their fair share beside hostile clients. Under a flood of connections, they must only go on being answered. No command
may wait longer than the bound. The group also FAILS if states differ, if a correct replica stops or grows by more than
256 MiB, or if a client makes the group leave a view.
)";
  if (term_ms > 0) {
    std::cout << fmt::format(
        "A lying replica attacks for one whole rotation. Those groups have primary_term_ms = {}, also without a "
        "fault.\n"
        "The default is {}.\n",
        term_ms, ProtocolSettings{}.primary_term_ms);
  }
  std::cout << "Other processes, or other machines, took up to " << bench::percent(others)
            << " of this machine meanwhile. Compare only runs with a similar share.\n";
}

}  // namespace breakwater::cli
