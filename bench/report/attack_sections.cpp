// Throughput under attack.
#include <fmt/format.h>

#include "bench/attack.hpp"
#include "bench/report/charts.hpp"
#include "bench/report/figure.hpp"
#include "bench/report/sections.hpp"

namespace breakwater::bench {

namespace {

Cells attack_row(const Json& attack) {
  const std::string name = text_at(attack, "name"), failure = text_at(attack, "failure");
  if (!failure.empty()) return {name + "\nnot measured: " + failure};
  const auto cell = [&](const char* path, std::string (*print)(double)) {
    return field_at(attack, path).is_number() ? print(number_at(attack, path)) : "–";
  };
  const auto mib = [](double bytes) { return whole(bytes / (1 << 20)); };
  const auto beside = [&](const char* path, std::string (*print)(double)) {
    return cell(path, print) + "\n" + cell(fmt::format("fault_free/{}", path).c_str(), print);
  };
  return {name + "\n" + text_at(attack, "broken_promises"),
          field_at(attack, "holds") == true ? "holds" : "fails",
          beside("throughput_per_s", whole),
          cell("kept_share", percent) + "\n" + cell("required_share", percent),
          beside("p99_us", ms),
          cell("max_us", ms) + "\n" + cell("bound_us", ms),
          beside("replica_cpus", figure),
          beside("memory_growth_bytes", mib),
          beside("machine_others_share", percent),
          text_at(attack, "views") + (field_at(attack, "attacker_accused") == true ? "\naccused" : "")};
}

ReportSection attack_timeline(const Json& attack) {
  const Json& timeline = field_at(attack, "timeline");
  TimelineChart chart{
      {}, std::chrono::duration<double>(Service::kStep).count(), number_at(attack, "fault_free/throughput_per_s")};
  for (const Json& commands : field_at(timeline, "commands"))
    chart.values.push_back(number_at(commands, "") / chart.step_s);
  if (chart.values.empty()) return {};
  const std::string name = text_at(attack, "name");
  const Attack* const known = find_attack(name);
  return {"Under the attack “" + name + "”",
          fmt::format("Commands a second when {}. The horizontal line is the throughput without a fault.",
                      known == nullptr ? "the attack runs" : known->what),
          {timeline_chart("Commands a second under the attack “" + name + "”", chart)}};
}

}  // namespace

std::vector<ReportSection> attack_sections(const Json& result) {
  const Json& attacks = field_at(result, "attacks");
  if (attacks.empty()) return {};
  std::vector<Cells> rows;
  std::vector<ReportSection> sections(1);
  for (const Json& attack : attacks) {
    rows.push_back(attack_row(attack));
    sections.push_back(attack_timeline(attack));
  }
  sections.front() = {
      "Throughput under attack",
      fmt::format(
          "Each attack runs on a fresh group ({}), and only the honest clients’ commands count. They must keep half of "
          "their throughput over a whole rotation with a lying replica, and half of their fair share beside hostile "
          "clients. Every command must be answered within the bound. The group also fails if states differ, if a "
          "replica stops or grows by more than 256 MiB, or if a client causes a view change. In the charts, orange "
          "marks less than half of the throughput without a fault.",
          text_at(attacks.front(), "group")),
      {},
      table({"attack", "group", "commands a second\nno fault", "kept\nrequired", "p99 ms\nno fault",
             "longest wait ms\nbound", "replicas’ CPUs\nno fault", "added MiB\nno fault", "other programs\nno fault",
             "views"},
            rows)};
  return sections;
}

}  // namespace breakwater::bench
