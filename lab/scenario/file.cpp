// The top level of a scenario file, and its tables [expect] and [lesson]. The other tables are in file/.
#include "lab/scenario/file.hpp"

#include <fmt/ranges.h>

#include <iterator>
#include <sstream>

#include "core/text/printable.hpp"
#include "lab/scenario/file/parts.hpp"
#include "lab/scenario/mutants.hpp"
#include "replica/engine_descriptor.hpp"
#include "sdk/config/parse_toml.hpp"
#include "store/files/decode_text.hpp"

namespace breakwater::scenario {

namespace {

constexpr std::uint32_t kMaxFileReplicas = 31;
constexpr std::uint64_t kMaxFileSlots = 10'000;

std::vector<TableReader> tables_of(const std::optional<FileValue>& value) {
  std::vector<TableReader> tables;
  if (!value) return tables;
  for (const FileValue& item : value->items(true)) {
    if (!value->node->is_array() || !item.node->is_table())
      item.fail(fmt::format("'{0}' is not a list of tables; write [[{0}]] above each {0}", value->key));
    tables.emplace_back(*item.node->as_table(), "a " + value->key);
  }
  return tables;
}

// Reads a range for all liars, or a table of ranges by id.
void read_expected_lies(const FileValue& value, const Scenario& scenario, Expectation& expect) {
  if (!value.node->is_table()) return void(expect.lies = read_range(value));

  for (const auto& [key, node] : *value.node->as_table()) {
    const FileValue range{value.key, &node};
    const std::optional<std::uint64_t> id = whole_number(key.str());
    if (!id || *id >= scenario.options.hosts())
      range.fail(fmt::format("'{}' is not a replica's id; write it like lies = {{ 3 = 0 }}", key.str()));
    expect.lies_of[ReplicaId(static_cast<std::uint32_t>(*id))] = read_range(range);
  }
}

Expectation read_expectation(TableReader table, const Scenario& scenario) {
  Expectation expect;
  if (const auto safe = table.find("safe")) expect.safe = safe->flag();
  if (const auto live = table.find("live")) expect.live = live->flag();
  if (const auto convicted = table.find("convicted"))
    expect.convicted = convicted->replicas(scenario.options.hosts(), true);
  if (const auto told_twice = table.find("told_twice")) expect.told_twice = told_twice->flag();
  if (const auto stalled = table.find("stalled")) expect.stalled = stalled->flag();
  if (const auto range = table.find("p50_ms")) expect.p50_ms = read_range(*range);
  if (const auto range = table.find("max_ms")) expect.max_ms = read_range(*range);
  if (const auto range = table.find("view")) expect.view = read_range(*range);
  if (const auto lies = table.find("lies")) read_expected_lies(*lies, scenario, expect);
  table.finish();
  return expect;
}

// lab/pages/web/lab_goals.js judges them.
const std::vector<std::string> kGoals = {"outlive-crash", "no-answer",  "new-primary",       "carried-over",
                                         "fork",          "told-twice", "fork-without-liar", "unconvicted",
                                         "overtaken",     "front-run"};

Lesson read_lesson(TableReader table, const Scenario& scenario) {
  const auto paragraph = [&](const char* key) { return as_paragraph(table.require(key, "\"...\"").text()); };
  Lesson lesson{.question = paragraph("question"), .why = paragraph("why")};
  for (const FileValue& goal : table.require("goals", R"(["fork", "told-twice"])").items(true))
    lesson.goals.push_back(kGoals[goal.choice(kGoals, "goal")]);
  if (const auto moment = table.find("moment")) lesson.moment = moment->text();
  for (const FileValue& hint : table.require("hints", "[\"...\"]").items())
    lesson.hints.push_back(as_paragraph(hint.text()));
  lesson.rule = paragraph("rule");
  lesson.place = paragraph("place");
  if (const auto given = table.find("given_rules")) lesson.given_rules = given->number(0, scenario.rules.size());
  table.finish();
  return lesson;
}

Scenario read_scenario(TableReader top, std::string_view file, Target target, const ParseOptions& given) {
  Scenario scenario;
  sim::ClusterOptions& options = scenario.options;
  if (const auto title = top.find("title")) scenario.title = printable(title->text());
  if (const auto source = top.find("source")) scenario.source = printable(source->text());
  if (const auto name = top.find("mutant")) {
    const auto found = find_mutant(name->text());
    if (!found) name->fail(found.error());
    if (target == Target::running && !found->name.empty())
      name->fail("a running group cannot get a mutant; remove 'mutant', or leave out --dir");
    scenario.mutant = found->name;
  }
  std::vector<std::string> names;
  for (const EngineDescriptor* known : engines()) names.emplace_back(known->name);
  if (const auto engine = top.find("engine")) options.engine = names[engine->choice(names, "an engine")];
  options.engine = given.engine.value_or(options.engine);
  options.own_service = given.own_service;
  const auto replicas = top.find("replicas"), byzantine = top.find("byzantine");
  if (const auto slots = top.find("slots")) scenario.slots = slots->number(0, kMaxFileSlots);
  if (const auto seed = top.find("seed")) options.seed = seed->number(0, UINT64_MAX);
  const auto rules = top.find("rule"), steps = top.find("step");
  const auto expect = top.find("expect"), simulator = top.find("simulator"), lesson = top.find("lesson");
  const auto settings = top.find("settings"), network = top.find("network"), load = top.find("load");
  top.finish();

  const EngineDescriptor& engine = options.descriptor();
  options.replicas = given.replicas.value_or(engine.min_replicas);
  if (replicas && !given.replicas)
    options.replicas = static_cast<std::uint32_t>(replicas->number(min_lab_replicas(engine), kMaxFileReplicas));
  if (simulator) read_simulator_table(TableReader(*simulator), scenario, target);
  if (settings) read_settings(*settings, scenario, target);
  if (network) scenario.network = read_network(TableReader(*network), scenario, given);
  if (load) scenario.load = read_load(TableReader(*load));
  if (byzantine) scenario.byzantine = byzantine->replicas(options.hosts(), true);
  for (const TableReader& rule : tables_of(rules)) scenario.rules.push_back(read_rule(rule, scenario, target));
  scenario.steps =
      read_steps(tables_of(steps), scenario, target, [&](TableReader& step) { return read_script(step, file, given); });
  if (expect) scenario.expect = read_expectation(TableReader(*expect), scenario);
  if (lesson) scenario.lesson = read_lesson(TableReader(*lesson), scenario);
  return scenario;
}

std::string leading_comment(std::string_view text) {
  std::string comment;
  while (text.starts_with('#')) {
    const std::string_view line = text.substr(0, text.find('\n'));
    comment.append(line.substr(1)).append(" ");
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return as_paragraph(comment);
}

}  // namespace

std::expected<Scenario, Mistake> try_parse(std::string_view text, std::string_view file, Target target,
                                           const ParseOptions& options) {
  const auto error = [](std::size_t line, const std::string& what) {
    return std::unexpected(Mistake{line, printable(what)});
  };
  auto root = parse_toml(text);
  if (!root) return error(root.error().line, root.error().what);
  try {
    migrate(*root, options);
    Scenario scenario = read_scenario(TableReader(*root, "the top level"), file, target, options);
    scenario.explanation = leading_comment(*decode_text(text));  // parse_toml() has checked the encoding
    return scenario;
  } catch (const FileError& mistake) {
    return error(mistake.line, mistake.what());
  }
}

std::expected<Scenario, std::string> parse(std::string_view text, std::string_view file, Target target,
                                           const ParseOptions& options) {
  return try_parse(text, file, target, options).transform_error([&](const Mistake& mistake) {
    return fmt::format("{}:{}: {}", printable(std::string(file)), mistake.line, mistake.what);
  });
}

std::string to_toml(const Scenario& scenario) {
  std::string text;
  const auto key = [&](std::string_view name, const auto& value) { text += fmt::format("{} = {}\n", name, value); };
  if (!scenario.title.empty()) key("title", toml_string(scenario.title));
  if (!scenario.source.empty()) key("source", toml_string(scenario.source));
  if (!scenario.mutant.empty()) key("mutant", toml_string(scenario.mutant));
  key("engine", toml_string(scenario.options.engine));
  key("replicas", scenario.options.replicas);
  if (!scenario.byzantine.empty()) key("byzantine", toml_list(id_texts(scenario.byzantine)));
  key("slots", scenario.slots);
  if (scenario.options.seed != Scenario().options.seed) key("seed", toml_number(scenario.options.seed));
  if (const std::string keys = simulator_keys(scenario.options); !keys.empty()) text += "\n[simulator]\n" + keys;
  text += condition_tables(scenario);
  for (const adversary::Rule& rule : scenario.rules) text += "\n[[rule]]\n" + rule_keys(rule);
  for (const Step& step : scenario.steps) text += "\n[[step]]\n" + step_keys(step, scenario);
  const Expectation& expect = scenario.expect;
  if (expect != Expectation{}) text += "\n[expect]\n";
  if (expect.safe) key("safe", *expect.safe);
  if (expect.live) key("live", *expect.live);
  if (expect.convicted) key("convicted", toml_list(id_texts(*expect.convicted)));
  if (expect.told_twice) key("told_twice", *expect.told_twice);
  if (expect.stalled) key("stalled", *expect.stalled);
  if (expect.p50_ms) key("p50_ms", to_toml(*expect.p50_ms));
  if (expect.max_ms) key("max_ms", to_toml(*expect.max_ms));
  if (expect.view) key("view", to_toml(*expect.view));
  if (expect.lies) key("lies", to_toml(*expect.lies));
  for (const auto& [id, range] : expect.lies_of) key(fmt::format("lies.{}", id.value), to_toml(range));
  return text;
}

std::string as_paragraph(std::string_view text) {
  std::istringstream words{std::string(text)};
  return printable(
      fmt::format("{}", fmt::join(std::vector<std::string>(std::istream_iterator<std::string>(words), {}), " ")));
}

}  // namespace breakwater::scenario
