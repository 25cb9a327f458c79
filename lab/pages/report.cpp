#include "lab/pages/report.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>

#include "charts/timeline.hpp"
#include "lab/adversary/client_names.hpp"
#include "lab/fault/group_model.hpp"
#include "lab/pages/web_files.hpp"
#include "lab/scenario/mutants.hpp"
#include "node/events/event_fields.hpp"

namespace breakwater::scenario {

namespace {

using ReportJson = nlohmann::ordered_json;

constexpr std::size_t kMaxReportedEventBytes = std::size_t{32} << 20;  // a browser must hold all of it in memory

std::string event_lines(const std::vector<events::Event>& events, bool& is_cut) {
  static const std::set<std::string, std::less<>> kNotDrawn = {"voted", "decided", "booked", "suites", "group"};
  std::vector<const events::Event*> drawn;
  for (const events::Event& event : events) {
    if (!kNotDrawn.contains(event.type)) drawn.push_back(&event);
  }
  std::ranges::sort(drawn, {}, [](const events::Event* event) { return std::pair(event->ms, event); });
  std::string lines;
  std::size_t count = 0;
  for (; count < drawn.size() && lines.size() < kMaxReportedEventBytes; ++count)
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
          {"why_not_live", verdict.why_not_live},
          {"ended_at_violation", verdict.ended_at_violation()},
          {"unchecked", describe_each(verdict.audit.uncertainties)},
          {"convicted", events::numbers_of(verdict.convicted)},
          {"violation", verdict.violation ? verdict.violation->property + ": " + verdict.violation->detail : ""},
          {"stalled_at", verdict.stalled_at ? ReportJson(verdict.stalled_at->value) : ReportJson()},
          {"executed", verdict.executed.value},
          {"view", verdict.view.value},
          {"double_sold", sold},
          {"told_twice", told},
          {"conflicts", conflicts_of(verdict.audit)},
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

ReportJson periods_json(const std::vector<Period>& periods, std::uint64_t offset_ms) {
  ReportJson all = ReportJson::array();
  for (const Period& period : periods) all.push_back({offset_ms + period.from_ms, offset_ms + period.to_ms});
  return all;
}

ReportJson views_json(const Timeline& timeline, std::uint64_t offset_ms) {
  ReportJson views = ReportJson::array();
  for (const auto& [ms, leader] : timeline.leaders) {
    views.push_back({{"at_ms", views.empty() ? 0 : offset_ms + ms},
                     {"view", leader.view.value},
                     {"leader", leader.replica ? ReportJson(leader.replica->value) : ReportJson()}});
  }
  return views;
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

// The timeline of a run under the scenario's own load, which is so light that each slot and each command can be drawn.
ReportJson detailed_timeline_json(const RecordedRun& run) {
  const Timeline& timeline = run.verdict.timeline;
  ReportJson decisions = ReportJson::array(), waits = ReportJson::array(), json = times_json(run.verdict);
  for (const auto& [ms, slot] : timeline.decisions) decisions.push_back({ms, slot.value});
  for (const Wait& wait : timeline.waits) waits.push_back({wait.from_ms, wait.to_ms, wait.is_answered ? 1 : 0});
  json.update(timeline_json(run.scenario, run.verdict));
  fault::GroupModel group(run.scenario.options.quorums().ids());
  for (std::size_t i = 0; i < run.verdict.actions.size(); ++i) {
    const auto* const fault = std::get_if<fault::Fault>(&run.verdict.actions[i]);
    if (fault == nullptr) continue;
    group.apply(*fault);
    json["steps"][i].update(condition_json(group));
  }
  json.update({{"decisions", decisions}, {"waits", waits}, {"rules_end_ms", timeline.rules_end_ms}});
  return json;
}

// The run's commands as JSON, without the last one that only tests liveness. There may be more waits than commands,
// because some faults of the simulator make calls of their own.
ReportJson commands_json(const Verdict& verdict) {
  const std::size_t count = std::min(verdict.commands.size(), verdict.timeline.waits.size());
  ReportJson all = ReportJson::array();
  for (const SubmittedCommand& sent : std::span(verdict.commands).first(count)) {
    all.push_back({{"client", adversary::name_of_client(sent.client)},
                   {"booking", events::booking_of(sent.command).value_or("")},
                   {"from_ms", sent.submitted_ms},
                   {"to_ms", sent.answer ? ReportJson(sent.answered_ms) : ReportJson()},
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
    all.push_back(run_json(run));
    span_ms = std::max(span_ms, run.verdict.timeline.duration_ms);
  }

  for (ReportJson& run : all) {
    if (!draws) break;
    charts::Svg svg("Timeline", /*left_margin=*/52, /*right_margin=*/16);
    charts::draw_timeline(svg, -12, {{&run.at("timeline")}}, {.span_ms = static_cast<double>(span_ms)});
    run["chart"] = svg.element();
  }
  const ReportJson report = {{"runs", all}, {"is_cut", is_cut}};
  return {report.dump(-1, ' ', true, ReportJson::error_handler_t::replace), std::move(lines)};
}

}  // namespace

ReportJson times_json(const Verdict& verdict) {
  const Timeline& timeline = verdict.timeline;
  return {{"stalled", verdict.stalled()},
          {"duration_ms", timeline.duration_ms},
          {"latency_ms", {{"p50", timeline.latency_ms(50)}, {"max", timeline.latency_ms(100)}}},
          {"views", views_json(timeline, 0)}};
}

ReportJson timeline_json(const Scenario& scenario, const Verdict& verdict, std::uint64_t offset_ms) {
  const Timeline& timeline = verdict.timeline;
  ReportJson rules = ReportJson::array(), steps = ReportJson::array(), convictions = ReportJson::array();
  for (std::size_t i = 0; i < scenario.rules.size(); ++i) {
    rules.push_back({{"text", describe(scenario.rules[i], scenario.options.engine)},
                     {"fired", verdict.fired.at(i)},
                     {"periods", periods_json(timeline.rules.at(i), offset_ms)}});
  }
  for (std::size_t i = 0; i < scenario.steps.size(); ++i) {
    steps.push_back({{"text", describe_step(scenario, i)},
                     {"at_ms", i < verdict.steps_done ? ReportJson(offset_ms + timeline.steps.at(i)) : ReportJson()},
                     {"answer", verdict.answers.contains(i) ? verdict.answers.at(i) : ""}});
  }
  for (const auto& [id, ms] : timeline.suspected) {
    if (verdict.convicted.contains(id)) convictions.push_back({{"replica", id.value}, {"at_ms", offset_ms + ms}});
  }

  return {{"duration_ms", offset_ms + timeline.duration_ms},
          {"lies", events::counts_by_id(verdict.lies)},
          {"rules", rules},
          {"steps", steps},
          {"convictions", convictions},
          {"view_word", scenario.options.descriptor().view_word},
          {"views", views_json(timeline, offset_ms)},
          {"stalls", periods_json(timeline.stalls, offset_ms)}};
}

ReportData report_data(const std::vector<RecordedRun>& runs) { return data_of(runs, false); }

std::string html_report(const std::vector<RecordedRun>& runs) {
  const ReportData data = data_of(runs, true);
  gateway::WebFiles files = lab_web_files();
  files.merge(charts::chart_files());
  return gateway::render_page("report.html", data.json, data.event_lines, std::move(files));
}

}  // namespace breakwater::scenario
