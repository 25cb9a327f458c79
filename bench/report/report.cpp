#include "bench/report/report.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "bench/report/attack_section.hpp"
#include "bench/report/charts.hpp"
#include "bench/report/figure.hpp"
#include "bench/report/page.hpp"
#include "bench/report/report_style.hpp"
#include "bench/report/svg.hpp"
#include "bench/steps.hpp"

namespace breakwater::bench {

namespace {

std::string signed_figure(double value) { return (value < 0 ? "" : "+") + figure(value); }

bool is_measured(const CaseResult& r) { return r.throughput_per_s.median > 0; }

// The benchmark suite consists of the cases that differ from the product only in the kind of group. If there are none,
// the first measured case takes the product's place.
std::vector<const CaseResult*> suite_cases(const std::vector<CaseResult>& results) {
  const auto with_figures_of = [&](const BenchCase& model) {
    std::vector<const CaseResult*> found;
    for (const CaseResult& r : results) {
      BenchCase plain = r.bench_case;
      plain.kind = model.kind;
      if (plain == model && is_measured(r)) found.push_back(&r);
    }
    return found;
  };
  std::vector<const CaseResult*> found = with_figures_of(product());
  const auto first = std::ranges::find_if(results, is_measured);
  if (found.empty() && first != results.end()) found = with_figures_of(first->bench_case);
  return found;
}

std::string warning_label(const CaseResult& r) {
  std::string text;
  if (r.bench_case.kind.is_insecure()) text += " · insecure";
  if (r.invalid_reason()) text += " · INVALID";
  return text;
}

std::string suite_chart(const std::vector<const CaseResult*>& cases) {
  std::vector<Bar> bars;
  for (const CaseResult* r : cases) {
    const Spread& t = r->throughput_per_s;
    bars.push_back({r->bench_case.kind.title(),
                    {{t.median, r->bench_case.kind.protocol == Protocol::raft ? "c1" : "c0",
                      fmt::format("{} to {} commands per second in the windows", whole(t.low), whole(t.high))}},
                    fmt::format("{}/s{}", whole(t.median), warning_label(*r)),
                    r->floor.throughput_per_s,
                    r->bench_case.kind.is_insecure() || r->invalid_reason()});
  }
  return bars.empty() ? "" : bar_chart("Commands per second of each case", bars);
}

std::string step_table(const std::vector<CaseResult>& results) {
  std::vector<Cells> rows;
  for (const Step& step : steps_of(results)) {
    rows.push_back(
        {step.what, step.from->name(), step.to->name(),
         fmt::format("{} → {}", whole(step.from->throughput_per_s.median), whole(step.to->throughput_per_s.median)),
         "× " + figure(step.throughput_ratio()), signed_figure(step.added_cpu_us()),
         signed_figure(step.added_p50_us() / 1000)});
  }
  return table({"step", "from", "to", "commands/s", "throughput", "CPU µs", "p50 ms"}, rows);
}

// Draws a curve for each kind, durability, bundle and payload that was measured at several numbers of outstanding
// commands: either on loopback, or over distance.
std::vector<Curve> latency_curves(const std::vector<CaseResult>& results, bool is_far) {
  std::vector<std::pair<BenchCase, Curve>> curves;
  for (const CaseResult& r : results) {
    if (!is_measured(r) || r.p50_us.median <= 0 || is_far != (r.bench_case.round_trip_ms > 0)) continue;
    BenchCase key = r.bench_case;
    key.outstanding = 0;
    auto found = std::ranges::find(curves, key, &std::pair<BenchCase, Curve>::first);
    if (found == curves.end()) {
      const std::string way = is_far ? fmt::format(", {} ms", key.round_trip_ms) : "";
      const std::string extra =
          fmt::format("{}{}, bundle {}, {} B", way, key.durable ? "" : ", memory", key.bundle, key.payload_bytes);
      found = curves.insert(curves.end(), {key, {key.kind.name() + extra, {}}});
    }
    found->second.points.push_back(
        {r.throughput_per_s.median, is_far ? r.p50_in_round_trips() : r.p50_us.median / 1000,
         fmt::format("{}: {}/s, p50 {} ms, p99 {} ms", r.name(), whole(r.throughput_per_s.median), ms(r.p50_us.median),
                     ms(r.p99_us.median))});
    std::ranges::sort(found->second.points, {}, &Point::x);
  }
  std::vector<Curve> several;
  for (const Protocol protocol : {Protocol::pbft, Protocol::raft}) {  // in the colours of the first chart
    for (const auto& [key, curve] : curves) {
      if (key.kind.protocol != protocol || curve.points.size() < (is_far ? 1 : 2) || several.size() == kCurveColours)
        continue;
      several.push_back(curve);
    }
  }
  return several;
}

constexpr struct {
  const char* name;
  double CpuParts::* value;
} kParts[] = {{"verify", &CpuParts::verify}, {"sign", &CpuParts::sign},       {"hash", &CpuParts::hash},
              {"store", &CpuParts::store},   {"network", &CpuParts::network}, {"client", &CpuParts::client},
              {"the rest", &CpuParts::rest}};

std::string cpu_chart(const std::vector<const CaseResult*>& cases) {
  std::vector<Bar> bars;
  for (const CaseResult* r : cases) {
    Bar bar{r->bench_case.kind.title(),
            {},
            fmt::format("{} µs{}", figure(r->cpu_us_per_command.median), warning_label(*r)),
            std::nullopt,
            false};
    for (std::size_t i = 0; i < std::size(kParts); ++i) {
      const double us = r->cpu.*kParts[i].value;
      bar.parts.push_back({us, fmt::format("c{}", i), fmt::format("{}: {} µs", kParts[i].name, figure(us))});
    }
    bars.push_back(std::move(bar));
  }
  if (bars.empty()) return "";
  std::string legend = "<p class=\"legend\">";
  for (std::size_t i = 0; i < std::size(kParts); ++i) {
    legend += fmt::format("<span class=\"c{}\"></span>{} ", i, kParts[i].name);
  }
  return fmt::format("{}{}</p>", bar_chart("Processor time of a command by where it goes", bars), legend);
}

std::string scaling_chart(const std::vector<const CaseResult*>& cases) {
  std::vector<Bar> bars;
  for (const CaseResult* r : cases) {
    if (r->bench_case.kind.protocol != Protocol::pbft || r->bench_case.kind.is_insecure()) continue;
    const auto share = r->share_of_floor();
    bars.push_back({fmt::format("n={}, {} may lie", r->bench_case.kind.replicas, r->bench_case.kind.quorums().f),
                    {{r->throughput_per_s.median, "c0", ""}},
                    fmt::format("{}/s{}", whole(r->throughput_per_s.median),
                                share ? fmt::format(", {} of the floor", percent(*share)) : ""),
                    r->floor.throughput_per_s,
                    r->invalid_reason().has_value()});
  }
  return bars.size() < 2 ? "" : bar_chart("Commands per second by the size of the group", bars);
}

std::string case_table(const std::vector<CaseResult>& results) {
  std::vector<Cells> rows;
  for (const CaseResult& r : results) {
    const auto reason = r.invalid_reason();
    const std::string name = r.name() + (r.bench_case.kind.is_insecure() ? " (insecure)" : "");
    if (r.windows.empty()) {
      rows.push_back({name, "not measured: " + reason.value_or("")});
      continue;
    }
    const auto share = r.share_of_floor();
    rows.push_back({name, whole(r.throughput_per_s.median),
                    fmt::format("{}–{}", whole(r.throughput_per_s.low), whole(r.throughput_per_s.high)),
                    ms(r.p50_us.median), ms(r.p95_us.median), ms(r.p99_us.median), ms(r.max_us.high),
                    ms(r.floor.latency_us), figure(r.cpu_us_per_command.median), figure(r.floor.cpu_us_per_command),
                    share ? percent(*share) : "–", figure(r.requests_per_slot.median), percent(r.idle_share),
                    fmt::format("{} / {}", percent(r.stolen_share), percent(r.others_share)),
                    fmt::format("{}/{}", r.valid_windows(), r.windows.size()), reason.value_or("")});
  }
  return table({"case", "commands/s", "spread", "p50 ms", "p95 ms", "p99 ms", "max ms", "latency floor ms", "CPU µs",
                "signature floor µs", "of the floor", "batch", "idle", "stolen / others", "windows", "invalid because"},
               rows);
}

std::string machine_table(const Calibration& c) {
  std::vector<Cells> rows = {
      {"cores", std::to_string(c.cores), ""},
      {"Ed25519 sign", figure(c.sign_us) + " µs alone", figure(c.sign_busy_us) + " µs with all cores busy"},
      {"Ed25519 verify", figure(c.verify_us) + " µs alone", figure(c.verify_busy_us) + " µs with all cores busy"},
      {"BLAKE2b-256", figure(c.hash_us) + " µs", figure(c.hash_kib_us) + " µs more per KiB"}};
  for (const auto& [writers, us] : c.commit_us) {
    rows.push_back({"synced transaction", figure(us) + " µs",
                    writers == 1 ? fmt::format("alone, {} µs of it processor time", figure(c.commit_cpu_us))
                                 : fmt::format("with {} stores writing", writers)});
  }
  return table({"operation", "time", ""}, rows);
}

constexpr const char* kNotesHtml =
    "<ul><li>Each case is a group of real replica processes over loopback with CURVE (for a round trip, the replicas "
    "hold frames back), a fresh cluster in a temporary "
    "directory, and its clients in one thread of another process. Figures are medians of the valid windows; the spread "
    "is the lowest and the highest window.</li>"
    "<li>A window is invalid when the view or term changed in it, when the clients did not keep the wanted number of "
    "requests in flight, when a replica fell a log window behind or did not report, or when a command was refused or "
    "given up. A case is valid when most of its windows are.</li>"
    "<li>“b” is the number of commands in a request, “o” the number of commands outstanding. In an open loop, latency "
    "counts from when a command was due.</li>"
    "<li>A command of 16 bytes is a reservation (23 bytes) or its cancellation (9). One of 1 KiB is an "
    "<code>open</code> "
    "of a class that exists, which is refused and changes nothing: no booking is that large.</li>"
    "<li>Verifications, signatures and transactions are counted by the replicas and priced by the calibration; digests "
    "are counted as the protocol needs them; “network” is the measured time of ZeroMQ’s threads; “client” is the time "
    "of the clients’ thread; the rest is codec, engine, applying, and kernel time in the replicas’ own threads.</li>"
    "<li>The signature floor is every signature and verification that the protocol needs at the observed batch size; "
    "the latency floor is the round trips, the synced transactions (with all stores writing) and the signatures that "
    "must run in "
    "sequence. “Insecure” cases omit signatures to measure their cost. Such a group cannot survive a liar.</li></ul>";

}  // namespace

std::string report_page(const Calibration& calibration, const std::vector<CaseResult>& results,
                        const std::optional<AttackReport>& attacks, const std::string& made) {
  const std::vector<const CaseResult*> cases = suite_cases(results);
  std::string page = fmt::format(
      "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><meta name=\"viewport\" "
      "content=\"width=device-width, initial-scale=1\"><title>What distrust "
      "costs</title><style>{}</style></head><body><main>\n<h1>What distrust costs</h1><p class=\"made\">{}</p>\n",
      kReportStyle, escaped(made));
  const std::string of =
      cases.empty() ? "" : cases.front()->name().substr(cases.front()->bench_case.kind.name().size() + 1);
  page += section(
      "The benchmark suite",
      fmt::format("Commands per second. Each case adds one safeguard ({}). PBFT is blue; with four replicas and "
                  "everything signed it is the product. The line across a bar is the limit that signatures set on all "
                  "cores. The line is missing if nothing is signed or the limit is far off the chart.",
                  escaped(of)),
      suite_chart(cases));
  page += section("What each step costs", "Each row compares two cases that differ in one thing.", step_table(results));
  page += section("Where a command’s processor time goes",
                  "Microseconds for all replicas and clients together. The notes below explain what is counted and "
                  "what is measured.",
                  cpu_chart(cases));
  page += section("Latency over throughput",
                  "Points further right have more commands outstanding. Both axes are logarithmic.",
                  curve_chart("Latency over throughput", "commands per second", "median latency, ms",
                              latency_curves(results, false)));
  page +=
      section("Over distance",
              "Every link has the same round trip, those of clients too. PBFT needs two and a half round trips, and "
              "Raft two. A curve rises where the processors become the limit.",
              curve_chart("Latency in round trips against load", "commands per second", "median latency, round trips",
                          latency_curves(results, true), Scale::linear));
  page += section("Larger groups", "The product, with more replicas on the same cores.", scaling_chart(cases));
  page += section("All cases", "", case_table(results));
  if (attacks) page += attack_section(*attacks);
  page += section("This machine, in the same run", "", machine_table(calibration));
  if (!results.empty()) page += section("How it was measured", "", kNotesHtml);
  return page + "</main></body></html>\n";
}

}  // namespace breakwater::bench
