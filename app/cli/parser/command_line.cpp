#include "app/cli/parser/command_line.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <cmath>
#include <iostream>
#include <span>

#include "app/cli/parser/spelling.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

namespace {

// Accepts only a whole decimal number, and strips its leading zeros. CLI11 alone would read 010 as eight, 0x10 as
// sixteen, and a number that is too large as the maximum.
std::string decimal(std::string& text) {
  std::uint64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  if (text.empty() || stop != end || error != std::errc{}) {
    return fmt::format("'{}' is not a whole number from 0 to {} in decimal digits", text, UINT64_MAX);
  }
  text = std::to_string(value);
  return "";
}

// Rejects "nan", which would pass a range check.
std::string finite(std::string& text) {
  double value = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  return stop == end && error == std::errc{} && std::isfinite(value) ? "" : fmt::format("'{}' is not a number", text);
}

std::vector<std::string> commands_of(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* under : app.get_subcommands([](const CLI::App*) { return true; })) {
    names.push_back(under->get_name());
  }
  return names;
}

// Searches a command and its parents, because a command also takes its parents' options.
const CLI::Option* find_option(const CLI::App* app, const std::string& name) {
  for (; app != nullptr; app = app->get_parent()) {
    if (const CLI::Option* option = app->get_option_no_throw(name)) return option;
  }
  return nullptr;
}

std::vector<std::string> options_of(const CLI::App* app) {
  std::vector<std::string> names;
  for (; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : app->get_options()) {
      for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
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

// Explains a refused command line: its first unknown word, or the missing subcommand. Nothing if all words are known.
std::optional<std::string> misspelt(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* at = &app;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == "--") return std::nullopt;
    if (word.size() > 1 && word[0] == '-') {
      const std::string name = word.substr(0, word.find('='));
      const CLI::Option* option = find_option(at, name);
      if (option == nullptr) return unknown_word(at, "option", name, options_of(at));
      if (name.size() == word.size() && option->get_expected_max() > 0) ++i;  // its value
      continue;
    }
    const std::vector<std::string> commands = commands_of(*at);
    if (commands.empty()) continue;  // for example, a file name
    if (std::ranges::find(commands, word) == commands.end()) return unknown_word(at, "command", word, commands);
    at = at->get_subcommand(word);
  }
  const std::vector<std::string> commands = commands_of(*at);
  if (commands.empty() || at == &app) return std::nullopt;
  return fmt::format("'{}' needs a command: {}", full_name(at), fmt::join(commands, ", "));
}

// CLI11 shows a set of values as the type "TEXT:{a,b}".
OptionNode node_of(const CLI::Option& option) {
  OptionNode node{option.get_name(),        option.get_description(),
                  option.get_default_str(), option.get_expected_max() > 0,
                  option.get_required(),    {}};
  const std::string type = option.get_type_name();
  if (const std::size_t open = type.find('{'); open != std::string::npos)
    node.values = CLI::detail::split(type.substr(open + 1, type.find('}') - open - 1), ',');
  return node;
}

}  // namespace

Option Option::required(bool is_required) const { return Option(option_->required(is_required)); }
Option Option::one_of(const std::vector<std::string>& values) const {
  return Option(option_->check(CLI::IsMember(values)));
}
Option Option::not_empty(const std::string& message) const {
  return Option(option_->check([message](const std::string& given) { return given.empty() ? message : ""; }));
}
Option Option::excludes(Option other) const { return Option(option_->excludes(other.option_)); }
Option Option::comma_separated() const { return Option(option_->delimiter(',')); }
Option Option::one_value_each_time() const { return Option(option_->allow_extra_args(false)); }
Option Option::show_default() const { return Option(option_->capture_default_str()); }
Option Option::show_default(const std::string& text) const { return Option(option_->default_str(text)); }
Option Option::hidden() const { return Option(option_->group("")); }

Option Option::range(double minimum, double maximum) const {
  if (option_->get_type_name().starts_with("FLOAT")) return Option(option_->check(CLI::Range(minimum, maximum)));
  return Option(option_->check(CLI::Range(static_cast<std::uint64_t>(minimum), static_cast<std::uint64_t>(maximum))));
}

Subcommand Subcommand::add_subcommand(const std::string& name, const std::string& help) const {
  return {app_->add_subcommand(name, help)->fallthrough(), exit_code_};
}

template <class T>
Option Subcommand::add_option(const std::string& name, T& value, const std::string& help) const {
  CLI::Option* const option = app_->add_option(name, value, help);
  const std::string type = option->get_type_name();
  if (type.starts_with("UINT")) option->transform(CLI::Validator(decimal, ""));
  if (type.starts_with("FLOAT")) option->transform(CLI::Validator(finite, ""));
  return Option(option);
}

void Subcommand::add_flag(const std::string& name, bool& value, const std::string& help) const {
  app_->add_flag(name, value, help);
}

void Subcommand::needs_subcommand() const { app_->require_subcommand(1); }

void Subcommand::has_version(const std::string& text) const {
  app_->set_version_flag("--version", text, "print the program's version");
}

CommandNode Subcommand::tree() const {
  CommandNode node{app_->get_name(), app_->get_description(), {}, {}};
  for (const CLI::Option* option : app_->get_options()) {
    const bool is_inherited = option == app_->get_help_ptr() && app_->get_parent() != nullptr;
    if (!option->get_group().empty() && !is_inherited) node.options.push_back(node_of(*option));
  }
  for (CLI::App* under : app_->get_subcommands([](CLI::App*) { return true; }))
    node.commands.push_back(Subcommand(under, exit_code_).tree());
  return node;
}

void Subcommand::runs(std::function<int()> action) const {
  app_->callback([exit_code = exit_code_, run = std::move(action)] { *exit_code = run(); });
}

int run_command_line(int argc, char** argv, const std::function<void(Subcommand)>& describe) {
  CLI::App app("A Byzantine-fault-tolerant booking authority.", "breakwater");
  int exit_code = 0;
  const Subcommand root(app.fallthrough(), &exit_code);
  describe(root);
  if (argc > 1 && std::string_view(argv[1]) == "--complete") {
    std::cout << completions(root.tree(), {argv + 2, argv + argc});
    return 0;
  }
  for (const std::string_view word : std::span(argv, argc)) {  // CLI11 would read the next option as the value
    if (word.starts_with("--") && word.find('=') == word.size() - 1) {
      throw UserError(fmt::format("{} has no value; give one, or leave the option out", word));
    }
  }
  app.require_subcommand(0, 1);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& help) {
    return app.exit(help);
  } catch (const CLI::ParseError& error) {
    throw UserError(
        misspelt(app, {argv + 1, argv + argc}).value_or(fmt::format("{}; see 'breakwater --help'", error.what())));
  }
  if (app.get_subcommands().empty()) throw UserError("no command given; 'breakwater --help' lists them");
  return exit_code;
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
