#include "bench/report/attack_section.hpp"

#include <fmt/format.h>

#include "bench/report/charts.hpp"
#include "bench/report/figure.hpp"
#include "bench/report/page.hpp"
#include "bench/report/svg.hpp"

namespace breakwater::bench {

namespace {

std::string seconds(std::chrono::milliseconds time) { return figure(static_cast<double>(time.count()) / 1000) + " s"; }

std::string recovery_text(const Impact& impact) {
  if (!impact.fell_at) return "never below half";
  return impact.back_at ? seconds(*impact.recovery()) : "not recovered";
}

std::string remarks(const AttackResult& r) {
  std::string text;
  const auto add = [&](const std::string& remark) { text += (text.empty() ? "" : "; ") + remark; };
  for (const std::string& violation : violated_guarantees(r)) add(violation);
  if (r.flood) add(whole(r.flood->requests_per_s) + " requests/s");
  if (r.impact.relapses > 0) add(fmt::format("{} later windows below half", r.impact.relapses));
  if (r.refused > 0) add(fmt::format("{} commands refused", r.refused));
  if (r.unanswered > 0) add(fmt::format("{} commands given up", r.unanswered));
  return text;
}

std::string verdict(const AttackResult& r) { return violated_guarantees(r).empty() ? "holds" : "fails"; }

Cells row_of(const AttackResult& r) {
  if (r.failure) return {std::string(r.attack.name), "not measured: " + *r.failure};
  const Impact& impact = r.impact;
  const auto ratio = ratio_to(r.fault_free.throughput_per_s, impact), to_before = ratio_to(r.before_per_s, impact);
  return {fmt::format("{}: {}", r.attack.name, r.attack.what),
          verdict(r),
          r.before_per_s > 0 ? whole(r.before_per_s) : "–",
          whole(impact.throughput_per_s),
          impact.settled_per_s ? whole(*impact.settled_per_s) : "–",
          ratio ? percent(*ratio) : "–",
          to_before ? percent(*to_before) : "–",
          recovery_text(impact),
          impact.latency_us.count() > 0 ? ms(static_cast<double>(impact.latency_us.percentile(0.99))) : "–",
          impact.settled_latency_us ? ms(static_cast<double>(impact.settled_latency_us->percentile(0.99))) : "–",
          figure(r.replica_cpus),
          figure(r.attacker_cpus),
          std::to_string(r.memory_growth_bytes >> 20),
          percent(r.others_share),
          std::to_string(r.last_view),
          !r.attack.is_replica() ? "–"
          : r.is_accused         ? "accused"
                                 : "no evidence",
          remarks(r)};
}

Cells row_of(const FaultFree& f, const std::string& load) {
  return {"no fault" + load,
          "",
          whole(f.throughput_per_s),
          "",
          "",
          "",
          "",
          "",
          ms(static_cast<double>(f.p99_us)),
          "",
          figure(f.replica_cpus),
          "",
          std::to_string(f.memory_growth_bytes >> 20),
          percent(f.others_share),
          "",
          "",
          ""};
}

std::string overview(const AttackReport& report) {
  std::vector<Cells> rows;
  for (const AttackResult& result : report.results) {
    const std::uint32_t load = result.attack.outstanding;
    rows.push_back(row_of(result.fault_free, load == 0 ? "" : fmt::format(", {} outstanding", load)));
    rows.push_back(row_of(result));
  }
  return table({"attack", "", "commands/s before", "under it", "once recovered", "of fault-free", "of before",
                "time to recover", "p99 ms under it", "once recovered", "replicas’ CPUs", "attacker’s", "memory, + MiB",
                "machine taken by others", "last view", "attacker", ""},
               rows);
}

std::string chart_of(const AttackResult& r) {
  TimelineChart chart;
  for (std::size_t i = 0; i < r.timeline.size(); ++i) chart.values.push_back(r.timeline.throughput_per_s(i, i + 1));
  chart.step_s = Timeline::kBucketSeconds;
  chart.level = r.fault_free.throughput_per_s;
  chart.marks = {{r.attacked_at, "attack"}};
  if (r.impact.fell_at) chart.dips = {{*r.impact.fell_at, r.impact.back_at.value_or(r.timeline.size())}};
  return fmt::format("<h3>{}</h3>{}", escaped(r.attack.name),
                     timeline_chart(fmt::format("Commands per second over time under {}", r.attack.name), chart));
}

}  // namespace

std::string attack_section(const AttackReport& report) {
  std::string content = overview(report);
  for (const AttackResult& result : report.results) {
    if (!result.failure) content += chart_of(result);
  }
  return section(
      "Throughput under attack",
      fmt::format(
          "Measured on {}. Each attack runs on a new group until the end of the run. Only the honest clients’ commands "
          "count. The group has recovered at the start of the first window with half of the fault-free throughput. The "
          "“once recovered” figures start one window later. The charts show each tenth of a second. The horizontal "
          "line is the fault-free throughput, and the vertical line is the attack. Orange marks the time from a fall "
          "below half until the recovery. CPUs are seconds of processor time per second, for all replicas together and "
          "for the attacker alone. Memory is the largest rise in a correct replica’s peak. An attack is marked as "
          "failed when honest clients lose more than half of the throughput or wait more than three times as long "
          "(p99), when a replica grows by more than 256 MiB, or when a client causes a view change. Commands that are "
          "unanswered at the end count in p99 with their wait so far.",
          escaped(report.bench_case.name(report.open_loop_per_s))),
      content);
}

}  // namespace breakwater::bench
