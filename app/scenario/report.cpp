#include "app/scenario/report.hpp"

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>

#include "app/events/tracer.hpp"
#include "app/gateway/dashboard/page.hpp"
#include "app/node/monitoring/trace_buffer.hpp"

namespace breakwater::scenario {

namespace {

using ReportJson = nlohmann::ordered_json;

constexpr std::size_t kMaxReportedEventBytes = std::size_t{32} << 20;  // a browser holds all of it

bool is_drawn(const events::Event& event) {
  static const std::set<std::string, std::less<>> kUnused = {"voted", "decided", "booked", "suites", "group"};
  return !kUnused.contains(event.type);
}

ReportJson conflicts_of(const audit::Report& audit) {
  ReportJson conflicts = ReportJson::array();
  for (const audit::Conflict& conflict : audit.conflicts) {
    ReportJson stores = ReportJson::object();
    for (const auto& [digest, ids] : conflict.replicas) stores[events::short_hex(digest)] = events::numbers_of(ids);
    conflicts.push_back(
        {{"slot", conflict.sequence.value}, {"stores", stores}, {"guilty", events::numbers_of(conflict.guilty)}});
  }
  return conflicts;
}

ReportJson verdict_of(const Scenario& scenario, const Verdict& verdict) {
  ReportJson sold = ReportJson::array();
  for (const auto& sale : verdict.audit.double_sold)
    sold.push_back({{"suite", sale.suite.suite}, {"bookings", sale.bookings}});
  return {{"safe", verdict.safe},
          {"live", verdict.live},
          {"why_not_live", verdict.why_not_live},
          {"ended_at_violation", verdict.ended_at_violation()},
          {"unchecked", verdict.audit.uncertainties},
          {"convicted", events::numbers_of(verdict.convicted)},
          {"violation", verdict.violation ? verdict.violation->property + ": " + verdict.violation->detail : ""},
          {"stalled_at", verdict.stalled_at ? ReportJson(verdict.stalled_at->value) : ReportJson()},
          {"executed", verdict.executed.value},
          {"view", verdict.view.value},
          {"double_sold", sold},
          {"conflicts", conflicts_of(verdict.audit)},
          {"differences", differences(scenario, verdict)}};
}

ReportJson members_of(const Scenario& scenario) {
  const bool is_raft = scenario.options.engine == sim::Engines::raft;
  const std::uint32_t n = scenario.options.replicas;
  const Quorums quorums = is_raft ? Quorums::crash(n) : Quorums::byzantine(n);
  return {{"engine", scenario.options.engine_name()},
          {"members", events::numbers_of(quorums.ids())},
          {"first", 0},
          {"quorum", quorums.quorum},
          {"faults", quorums.f}};
}

}  // namespace

std::string html_report(const Scenario& scenario, const Verdict& verdict, Target target,
                        const std::vector<events::Event>& events) {
  std::vector<const events::Event*> drawn;
  for (const events::Event& event : events) {
    if (is_drawn(event)) drawn.push_back(&event);
  }
  std::ranges::sort(drawn, {}, [](const events::Event* event) { return std::pair(event->ms, event); });
  std::string lines;
  std::size_t count = 0;
  for (; count < drawn.size() && lines.size() < kMaxReportedEventBytes; ++count)
    lines += events::line_of(*drawn[count], count + 1) + "\n";

  ReportJson rules = ReportJson::array(), steps = ReportJson::array();
  for (std::size_t i = 0; i < scenario.rules.size(); ++i)
    rules.push_back({{"text", describe(scenario.rules[i], scenario.options.engine)},
                     {"fired", i < verdict.fired.size() ? verdict.fired[i] : 0}});
  for (std::size_t i = 0; i < scenario.steps.size(); ++i)
    steps.push_back({{"text", describe_step(scenario, i)},
                     {"done", i < verdict.steps_done},
                     {"answer", verdict.answers.contains(i) ? verdict.answers.at(i) : ""}});
  const ReportJson report = {{"title", scenario.title},
                             {"source", scenario.source},
                             {"is_simulated", target == Target::simulator},
                             {"is_cut", count < drawn.size()},
                             {"group", members_of(scenario)},
                             {"byzantine", events::numbers_of(scenario.byzantine)},
                             {"rules", rules},
                             {"steps", steps},
                             {"verdict", verdict_of(scenario, verdict)}};
  return gateway::report_page(report.dump(-1, ' ', true, ReportJson::error_handler_t::replace), lines);
}

void begin_trace(const std::filesystem::path& data_dir) {
  const std::ofstream empty(data_dir / TraceBuffer::kFileName);
}

// A line is incomplete if the disk was full.
void read_trace(const std::filesystem::path& data_dir, std::vector<events::Event>& events) {
  std::ifstream in(data_dir / TraceBuffer::kFileName);
  for (std::string line; std::getline(in, line);) {
    if (auto read = events::read_event(line)) events.push_back(std::move(read->event));
  }
}

}  // namespace breakwater::scenario
