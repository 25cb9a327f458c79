#include "lab/pages/lab_site.hpp"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <fstream>
#include <new>
#include <nlohmann/json.hpp>

#include "crypto/transport_key.hpp"
#include "gateway/routes.hpp"
#include "lab/pages/report.hpp"
#include "lab/pages/web_files.hpp"
#include "lab/scenario/mutants.hpp"
#include "lab/scenario/shipped.hpp"
#include "lab/scenario/shrink.hpp"
#include "lab/scenario/workers.hpp"
#include "lab/trace/sim_tracer.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/input_file.hpp"

namespace breakwater::scenario {

namespace {

using gateway::HttpResponse, gateway::Json, gateway::RouteCall;

constexpr rlim_t kMaxProcessorSeconds = 5;         // for a run and its control_of() together
constexpr rlim_t kMaxRunBytes = rlim_t{1} << 30;   // on top of what the lab itself has
constexpr std::size_t kMaxAnswerBytes = 16 << 20;  // half of what the server buffers

// Returns the scenario's text without [expect], because the user's edits on the page would make the expectations false.
std::string file_for_page(Scenario scenario) {
  scenario.expect = {};
  return to_toml(scenario);
}

// An entry of the page's menu, for web/lab.js.
Json exercise_json(const std::string& name, const Scenario& scenario) {
  Json json = {{"name", name}, {"title", scenario.title}, {"source", scenario.source}};
  if (!scenario.lesson) {
    json.update({{"start", file_for_page(scenario)}, {"explanation", scenario.explanation}});
    return json;
  }
  const Lesson& lesson = *scenario.lesson;
  json["start"] = file_for_page(start_of(scenario));
  json["lesson"] = {{"question", lesson.question},
                    {"goals", lesson.goals},
                    {"moment", lesson.moment},
                    {"hints", lesson.hints},
                    {"why", lesson.why},
                    {"rule", lesson.rule},
                    {"place", lesson.place},
                    {"given_rules", lesson.given_rules},
                    {"liars", scenario.byzantine.size()},
                    {"solution", file_for_page(scenario)}};
  return json;
}

// What a rule can say about each message, by engine and name.
Json message_types_json() {
  Json all = Json::object();
  for (const LabDescriptor* lab : labs()) {
    for (const adversary::MessageType& type : lab->messages.types) {
      all[std::string(lab->engine)][std::string(type.name)] = {
          {"has_view", type.has_view}, {"has_slot", type.has_slot}, {"can_equivocate", type.can_equivocate}};
    }
  }
  return all;
}

// The rules that the user can remove, by engine.
Json removable_rules_json() {
  Json all = Json::object();
  for (const EngineDescriptor* engine : engines()) {
    for (const MutantDescription& mutant : mutants()) {
      if (mutant.is_protocol_rule && expect_engine(mutant.name, engine->name))
        all[std::string(engine->name)].push_back({{"name", mutant.name}, {"summary", mutant.summary}});
    }
  }
  return all;
}

std::string lab_settings(const std::function<std::optional<Scenario>()>& read_opening, const std::string& token) {
  std::optional<Scenario> opening;
  std::string opening_error;
  try {
    opening = read_opening();
  } catch (const UserError& error) {
    opening_error = error.what();
  }
  Json exercises = Json::array();
  Json name;  // of the opening
  for (const ShippedFile& file : shipped_files()) {
    if (file.kind == ShippedFile::Kind::experiment) continue;
    exercises.push_back(exercise_json(file.name, file.parsed()));
    if (opening && exercises.back() == exercise_json(file.name, *opening)) name = file.name;
  }

  if (opening && name.is_null()) {
    name = "file";
    exercises.push_back(exercise_json("file", *opening));
  }
  return gateway::serialize({{"token", token},
                             {"exercises", exercises},
                             {"opening", name},
                             {"opening_error", opening_error},
                             {"messages", message_types_json()},
                             {"mutants", removable_rules_json()}});
}

// Simulates the page's scenario, and the same attack against the protocol that should survive it, if that is another.
std::string play_for_page(const Scenario& scenario) {
  std::vector<RecordedRun> runs{record_simulation(scenario, {.with_events = true}).run};
  if (const auto control = control_of(scenario)) runs.push_back(record_simulation(*control, {.with_events = true}).run);
  const ReportData data = report_data(runs);
  if (data.is_cut) return "";  // the page would say false things about the rest
  return fmt::format(R"({{"file":{},"report":{},"events":{}}})", gateway::serialize(file_for_page(scenario)), data.json,
                     gateway::serialize(data.event_lines));
}

// Limits the process of a run. A lower limit that the lab has inherited stays.
void limit_this_run() {
  constexpr rlimit kTime{kMaxProcessorSeconds, kMaxProcessorSeconds + 1};
  ::setrlimit(RLIMIT_CPU, &kTime);

  rlim_t pages = 0;
  std::ifstream("/proc/self/statm") >> pages;
  rlimit space{};
  ::getrlimit(RLIMIT_AS, &space);
  space.rlim_cur = std::min(space.rlim_cur, pages * static_cast<rlim_t>(::sysconf(_SC_PAGESIZE)) + kMaxRunBytes);
  ::setrlimit(RLIMIT_AS, &space);
  // A simulated replica would catch std::bad_alloc and stop, and the run would go on to a false verdict.
  std::set_new_handler([] { ::_exit(1); });
}

HttpResponse play_file(const std::string& text) {
  const auto scenario = try_parse(text, "the scenario", Target::simulator);
  if (!scenario) {
    const auto& [line, what] = scenario.error();
    return gateway::problem(400, "malformed", fmt::format("line {}: {}", line, what), {{"line", line}});
  }
  const auto fits = expect_engine(scenario->mutant, scenario->options.engine);
  if (!fits && !scenario->options.may_change) return gateway::problem(400, "malformed", fits.error());

  const auto played = run_in_child([&] {
    silence_aborts();
    limit_this_run();
    return play_for_page(*scenario);
  });
  if (!played) return gateway::unavailable("no_process", played.error());
  if (*played && !(*played)->empty() && (*played)->size() <= kMaxAnswerBytes)
    return {200, "application/json", **played};
  return gateway::problem(
      422, "no_verdict",
      fmt::format("this run needs more than {} s of processor time or {} of memory, is too long to draw, or fails an "
                  "assertion; save the file, and play it with 'breakwater scenario run'",
                  kMaxProcessorSeconds, limit_in_words(kMaxRunBytes)));
}

}  // namespace

gateway::HttpServer::Handler make_lab_site(const gateway::HttpServer& server,
                                           const std::function<std::optional<Scenario>()>& read_opening) {
  const std::string token = to_hex(random_bytes(16));  // only the page has it, and other origins cannot read the page
  const auto page = [token, read_opening](const RouteCall& call) {
    call.respond(gateway::page_response(
        gateway::render_page("lab.html", lab_settings(read_opening, token), "", lab_web_files())));
  };
  const auto play = [token](const RouteCall& call) {
    if (require_token(call, token, "the lab has restarted; load this page again"))
      call.respond(play_file(call.request.body));
  };
  return gateway::guarded_routes(server, {{"GET", "/", page}, {"POST", "/lab/play", play}}, {});
}

}  // namespace breakwater::scenario
