#include "lab/pages/report.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>

#include "charts/timeline.hpp"
#include "lab/adversary/client_names.hpp"
#include "lab/fault/group_model.hpp"
#include "lab/pages/record_json.hpp"
#include "lab/pages/web_files.hpp"
#include "lab/scenario/file.hpp"
#include "lab/scenario/mutants.hpp"
#include "node/events/event_fields.hpp"

namespace breakwater::scenario {

namespace {

using ReportJson = nlohmann::ordered_json;

constexpr std::size_t kMaxReportedEventBytes = std::size_t{32} << 20;  // a browser must hold all of it in memory
constexpr std::size_t kMaxReportedEvents = 30'000, kMaxReportedCalls = 2000;

std::string event_lines(const std::vector<events::Event>& events, bool& is_cut) {
  static const std::set<std::string, std::less<>> kNotDrawn = {"voted", "decided", "booked", "suites", "group"};
  std::vector<const events::Event*> drawn;
  for (const events::Event& event : events) {
    if (!kNotDrawn.contains(event.type)) drawn.push_back(&event);
  }
  std::ranges::sort(drawn, {}, [](const events::Event* event) { return std::pair(event->ms, event); });
  std::string lines;
  std::size_t count = 0;
  for (; count < std::min(drawn.size(), kMaxReportedEvents) && lines.size() < kMaxReportedEventBytes; ++count)
    lines += events::line_of(*drawn[count], count + 1) + "\n";
  is_cut |= count < drawn.size();
  return lines;
}

ReportJson conflicts_of(const audit::Report& audit) {
  ReportJson conflicts = ReportJson::array();
  for (const audit::Conflict& conflict : audit.conflicts) {
    ReportJson stores = ReportJson::object();
    for (const auto& [digest, ids] : conflict.replicas) stores[short_hex(digest)] = events::numbers_of(ids);
    conflicts.push_back(
        {{"slot", conflict.sequence.value}, {"stores", stores}, {"guilty", events::numbers_of(conflict.guilty)}});
  }
  return conflicts;
}

ReportJson verdict_of(const Scenario& scenario, const Verdict& verdict) {
  ReportJson sold = ReportJson::array();
  for (const auto& sale : verdict.audit.double_sold)
    sold.push_back({{"suite", sale.suite.suite}, {"bookings", sale.bookings}});
  ReportJson told = ReportJson::array();
  for (const auto& [suite, buyers] : verdict.told_twice)
    told.push_back({{"suite", suite.suite}, {"bookings", ReportJson::array({buyers[0].booking, buyers[1].booking})}});
  return {{"safe", verdict.safe},
          {"live", verdict.live},
          {"why_not_live", verdict.not_live.reason},
          {"ended_at_violation", verdict.ended_at_violation()},
          {"unchecked", describe_each(verdict.audit.uncertainties)},
          {"convicted", events::numbers_of(verdict.convicted)},
          {"violation", verdict.violation ? verdict.violation->detail : ""},
          {"property", verdict.violation ? verdict.violation->property : ""},
          {"stalled_at", verdict.stalled_at ? ReportJson(verdict.stalled_at->value) : ReportJson()},
          {"executed", verdict.executed.value},
          {"view", verdict.view.value},
          {"double_sold", sold},
          {"told_twice", told},
          {"conflicts", conflicts_of(verdict.audit)},
          {"has_expectations", scenario.expect != Expectation{}},
          {"omissions", omissions(scenario, verdict)},
          {"differences", differences(scenario, verdict)}};
}

ReportJson members_of(const Scenario& scenario) {
  const Quorums quorums = scenario.options.quorums();
  return {{"engine", scenario.options.engine},
          {"members", events::numbers_of(quorums.ids())},
          {"first", 0},
          {"quorum", quorums.quorum},
          {"faults", quorums.f}};
}

// For a page that draws which replicas are down, and which links are cut.
ReportJson condition_json(const fault::GroupModel& group) {
  ReportJson cut = ReportJson::array();
  for (const ProcessId from : group.links.processes()) {
    for (const ProcessId to : group.links.processes()) {
      if (from != to && group.links.fault_of({from, to}).is_cut())
        cut.push_back(ReportJson::array({from.replica.value, to.replica.value}));
    }
  }
  return {{"down", events::numbers_of(group.down)}, {"cut", cut}};
}

// Gives each fault the condition in which it has left the group, and adds an entry for the end of each.
ReportJson steps_with_conditions(const RecordedRun& run, const ReportJson& steps) {
  const Timeline& timeline = run.verdict.timeline;
  fault::GroupModel group(run.scenario.options.quorums().ids());
  ReportJson all = ReportJson::array();
  auto end = timeline.ends.begin();
  for (std::size_t row = 0; row <= steps.size(); ++row) {
    for (; end != timeline.ends.end() && end->steps_before == row; ++end) {
      for (const fault::Fault& each : end->faults) group.apply(each);
      const TakenStep& ended = timeline.steps[end->step];
      all.push_back(
          {{"text", fmt::format("step {} ends", ended.index + 1)}, {"at_ms", *ended.ended_ms}, {"is_end", true}});
      all.back().update(condition_json(group));
    }
    if (row < steps.size()) all.push_back(steps[row]);
    if (row >= timeline.steps.size() || timeline.steps[row].fault() == nullptr) continue;
    group.apply(*timeline.steps[row].fault());
    all.back().update(condition_json(group));
  }
  return all;
}

// The run's first commands, without the last one that only tests liveness.
std::span<const SubmittedCommand> reported_commands(const Verdict& verdict) {
  return std::span(verdict.commands).first(std::min(kMaxReportedCalls, verdict.timeline.calls.rows().size()));
}

// The clients that send one booking and no other, each with that booking.
Buyers only_buyers_of(std::span<const SubmittedCommand> commands) {
  Buyers buyers;
  std::set<ClientId> with_several;
  for (const SubmittedCommand& sent : commands) {
    const std::optional<booking::BookingId> id = events::booking_of(sent.command);
    if (id && !buyers.emplace(sent.client, *id).second) with_several.insert(sent.client);
  }
  for (const ClientId client : with_several) buyers.erase(client);
  return buyers;
}

// The timeline of a run under the scenario's own load, with each slot and each call.
ReportJson detailed_timeline_json(const RecordedRun& run) {
  const Timeline& timeline = run.verdict.timeline;
  ReportJson decisions = ReportJson::array(), waits = ReportJson::array(),
             json = figures_json(run.scenario, run.verdict);
  for (const auto& [ms, slot] : timeline.decisions) decisions.push_back({ms, slot.value});
  for (const record::Call& call : timeline.calls.rows())
    waits.push_back({call.start_us / 1000, call.end_us / 1000, call.has_answer() ? 1 : 0});
  for (ReportJson& figures : json["step_figures"]) figures["text"] = step_figures_text(figures);
  json.update(timeline_json(run.scenario, run.verdict));
  const Buyers buyers = run.scenario.slots > 0 ? Buyers() : only_buyers_of(reported_commands(run.verdict));
  for (std::size_t i = 0; const adversary::Rule& rule : run.scenario.rules)
    json["rules"][i++]["plain_text"] = describe_plainly(rule, run.scenario.options.engine, buyers);
  json["steps"] = steps_with_conditions(run, json["steps"]);
  json["decisions"] = std::move(decisions);
  json["waits"] = std::move(waits);
  json["rules_end_ms"] = timeline.rules_end_ms;
  return json;
}

ReportJson commands_json(const Verdict& verdict) {
  const record::Calls& calls = verdict.timeline.calls;
  ReportJson all = ReportJson::array();
  for (const SubmittedCommand& sent : reported_commands(verdict)) {
    all.push_back({{"client", adversary::name_of_client(sent.client)},
                   {"booking", events::booking_of(sent.command).value_or("")},
                   {"suite", calls.names_of(all.size()).suite},
                   {"outcome", name_of(calls.rows()[all.size()].outcome)},
                   {"reason", calls.names_of(all.size()).reason},
                   {"from_ms", sent.wait.from_us / 1000},
                   {"to_ms", sent.answer ? ReportJson(sent.wait.to_us / 1000) : ReportJson()},
                   {"slot", sent.answer ? sent.answer->slot.value : 0},
                   {"answer", answer_in_words(sent.answer)}});
  }
  return all;
}

ReportJson mutant_json(const std::string& name) {
  return name.empty() ? ReportJson() : ReportJson{{"name", name}, {"summary", find_mutant(name).value().summary}};
}

// All that the page says about one run, apart from its messages.
ReportJson run_json(const RecordedRun& run) {
  const Scenario& scenario = run.scenario;
  const Verdict& verdict = run.verdict;
  return {{"title", scenario.title},
          {"source", scenario.source},
          {"explanation", scenario.lesson ? scenario.lesson->why : scenario.explanation},
          {"mutant", mutant_json(scenario.mutant)},
          {"is_simulated", run.target == Target::simulator},
          {"began", run.began_ms},
          {"has_load", scenario.slots > 0},
          {"commands", commands_json(verdict)},
          {"group", members_of(scenario)},
          {"byzantine", events::numbers_of(verdict.lies | std::views::keys)},
          {"verdict", verdict_of(scenario, verdict)},
          {"timeline", detailed_timeline_json(run)}};
}

// With `draws`, each run also gets its timeline as a chart. All charts have one scale.
ReportData data_of(const std::vector<RecordedRun>& runs, bool draws) {
  bool is_cut = false;
  std::string lines;
  ReportJson all = ReportJson::array();
  std::uint64_t span_ms = 0;
  for (const RecordedRun& run : runs) {
    lines += (all.empty() ? "" : "\n") + event_lines(run.events, is_cut);
    is_cut |= run.is_cut;
    all.push_back(run_json(run));
    span_ms = std::max(span_ms, run.verdict.timeline.duration_ms);
  }

  for (ReportJson& run : all) {
    if (!draws) break;
    charts::Svg svg("Timeline", /*left_margin=*/52, /*right_margin=*/16);
    charts::draw_timeline(svg, -12, {{&run.at("timeline")}}, {.span_ms = static_cast<double>(span_ms)});
    run["chart"] = svg.element();
    for (const char* drawn : {"waits", "decisions"}) {  // the chart has all of them
      ReportJson& rows = run["timeline"][drawn];
      if (rows.size() > kMaxReportedCalls) rows.erase(rows.begin() + kMaxReportedCalls, rows.end() - 1);
    }
  }
  const ReportJson report = {{"runs", all}, {"is_cut", is_cut}};
  return {report.dump(-1, ' ', true, ReportJson::error_handler_t::replace), std::move(lines), is_cut};
}

}  // namespace

ReportData report_data(const std::vector<RecordedRun>& runs) { return data_of(runs, false); }

std::string html_report(const std::vector<RecordedRun>& runs) {
  const ReportData data = data_of(runs, true);
  gateway::WebFiles files = lab_web_files();
  files.merge(charts::chart_files());
  return gateway::render_page("report.html", data.json, data.event_lines, std::move(files));
}

}  // namespace breakwater::scenario
