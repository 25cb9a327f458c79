#include "lab/adversary/strategies.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "core/text/printable.hpp"
#include "core/text/whole_number.hpp"
#include "lab/adversary/client_names.hpp"
#include "lab/lab_descriptor.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater::adversary {

namespace {

constexpr std::string_view kClient = "client";
constexpr std::string_view kWith = "with";  // its value lists replicas, such as "1" or "1+4"

bool is_in_name(char letter) { return std::isalnum(static_cast<unsigned char>(letter)) != 0 || letter == '_'; }
bool is_name(std::string_view word) { return !word.empty() && std::ranges::all_of(word, is_in_name); }

// Parses a list of replica ids below 64. The result has one bit per id.
std::optional<std::uint64_t> parse_replicas(std::string_view text) {
  std::uint64_t bits = 0;
  for (bool more = true; more;) {
    const std::size_t plus = text.find('+');
    const std::optional<std::uint64_t> id = whole_number(text.substr(0, plus));
    if (!id || *id >= 64) return std::nullopt;
    bits |= std::uint64_t{1} << *id;
    more = plus != std::string_view::npos;
    if (more) text.remove_prefix(plus + 1);
  }
  return bits;
}

std::string_view key_of(std::string_view option) { return option.substr(0, option.find('=')); }
bool is_own_option(const StrategyEntry& entry, std::string_view key) {
  return !entry.option.empty() && key == key_of(entry.option);
}

// The entry that has the strategy's summary and option.
const StrategyEntry& first_entry_of(std::string_view name) {
  return *lab_of(engines_with_strategy(name).front()).find_strategy(name);
}

// Reads one "key=value" into `strategy`. Returns false if the strategy does not take this option.
bool take_option(Strategy& strategy, const StrategyEntry& entry, std::string_view option) {
  const std::string_view key = key_of(option);
  const std::string_view value = key.size() < option.size() ? option.substr(key.size() + 1) : "";
  const std::optional<std::uint64_t> number = key == kClient ? parse_client(value)
                                              : key == kWith ? parse_replicas(value)
                                                             : whole_number(value);
  const bool is_own = is_own_option(entry, key);
  if (!number || (key != "from" && !is_own) || !strategy.options.emplace(key, value).second) return false;
  if (is_own) {
    strategy.own_option = number;
  } else {
    strategy.from = SequenceNumber(*number);
  }
  return true;
}

// Whether the source has the option as a field, such as `options.wait_ms`, or may go through all options.
bool reads_option(const ScriptText& script, std::string_view key) {
  const std::string text = script.source + "\n";
  for (std::size_t at = text.find(key, 1); is_name(key) && at != std::string::npos; at = text.find(key, at + 1)) {
    if (std::string_view(".\"'").contains(text[at - 1]) && !is_in_name(text[at + key.size()])) return true;
  }
  return text.contains("pairs(options)");
}

// A script takes any option whose key is a name in Lua.
bool take_option_of_script(Strategy& strategy, std::string_view option) {
  const std::string_view key = key_of(option);
  if (key == "from" || key == kWith) return take_option(strategy, {.name = kScriptStrategy, .option = kWith}, option);
  return is_name(key) && key.size() + 1 < option.size() &&
         strategy.options.emplace(key, option.substr(key.size() + 1)).second;
}

std::optional<std::string> error_of_script(const Strategy& strategy) {
  constexpr std::size_t kMaxLabelBytes = 500;
  if (strategy.text.size() > kMaxLabelBytes || printable(strategy.text) != strategy.text)
    return fmt::format("a script's options are one line of at most {} bytes; move them into the script",
                       kMaxLabelBytes);
  if (strategy.script.source.empty())
    return "strategy 'script' needs its text; write script:file=NAME.lua, or give the scenario's step the key 'script'";
  if (const std::optional<std::string> error = strategy.script.error()) return error;
  for (const auto& [key, value] : strategy.options) {
    if (key != "file" && key != "from" && key != kWith && !reads_option(strategy.script, key))
      return fmt::format("{} never reads options.{}; correct that option, or leave it out", strategy.script.file, key);
  }
  return std::nullopt;
}

std::string known_options(const StrategyEntry& entry) {
  if (entry.name == kScriptStrategy) return "write each option once, as NAME=VALUE, from=SLOT or with=ID+ID";
  if (entry.option.empty()) return "its option is from=SLOT";
  return fmt::format("its options are from=SLOT and {}", entry.option);
}

std::string refusal_of(std::string_view name, std::string_view engine) {
  const std::span<const StrategyEntry> table = lab_of(engine).strategies;
  if (table.empty()) return fmt::format("a {} group has no strategies", engine);
  std::string line = fmt::format("unknown strategy '{}'", name);
  if (const auto entry = std::ranges::find(table, name, &StrategyEntry::name); entry != table.end())
    line = fmt::format("strategy '{}' makes no sense in a {} group: {}", name, engine, entry->refused_because);
  return fmt::format("{}; known are {}, and script:file=NAME.lua", line, fmt::join(strategy_names(engine), " "));
}

}  // namespace

std::vector<std::string_view> strategy_names(std::string_view engine) {
  std::vector<std::string_view> names;
  for (const StrategyEntry& entry : lab_of(engine).strategies) {
    if (entry.refused_because.empty()) names.push_back(entry.name);
  }
  return names;
}

std::vector<StrategyEntry> strategy_descriptions() {
  std::vector<StrategyEntry> all;
  const auto is_new = [&](const StrategyEntry& s) {
    return std::ranges::count(all, s.name, &StrategyEntry::name) == 0;
  };
  for (const LabDescriptor* lab : labs()) std::ranges::copy_if(lab->strategies, std::back_inserter(all), is_new);
  return all;
}

std::vector<std::string_view> engines_with_strategy(std::string_view name) {
  std::vector<std::string_view> names;
  for (const LabDescriptor* lab : labs()) {
    if (lab->find_strategy(name) != nullptr) names.push_back(lab->engine);
  }
  return names;
}

std::expected<Strategy, std::string> parse_strategy(std::string_view text, std::string_view engine) {
  Strategy strategy;
  std::tie(strategy.text, strategy.script) = split_strategy(text);
  strategy.name = text.substr(0, text.find_first_of(":\n"));
  if (strategy.is_script()) text = strategy.text;
  strategy.lab = &lab_of(engine);
  if (strategy.lab->find_strategy(strategy.name) == nullptr) return std::unexpected(refusal_of(strategy.name, engine));
  const StrategyEntry& entry = first_entry_of(strategy.name);
  for (std::string_view rest = text.substr(strategy.name.size()); !rest.empty();) {
    rest.remove_prefix(1);  // the colon or a comma
    const std::string_view option = rest.substr(0, rest.find(','));
    rest.remove_prefix(option.size());
    if (!(strategy.is_script() ? take_option_of_script(strategy, option) : take_option(strategy, entry, option))) {
      return std::unexpected(
          fmt::format("strategy '{}' does not take '{}'; {}", strategy.name, option, known_options(entry)));
    }
  }
  if (strategy.is_script()) {
    if (const std::optional<std::string> error = error_of_script(strategy)) return std::unexpected(*error);
    return strategy;
  }
  for (const char* amount : {"delay_ms", "kb_per_s"}) {
    if (strategy.options.contains(amount) && strategy.own_option == 0u)
      return std::unexpected(fmt::format("strategy '{}' does nothing with {}=0; give more", strategy.name, amount));
  }
  return strategy;
}

std::expected<Strategy, std::string> parse_strategy(std::string_view text, const Configuration& configuration) {
  auto strategy = parse_strategy(text, configuration.engine);
  if (strategy) strategy->tick_ms = configuration.protocol.tick_ms;
  return strategy;
}

std::expected<Strategy, std::string> parse_strategy(std::string_view text, const ClusterConfig& cluster) {
  auto strategy = parse_strategy(text, cluster.present());
  if (!strategy) return strategy;

  if (strategy->names_client() && !cluster.clients.contains(chosen_client(*strategy))) {
    return std::unexpected(fmt::format("there is no client {}; name a desk of 'client list', such as client=desk-1",
                                       strategy->options.at("client")));
  }
  for (const ReplicaId id : accomplices_of(*strategy)) {
    if (cluster.member(id) == nullptr)
      return std::unexpected(
          fmt::format("there is no replica {}; name accomplices from {}", id.value, ids_of(cluster)));
  }
  return strategy;
}

bool has_option(const Strategy& strategy, std::string_view key) {
  if (key == "from") return true;
  return strategy.is_script() ? reads_option(strategy.script, key) : is_own_option(first_entry_of(strategy.name), key);
}

std::string with_option(Strategy strategy, const std::string& key, std::string value) {
  strategy.options[key] = std::move(value);
  std::string text = strategy.name;
  for (char separator = ':'; const auto& [name, given] : strategy.options)
    text += fmt::format("{}{}={}", std::exchange(separator, ','), name, given);
  return text;
}

std::set<ReplicaId> accomplices_of(const Strategy& strategy) {
  std::set<ReplicaId> ids;
  for (std::uint32_t id = 0; id < Quorums::kIdLimit && strategy.options.contains("with"); ++id) {
    if ((*strategy.own_option >> id & 1) != 0) ids.emplace(id);
  }
  return ids;
}

std::string advice_on(const Strategy& strategy) {
  if (strategy.is_script())
    return "the script let everything pass. print() shows what it sees; a backup sees few requests. If that is meant, "
           "write lies = \"0..\" under [expect]";
  const EngineDescriptor& engine = *find_engine(strategy.lab->engine);
  const std::string_view leader = name_of(engine.leading_role), follower = name_of(engine.following_role);
  std::vector<std::string> conditions;
  switch (strategy.lab->find_strategy(strategy.name)->need) {
    case Need::nothing: break;
    case Need::to_lead: conditions.push_back(fmt::format("while its replica is the {}", leader)); break;
    case Need::to_follow: conditions.push_back(fmt::format("while its replica is a {}", follower)); break;
    case Need::leader_change:
      conditions.push_back(fmt::format("when the {} fails, and its replica is the next in line", leader));
      break;
    case Need::returning_peer: conditions.emplace_back("when another replica returns from a long absence"); break;
    case Need::lone_candidate: conditions.emplace_back("when it should refuse a candidate its vote"); break;
  }
  if (strategy.options.contains("client")) conditions.push_back("if " + strategy.options.at("client") + " books");
  if (strategy.from.value > 0) conditions.push_back(fmt::format("from slot {} on", strategy.from.value));

  if (conditions.empty()) return fmt::format("'{}' needs a running replica and more slots to act", strategy.name);
  return fmt::format("'{}' acts only {}; if that was so, let the run last longer", strategy.name,
                     fmt::join(conditions, ", and "));
}

}  // namespace breakwater::adversary
