// Throughput under attack.
#include <fmt/format.h>

#include "bench/attack.hpp"
#include "bench/report/charts.hpp"
#include "bench/report/figure.hpp"
#include "bench/report/sections.hpp"

namespace breakwater::bench {

namespace {

std::string recovery_cell(const Json& attack) {
  if (field_at(attack, "fell_below_half") != true) return "no fall";
  return field_at(attack, "recovered") == true ? figure(number_at(attack, "recovery_ms") / 1000) + " s"
                                               : "not recovered";
}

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
          beside("p99_us", ms),
          recovery_cell(attack),
          cell("recovered_throughput_per_s", whole) + "\n" + cell("ratio_to_fault_free", percent),
          cell("recovered_p99_us", ms),
          beside("replica_cpus", figure),
          beside("memory_growth_bytes", mib),
          beside("machine_others_share", percent),
          text_at(attack, "last_view") + (field_at(attack, "attacker_accused") == true ? "\naccused" : "")};
}

ReportSection attack_timeline(const Json& attack) {
  const Json& timeline = field_at(attack, "timeline");
  TimelineChart chart{{}, Timeline::kBucketSeconds, number_at(attack, "fault_free/throughput_per_s")};
  for (const Json& commands : field_at(timeline, "commands"))
    chart.values.push_back(number_at(commands, "") / chart.step_s);
  if (chart.values.empty()) return {};
  const auto step_at = [&](const char* name) {
    return field_at(timeline, name).is_number_unsigned() ? timeline.at(name).get<std::size_t>() : chart.values.size();
  };
  chart.attack_at = step_at("attack_at");
  chart.dip_from = step_at("fell_at");
  chart.dip_to = step_at("back_at");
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
          "Each attack runs on a fresh group ({}), and only the honest clients’ commands count. The group fails if "
          "they "
          "lose more than half of their throughput or wait more than three times as long (p99), if a replica grows by "
          "more than 256 MiB, or if a client causes a view change. Under a lying primary, this applies once it is "
          "replaced. In the charts, orange marks the time from a fall below half until the recovery.",
          text_at(attacks.front(), "group")),
      {},
      table({"attack", "group", "commands a second\nno fault", "p99 ms\nno fault", "time to recover",
             "commands once recovered\nof no fault", "p99 ms once recovered", "replicas’ CPUs\nno fault",
             "added MiB\nno fault", "other programs\nno fault", "last view"},
            rows)};
  return sections;
}

}  // namespace breakwater::bench
