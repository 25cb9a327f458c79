// Parses the command line with CLI11, and rewords its errors so that they name the mistake and the fix.
#include "cli/parser/command_line.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <cmath>
#include <iostream>
#include <map>
#include <set>
#include <span>

#include "core/text/spelling.hpp"
#include "core/text/whole_number.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

struct ParserState {
  std::function<CommandResult()> chosen;  // the action of the command that the user has named
  std::function<CommandResult()> version;
  std::map<const CLI::App*, Needs> needs;
  std::set<std::string> absent;  // the commands of the lab, in a program without it
  std::vector<const CLI::Option*> outputs;
  std::vector<std::pair<const CLI::Option*, std::string>> inputs;  // each with what its files are
};

namespace {

constexpr const char* kNoHeading = "Commands";

// Accepts only a whole decimal number, and strips its leading zeros. CLI11 alone would read 010 as eight, 0x10 as
// sixteen, and a number that is too large as the maximum.
std::string decimal(std::string& text, std::uint64_t maximum) {
  const std::optional<std::uint64_t> value = whole_number(text);
  if (!value || *value > maximum)
    return fmt::format("'{}' is not a whole number from 0 to {} in decimal digits", text, maximum);
  text = std::to_string(*value);
  return "";
}

// Accepts only a finite number, because "nan" would pass a range check. Returns the error, or "".
std::string finite(std::string& text) {
  double value = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  return stop == end && error == std::errc{} && std::isfinite(value) ? "" : fmt::format("'{}' is not a number", text);
}

template <class T>
constexpr bool kHas32Bits = std::is_same_v<T, std::uint32_t> || std::is_same_v<T, std::optional<std::uint32_t>> ||
                            std::is_same_v<T, std::vector<std::uint32_t>>;

// Returns the commands that the command line has chosen so far, such as {"group", "change"}.
std::vector<std::string> chosen_path(const CLI::App* app) {
  std::vector<std::string> path;
  while (!app->get_subcommands().empty()) {
    app = app->get_subcommands().front();
    path.push_back(app->get_name());
  }
  return path;
}

std::vector<std::string> commands_of(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* under : app.get_subcommands([](const CLI::App*) { return true; }))
    names.push_back(under->get_name());
  return names;
}

// Searches a command and its parents, because a command also takes its parents' options.
const CLI::Option* find_option(const CLI::App* app, const std::string& name) {
  for (; app != nullptr; app = app->get_parent()) {
    if (const CLI::Option* option = app->get_option_no_throw(name)) return option;
  }
  return nullptr;
}

// With fallthrough(), get_options() of CLI11 2.7.2 lists the parents' options too. That of 2.1.2 does not.
std::vector<const CLI::Option*> own_options(const CLI::App* app) {
  std::vector<const CLI::Option*> options = app->get_options();
  if (const CLI::App* parent = app->get_parent()) {
    for (const CLI::Option* inherited : parent->get_options()) std::erase(options, inherited);
  }
  return options;
}

std::vector<std::string> options_of(const CLI::App* app) {
  std::vector<std::string> names;
  for (; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : own_options(app)) {
      if (!option->get_lnames().empty()) names.push_back("--" + option->get_lnames().front());
    }
  }
  return names;
}

std::string full_name(const CLI::App* app) {
  const std::string& name = app->get_name();
  return app->get_parent() == nullptr ? name : fmt::format("{} {}", full_name(app->get_parent()), name);
}

std::string unknown_word(const CLI::App* app, const char* kind, const std::string& word,
                         const std::vector<std::string>& known) {
  const std::string line = fmt::format("'{}' has no {} '{}'", full_name(app), kind, word);
  if (const auto meant = nearest(word, known)) return fmt::format("{}; did you mean '{}'?", line, *meant);
  return fmt::format("{}; see '{} --help'", line, full_name(app));
}

// Explains why CLI11 refused a command line: names its first wrong word, or says that a subcommand is missing. Returns
// nothing if it finds neither mistake.
std::optional<std::string> misspelt(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* at = &app;
  std::set<const CLI::Option*> given;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == "--") return std::nullopt;
    if (word.size() > 1 && word[0] == '-') {
      const std::string name = word.substr(0, word.find('='));
      const CLI::Option* option = find_option(at, name);
      if (option == nullptr) return unknown_word(at, "option", name, options_of(at));
      if (!given.insert(option).second && option->get_expected_max() == 1)
        return fmt::format("{} is there twice; give it once", name);
      if (name.size() == word.size() && option->get_expected_max() > 0 && ++i == words.size())
        return fmt::format("{} has no value; give one, or leave the option out", name);
      continue;
    }
    const std::vector<std::string> commands = commands_of(*at);
    if (commands.empty()) continue;  // for example, a file name
    if (!std::ranges::contains(commands, word)) return unknown_word(at, "command", word, commands);
    at = at->get_subcommand(word);
  }

  const std::vector<std::string> commands = commands_of(*at);
  if (commands.empty() || at->get_require_subcommand_min() == 0) return std::nullopt;
  return fmt::format("'{}' needs a command: {}", full_name(at), fmt::join(commands, ", "));
}

// CLI11's messages name the options that conflict, but not the fix.
std::string explained(const CLI::App& app, const CLI::ParseError& error) {
  if (error.get_name() == "ExcludesError") return fmt::format("{}; give only one of them", error.what());
  if (error.get_name() == "RequiresError") return fmt::format("{}; give both, or neither", error.what());
  std::string command = app.get_name();
  for (const std::string& name : chosen_path(&app)) command += " " + name;
  return fmt::format("{}; see '{} --help'", error.what(), command);
}

// Copies an option into plain data. The values of Option::one_of() are read from CLI11's type name, "TEXT:{a,b}".
OptionNode node_of(const CLI::Option& option) {
  const std::string name = option.get_name(), type = option.get_type_name();
  OptionNode node{name,
                  option.get_description(),
                  option.get_default_str(),
                  option.get_expected_max() > 0,
                  option.get_required(),
                  {},
                  type.starts_with("TEXT") ? "VALUE" : "N"};
  if (!name.starts_with('-')) node.placeholder = to_upper(name);
  if (const std::size_t open = type.find('{'); open != std::string::npos) {
    node.values = CLI::detail::split(type.substr(open + 1, type.find('}') - open - 1), ',');
    node.placeholder = fmt::format("{}", fmt::join(node.values, "|"));
  }
  return node;
}

OutputFiles checked_outputs(const ParserState& state) {
  OutputFiles outputs;
  for (const CLI::Option* option : state.outputs) {
    for (const std::string& file : option->results()) outputs.add(option->get_name(), file);
  }
  for (const auto& [option, what] : state.inputs) {
    for (const std::string& file : option->results()) outputs.expect_to_spare(file, what);
  }
  return outputs;
}

}  // namespace

Option Option::is_input(const std::string& what) const {
  state_->inputs.emplace_back(option_, what);
  return *this;
}

Option Option::is_output() const {
  state_->outputs.push_back(option_);
  return *this;
}

Option Option::required(bool is_required) const { return {option_->required(is_required), state_}; }
Option Option::one_of(const std::vector<std::string>& values) const {
  const auto check = [values](const std::string& given) {
    if (std::ranges::contains(values, given)) return std::string();
    return fmt::format("'{}' is not one of {}", given, fmt::join(values, ", "));
  };
  return {option_->check(check, fmt::format("{{{}}}", fmt::join(values, ","))), state_};
}
Option Option::not_empty(const std::string& message) const {
  const auto check = [message](std::string& given) { return given.empty() ? message : ""; };
  return {option_->transform(CLI::Validator(check, "")), state_};  // it runs before the other checks
}
Option Option::excludes(Option other) const { return {option_->excludes(other.option_), state_}; }
Option Option::needs(Option other) const { return {option_->needs(other.option_), state_}; }
Option Option::comma_separated() const { return {option_->delimiter(','), state_}; }
Option Option::one_value_each_time() const { return {option_->allow_extra_args(false), state_}; }
Option Option::show_default() const { return {option_->capture_default_str(), state_}; }
Option Option::show_default(const std::string& text) const { return {option_->default_str(text), state_}; }
Option Option::hidden() const { return {option_->group(""), state_}; }

UserError needs_lab(std::string_view what) {
  return UserError(fmt::format(
      "{} needs the lab, which this program lacks; use a release, or build with -DBREAKWATER_LAB=ON", what));
}

Option Option::needs_lab() const {
  if (kHasLab) return *this;
  option_->check([name = option_->get_name()](const std::string&) -> std::string { throw cli::needs_lab(name); });
  return hidden();
}

Option Option::range(double minimum, double maximum) const {
  option_->check([=](const std::string& given) {
    double value = 0;
    std::from_chars(given.data(), given.data() + given.size(), value);
    if (value >= minimum && value <= maximum) return std::string();
    return fmt::format("{} is not between {} and {}", given, minimum, maximum);
  });
  return *this;
}

Subcommand Subcommand::add_subcommand(const std::string& name, const std::string& help) const {
  return {app_->add_subcommand(name, help)->fallthrough()->group(kNoHeading), state_};
}

void Subcommand::add_absent(const std::string& name) const {
  state_->absent.insert(name);
  app_->add_subcommand(name)->group("")->preparse_callback([*this, name](std::size_t) { refuse_if_absent(name); });
}

void Subcommand::refuse_if_absent(const std::string& name) const {
  if (state_->absent.contains(name)) throw needs_lab(fmt::format("'{}'", name));
}

Subcommand Subcommand::has_help(const std::string& help) const { return {app_->description(help), state_}; }

Subcommand Subcommand::needs(Needs needs) const {
  state_->needs[app_] = needs;
  return *this;
}

template <class T>
Option Subcommand::add_option(const std::string& name, T& value, const std::string& help) const {
  CLI::Option* const option = app_->add_option(name, value, help);
  const std::string type = option->get_type_name();
  const auto whole = [](std::string& text) { return decimal(text, kHas32Bits<T> ? UINT32_MAX : UINT64_MAX); };
  if (type.starts_with("UINT")) option->transform(CLI::Validator(whole, ""));
  if (type.starts_with("FLOAT")) option->transform(CLI::Validator(finite, ""));
  if constexpr (std::is_same_v<T, std::string>) {
    option->check([option](const std::string& given) -> std::string {
      return given.empty() && !option->get_required() ? "its value is empty; give one, or leave the option out" : "";
    });
  }
  return {option, state_};
}

Option Subcommand::add_unchecked(const std::string& name, std::vector<std::string>& values, const std::string& help,
                                 bool is_number) const {
  const CLI::callback_t keep = [&values](const CLI::results_t& given) { return values = given, true; };
  return {app_->add_option(name, keep, help)->type_name(is_number ? "UINT" : "TEXT"), state_};
}

Option Subcommand::add_flag(const std::string& name, bool& value, const std::string& help) const {
  return {app_->add_flag(name, value, help), state_};
}

void Subcommand::needs_subcommand() const { app_->require_subcommand(1); }

void Subcommand::list_under(const std::string& heading) const {
  for (CLI::App* under : app_->get_subcommands([](CLI::App* any) { return any->get_group() == kNoHeading; }))
    under->group(heading);
}

void Subcommand::has_version(std::function<CommandResult()> action) const {
  state_->version = std::move(action);
  app_->set_version_flag("--version", std::string(), "print the program's version");
}

bool Subcommand::was_given(const std::string& option) const { return find_option(app_, option)->count() > 0; }

CommandNode Subcommand::tree() const {
  CommandNode node{app_->get_name(), app_->get_description(), app_->get_group(), {}, {}};
  node.runs_alone = app_->get_parent() != nullptr && app_->get_require_subcommand_min() == 0;
  for (const CLI::Option* option : own_options(app_)) {
    const bool is_inherited = option == app_->get_help_ptr() && app_->get_parent() != nullptr;
    if (!option->get_group().empty() && !is_inherited) node.options.push_back(node_of(*option));
  }
  for (CLI::App* under : app_->get_subcommands([](CLI::App* any) { return !any->get_group().empty(); }))
    node.commands.push_back(Subcommand(under, state_).tree());
  return node;
}

void Subcommand::runs(std::function<CommandResult()> action) const {
  app_->callback([app = app_, state = state_, run = std::move(action)] {
    if (app->get_subcommands().empty()) {
      state->chosen = run;
      return;
    }
    for (const CLI::Option* option : own_options(app)) {
      if (option->count() == 0) continue;
      throw UserError(fmt::format("'{}' does not take {}; leave it out", full_name(app->get_subcommands().front()),
                                  option->get_name()));
    }
  });
}

CommandResult run_command_line(
    int argc, char** argv, const std::function<void(Subcommand)>& describe,
    const std::function<void(const std::string&, const Needs&, const OutputFiles&)>& prepare) {
  CLI::App app("A Byzantine-fault-tolerant replicated service that orders bookings.", "breakwater");
  app.set_help_flag("-h,--help", "print this help");
  ParserState state;
  const Subcommand root(app.fallthrough(), &state);
  describe(root);

  if (argc > 1 && std::string_view(argv[1]) == "--complete") {
    std::cout << completions(root.tree(), {argv + 2, argv + argc});
    return {};
  }

  for (const std::string_view word : std::span(argv, argc)) {  // after "--name=", CLI11 would take the next word
    if (word.starts_with("--") && word.find('=') == word.size() - 1) {
      throw UserError(fmt::format("{} has no value; give one, or leave the option out", word));
    }
  }
  app.require_subcommand(0, 1);
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    std::cout << help_text(root.tree(), chosen_path(&app));
    return {};
  } catch (const CLI::CallForVersion&) {
    return state.version();
  } catch (const CLI::ParseError& error) {
    throw UserError(misspelt(app, {argv + 1, argv + argc}).value_or(explained(app, error)));
  }

  if (!state.chosen) throw UserError("no command given; 'breakwater --help' lists them");
  Needs needs;
  for (const CLI::App* at = &app; !at->get_subcommands().empty();) {
    at = at->get_subcommands().front();
    if (state.needs.contains(at)) needs = state.needs.at(at);
  }
  prepare(fmt::format("{}", fmt::join(chosen_path(&app), " ")), needs, checked_outputs(state));
  return state.chosen();
}

using Text = const std::string&;
template Option Subcommand::add_option(Text, std::string&, Text) const;
template Option Subcommand::add_option(Text, std::uint32_t&, Text) const;
template Option Subcommand::add_option(Text, std::uint64_t&, Text) const;
template Option Subcommand::add_option(Text, double&, Text) const;
template Option Subcommand::add_option(Text, std::optional<std::string>&, Text) const;
template Option Subcommand::add_option(Text, std::optional<std::uint32_t>&, Text) const;
template Option Subcommand::add_option(Text, std::optional<std::uint64_t>&, Text) const;
template Option Subcommand::add_option(Text, std::optional<double>&, Text) const;
template Option Subcommand::add_option(Text, std::vector<std::string>&, Text) const;
template Option Subcommand::add_option(Text, std::vector<std::uint32_t>&, Text) const;
template Option Subcommand::add_option(Text, std::vector<std::uint64_t>&, Text) const;

}  // namespace breakwater::cli
