// Builds the JSON of a benchmark, and then the table from that JSON.
#include "cli/lab/output/bench_output.hpp"

#include <algorithm>

#include "bench/breakdown.hpp"
#include "bench/headline.hpp"
#include "bench/report/breakdown_tables.hpp"
#include "bench/report/table.hpp"
#include "charts/figure.hpp"
#include "core/text/listed.hpp"
#include "lab/pages/record_json.hpp"
#include "lab/scenario/file.hpp"
#include "node/events/event.hpp"

namespace breakwater::cli {

namespace {

using bench::Calibration;
using bench::Estimate;
using bench::Measurement;
using bench::quotient;
using bench::Window;
using bench::Work;

// Returns one end of the confidence interval, or null if the estimate has no interval.
Json end_json(const Estimate& e, double Estimate::* end) { return e.has_interval() ? rounded(e.*end) : Json(nullptr); }

Json interval_json(const Estimate& e) {
  return {{"low", end_json(e, &Estimate::low)}, {"high", end_json(e, &Estimate::high)}};
}

Json ratio_json(const Estimate& ratio) {
  return {{"ratio", ratio.value > 0 ? rounded(ratio.value) : Json(nullptr)},
          {"ratio_low", end_json(ratio, &Estimate::low)},
          {"ratio_high", end_json(ratio, &Estimate::high)}};
}

Json cost_json(const bench::MeasuredPoint& point, const bench::Cost& cost) {
  Json json = {{"point", point.title},
               {"what", cost.what},
               {"sentence", in_words(cost, charts::factor)},
               {"from", cost.from->bench_case.name()},
               {"to", cost.to->bench_case.name()},
               {"figure", cost.compares_latency() ? "p50_us" : "throughput_per_s"}};
  json.update(ratio_json(cost.ratio));
  json.update({{"rounds", cost.ratio.samples},
               {"reliable", cost.is_reliable()},
               {"difference", or_null(difference_in_words(cost))}});
  return json;
}

Json headline_json(const bench::Headline& headline, double p99_bound_ms) {
  Json json = {{"title", headline.title}, {"sentence", headline.sentence}};
  json.update(ratio_json(headline.ratio));
  json.update({{"pairs", headline.rounds},
               {"reliable", headline.is_reliable},
               {"too_noisy", headline.is_too_noisy},
               {"notes", headline.notes}});
  if (!headline.sustained.empty()) json["p99_bound_ms"] = p99_bound_ms;
  for (const auto& [group, per_s] : headline.sustained) json["sustained_per_s"][group] = per_s;
  return json;
}

Json machine_json(const bench::Provenance& provenance, const Calibration& c) {
  Json writers = Json::object();
  for (const auto& [count, us] : c.commit_us) writers[std::to_string(count)] = rounded(us);
  return {{"host", provenance.host},
          {"processor", provenance.processor},
          {"system", provenance.system},
          {"cores", c.cores},
          {"ed25519_verify_us", rounded(c.verify_us)},
          {"ed25519_sign_us", rounded(c.sign_us)},
          {"ed25519_verify_all_busy_us", rounded(c.verify_busy_us)},
          {"ed25519_sign_all_busy_us", rounded(c.sign_busy_us)},
          {"commit_us", rounded(c.commit_us.at(1))},
          {"commit_us_all_writing", rounded(c.commit_us.rbegin()->second)},
          {"commit_us_by_writers", std::move(writers)}};
}

Json conditions_json(const bench::BenchCase& c) {
  const scenario::Load& load = c.load();
  Json json = {{"name", c.name()},
               {"group", c.kind.title()},
               {"conditions", c.conditions()},
               {"dir", or_null(c.kind.dir)},
               {"engine", c.kind.engine->name},
               {"n", c.kind.replicas},
               {"f", c.kind.quorums().f},
               {"signed_requests", c.kind.signed_requests},
               {"signed_votes", c.kind.signed_votes},
               {"insecure", c.kind.is_insecure()},
               {"durable", c.durable},
               {"clients", load.clients},
               {"bundle", load.bundle},
               {"bundling", load.bundling},
               {"outstanding", c.is_open_loop() ? Json(nullptr) : Json(load.outstanding)},
               {"open_loop_per_s", c.is_open_loop() ? Json(load.rate) : Json(nullptr)},
               {"service", c.is_null() ? "null" : program_with(c.service()).service},
               {"other_build", c.kind.is_other_build},
               {"payload_bytes", c.has_own_service() ? Json(nullptr) : Json(c.payload_bytes)},
               {"reply_bytes", c.is_null() ? Json(c.reply_bytes) : Json(nullptr)},
               {"reads", c.reads_ppm ? Json(*c.reads_ppm / 1e6) : Json(nullptr)},
               {"standing", c.preload},
               {"settings", c.scenario.settings},
               {"round_trip_ms", c.network().round_trip_ms},
               {"loss", static_cast<double>(c.network().loss_ppm) / 1e6},
               {"fault", or_null(c.fault)}};
  if (const auto& regions = c.network().regions) {
    json.update({{"leader_region", c.pins_leader ? Json(regions->place().front()) : Json(nullptr)},
                 {"client_region", listed(c.shown_regions().client_regions())},
                 {"place", regions->place()},
                 {"lower_bound_us", rounded(1000 * region_bound_ms(c))}});
  }
  return json;
}

// A latency of zero means that nothing was answered.
Json speed_json(double per_s, double p50_us, double p99_us) {
  const auto latency = [](double us) { return us > 0 ? Json(us) : Json(nullptr); };
  return {{"throughput_per_s", rounded(per_s)}, {"p50_us", latency(p50_us)}, {"p99_us", latency(p99_us)}};
}

// `unit` is in microseconds. Null if there are no parts.
Json parts_json(const bench::Parts& parts, double unit) {
  Json json;
  for (const auto& [name, us] : parts) json[std::string(name)] = rounded(us / unit);
  return json;
}

Json figures_json(const Measurement& measured) {
  const Window total = measured.total();
  const Work& work = total.work;
  // The slots of a running group also hold the commands of its other clients.
  const bool knows_reads = work.reads > 0 && measured.bench_case.kind.dir.empty();
  const double reads_in_slots = work.commands - work.answered_writes;
  Json windows = Json::array();
  for (const auto& [window, invalid, is_spoiled] : measured.windows) {
    windows.push_back(speed_json(window.throughput_per_s(), window.p50_us(), window.p99_us()));
    windows.back().update({{"valid", !invalid}, {"invalid_reason", or_null(invalid)}});
  }
  return {{"throughput_per_s", rounded(total.throughput_per_s())},
          {"throughput_interval_per_s", interval_json(estimate_of(measured, &Window::throughput_per_s))},
          {"kept_up", measured.has_kept_up()},
          {"latency_us",
           {{"p50", total.p50_us()},
            {"p95", total.latency_us.percentile(0.95)},
            {"p99", total.p99_us()},
            {"max", total.latency_us.max()}}},
          {"p50_interval_us", interval_json(estimate_of(measured, &Window::p50_us))},
          {"mean_ms", rounded(quotient(work.latency_us, work.answers) / 1000)},
          {"phases", parts_json(phases_of(measured), 1000)},
          {"per_booking",
           {{"signatures", rounded(work.per_booking(&Work::signatures))},
            {"verifications", rounded(work.per_booking(&Work::verifications))},
            {"messages", rounded(work.per_booking(&Work::messages))},
            {"bytes", rounded(work.per_booking(&Work::bytes))},
            {"syncs", rounded(work.per_booking(&Work::syncs))}}},
          {"busiest_replica_cpu_us", rounded(work.per_booking(&Work::busiest_us))},
          {"cpu_us_per_command", rounded(work.per_booking(&Work::own_us))},
          {"load_cpu_share", rounded(quotient(work.clients_us, work.own_us))},
          {"cpu_us_by_activity", parts_json(activities_of(work), 1)},
          {"bookings", work.bookings},
          {"bookings_per_slot", work.slots > 0 ? rounded(work.commands / work.slots) : Json(nullptr)},
          {"reads_in_slots", knows_reads ? rounded(std::clamp(reads_in_slots / work.reads, 0.0, 1.0)) : Json(nullptr)},
          {"requests_per_slot", rounded(quotient(work.requests, work.slots))},
          {"commands_per_request", rounded(quotient(work.bookings, work.requests))},
          {"hand_overs", work.hand_overs},
          {"core_wait_share", rounded(quotient(work.loop_waiting_us, work.loop_waiting_us + work.loop_running_us))},
          {"machine_idle_share", rounded(quotient(work.idle_us, work.machine_us))},
          {"machine_stolen_share", rounded(quotient(work.stolen_us, work.machine_us))},
          {"valid_windows", measured.valid_windows()},
          {"invalid_windows", measured.windows.size() - measured.valid_windows()},
          {"windows", std::move(windows)}};
}

// Only for replicas that the benchmark has started on the machine that it has calibrated.
Json floor_json(const Measurement& measured, const Calibration& calibration) {
  const Work work = measured.total().work;
  const bench::Floor floor = floor_of(measured, calibration);
  const Json others_share = rounded(std::max(0.0, quotient(work.others_us, work.machine_us)));
  if (work.reads > 0) return {{"machine_others_share", others_share}};
  return {{"signature_floor_us_per_command", rounded(floor.cpu_us_per_command)},
          {"floor_throughput_per_s", rounded(floor.throughput_per_s)},
          {"latency_floor_us", rounded(floor.latency_us)},
          {"machine_others_share", others_share}};
}

// In the timeline, "at_ms" is the time at which each interval ends, and "sold_twice" counts from the beginning.
Json attack_json(const bench::AttackOutcome& attack, const scenario::Scenario& played) {
  const bool is_audited = attack.audit.has_value(), judges_sales = is_audited && attack.books;
  Json timeline = Json::array();
  for (const bench::Interval& interval : attack.timeline) {
    const double per_s = quotient(1000 * static_cast<double>(interval.booked), interval.to_ms - interval.from_ms);
    timeline.push_back({{"at_ms", rounded(interval.to_ms)}});
    timeline.back().update(speed_json(per_s, interval.p50_us, interval.p99_us));
    timeline.back()["sold_twice"] = judges_sales ? Json(interval.sold_twice) : Json(nullptr);
  }

  Json json = scenario::figures_json(played, attack.verdict);
  json.erase("stalled");
  json.update(scenario::timeline_json(played, attack.verdict));
  for (std::size_t row = 0; const scenario::TakenStep& step : attack.verdict.timeline.steps)
    json["steps"][row++]["text"] = scenario::describe(step.action, played);
  for (Json& figures : json["step_figures"]) figures["text"] = scenario::step_figures_text(figures);
  json.update({{"duration_ms", rounded(attack.timeline.back().to_ms)},
               {"fault_at_ms", rounded(attack.fault_at_ms)},
               {"kept", rounded(attack.kept())},
               {"stalls", Json::array({Json::array({attack.outage_at_ms, attack.outage_at_ms + attack.outage_ms})})},
               {"outage_at_ms", rounded(attack.outage_at_ms)},
               {"outage_ms", rounded(attack.outage_ms)},
               {"outage_ended", attack.has_outage_ended},
               {"pause_before_ms", rounded(attack.pause_before_ms)},
               {"refused", attack.sum(&bench::Interval::refused)},
               {"unanswered", attack.sum(&bench::Interval::unanswered)},
               {"audit", is_audited ? Json(verdict_name(*attack.audit)) : Json(nullptr)},
               {"has_sales", attack.books},
               {"judged_by", attack.has_stores ? "stores" : "answers"},
               {"sold_twice", judges_sales ? Json(attack.sold_twice()) : Json(nullptr)},
               {"convicted", is_audited ? Json(events::numbers_of(attack.verdict.convicted)) : Json(nullptr)},
               {"outcome", outcome_of(attack)},
               {"timeline", std::move(timeline)}});
  if (!attack.was_suspended) return json;

  json["stalls"] = json["step_figures"] = json["timeline"] = Json::array();
  for (const char* figure :
       {"outage_at_ms", "outage_ms", "outage_ended", "pause_before_ms", "unanswered", "availability"})
    json[figure] = nullptr;
  return json;
}

Json case_json(const bench::Result& result, const bench::MeasuredPoint& point, const Measurement& measured) {
  const auto reason = measured.invalid_reason();
  Json json = conditions_json(measured.bench_case);
  json.update({{"point", point.title},
               {"judged_by_latency", is_judged_by_latency(measured)},
               {"valid", !reason},
               {"invalid_reason", or_null(reason)},
               {"repeated_windows", measured.repeated_windows},
               {"logs", or_null(measured.logs)},
               {"lies", events::counts_by_id(measured.lies)},
               {"omissions", measured.omissions()}});
  for (const char* figure :
       {"throughput_per_s", "latency_us", "mean_ms", "phases", "bookings_per_slot", "per_booking",
        "busiest_replica_cpu_us", "cpu_us_per_command", "signature_floor_us_per_command", "latency_floor_us"})
    json[figure] = nullptr;

  if (!measured.windows.empty()) json.update(figures_json(measured));
  if (!measured.windows.empty() && result.dirs.empty()) json.update(floor_json(measured, result.calibration));
  if (measured.attack) json.update(attack_json(*measured.attack, measured.bench_case.scenario));
  for (const auto& [id, strategy] : measured.byzantine) json["byzantine"][std::to_string(id.value)] = strategy;
  return json;
}

void add_paragraph(Lines& text, const std::string& paragraph) {
  constexpr std::size_t kLineBytes = 118;
  if (!paragraph.empty()) text.add("");
  for (const std::string& line : charts::wrapped(paragraph, kLineBytes)) text.add("{}", line);
}

Json bench_json(const bench::Result& result, double p99_bound_ms) {
  Json cases = Json::array(), costs = Json::array(), computed = Json::array(), fault;
  for (const bench::MeasuredPoint& point : result.points) {
    for (const Measurement& measured : point.cases) cases.push_back(case_json(result, point, measured));
    for (const bench::Cost& cost : costs_of(point)) costs.push_back(cost_json(point, cost));
    for (const Measurement& measured : point.cases) {
      const bench::BenchCase& c = measured.bench_case;
      for (const auto& [protocol, latency_ms] : computed_floors(c)) {
        computed.push_back({{"point", point.title},
                            {"group", protocol},
                            {"n", c.kind.replicas},
                            {"f", c.kind.quorums().f},
                            {"leader_region", c.pins_leader ? Json(c.shown_regions().place().front()) : Json(nullptr)},
                            {"client_region", listed(c.shown_regions().client_regions())},
                            {"latency_floor_us", rounded(1000 * latency_ms)}});
      }
    }
    fault = or_null(point.cases.front().bench_case.fault);
  }
  const bench::Provenance& origin = result.provenance;
  const Json against = {{"program", origin.other_program}, {"version", origin.other_version}};
  const std::optional<bench::Headline> headline = headline_of(result, p99_bound_ms);
  return {{"version", result.provenance.version},
          {"commit", result.provenance.commit},
          {"date", result.provenance.date},
          {"against", origin.other_program.empty() ? Json(nullptr) : against},
          {"unit", result.points.empty() ? "booking" : result.points.front().cases.front().bench_case.unit()},
          {"machine", machine_json(result.provenance, result.calibration)},
          {"headline", headline ? headline_json(*headline, p99_bound_ms) : Json(nullptr)},
          {"vary", or_null(result.axis)},
          {"fault", result.axis == "fault" ? Json("each") : fault},
          {"costs", std::move(costs)},
          {"cases", std::move(cases)},
          {"computed", std::move(computed)},
          {"dirs", result.dirs},
          {"cleanup", or_null(result.cleanup)},
          {"ended_early", or_null(result.ended_early)}};
}

Lines bench_text(const Json& result) {
  using charts::text_at;
  Lines text("{}\n{}: {}", bench::origin_of(result), text_at(result, "machine/host"), bench::machine_of(result));
  if (const std::string dirs = text_at(result, "dirs"); !dirs.empty()) text.add("running in {}", dirs);
  if (const std::string other = bench::other_build_of(result); !other.empty()) text.add("the other build: {}", other);
  if (const auto points = bench::table_of(result); !points.empty()) {
    text.add("");
    add_table(text, bench::table_head(result), points);
    add_paragraph(text, bench::table_legend(result));
  }
  for (const bench::BreakdownTable& table : bench::breakdown_tables(result)) {
    text.add("\n{}", table.title);
    add_table(text, table.head, table.points);
    add_paragraph(text, table.legend);
  }
  for (const std::string& sentence : bench::differences_of(result)) add_paragraph(text, sentence);

  for (const Json& note : charts::field_at(result, "headline/notes")) add_paragraph(text, text_at(note, ""));
  for (const char* path : {"cleanup", "headline/sentence"}) {  // not wrapped, so that users can copy and search them
    if (const std::string line = text_at(result, path); !line.empty()) text.add("\n{}", line);
  }
  return text;
}

}  // namespace

void add_table(Lines& text, const bench::Cells& head, const std::vector<bench::TablePoint>& points) {
  std::vector<std::size_t> widths;
  for (const std::string& cell : head) widths.push_back(cell.size());
  for (const bench::TablePoint& point : points) {
    for (const bench::Cells& row : point.rows)
      std::ranges::transform(widths, row, widths.begin(), [](auto w, auto& cell) { return std::max(w, cell.size()); });
  }
  // A heading of several words gets a wider gap on both sides.
  const auto add_row = [&](const bench::Cells& row) {
    std::string line = fmt::format("  {:<{}}", row.front(), widths.front());
    for (std::size_t i = 1; i < row.size(); ++i)
      line += fmt::format(" {:>{}}", row[i], widths[i] + ((head[i - 1] + head[i]).contains(' ') ? 1 : 0));
    text.add("{}", line);
  };

  add_row(head);
  for (const bench::TablePoint& point : points) {
    if (!point.title.empty())
      text.add("{}{}", point.title, point.conditions.empty() ? "" : fmt::format(" ({})", point.conditions));
    std::ranges::for_each(point.rows, add_row);
    for (const std::string& remark : point.remarks) text.add("    {}", remark);
  }
}

CommandResult bench_result(const bench::Result& result, double p99_bound_ms) {
  const Json json = bench_json(result, p99_bound_ms);
  return {json, bench_text(json)};
}

}  // namespace breakwater::cli
