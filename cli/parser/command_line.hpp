// A thin wrapper around CLI11. That library takes seconds to compile, so only command_line.cpp includes it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "build_options.hpp"
#include "cli/output/printer.hpp"
#include "cli/parser/command_tree.hpp"
#include "cli/parser/output_files.hpp"
#include "sdk/config/user_error.hpp"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace breakwater::cli {

// What a command makes of --dir and --timeout. Unless it says so, it has the needs of the command above it.
struct Needs {
  enum class Clusters : std::uint8_t { none, one, several } clusters = Clusters::one;
  bool uses_timeout = false;    // otherwise --timeout limits its whole run
  const char* why_no_dir = "";  // optional, for Clusters::none
};
inline constexpr Needs kNoCluster{Needs::Clusters::none};
inline constexpr Needs kRunningGroup{.uses_timeout = true};  // it waits for the group of one cluster

struct ParserState;

// Option and Subcommand are handles. They are valid until run_command_line() returns.
class Option {
 public:
  Option(CLI::Option* option, ParserState* state) : option_(option), state_(state) {}

  // The option names files that the command reads, or that it would replace. See OutputFiles.
  Option is_input(const std::string& what) const;
  Option is_output() const;

  Option required(bool is_required = true) const;
  Option range(double minimum, double maximum) const;
  Option one_of(const std::vector<std::string>& values) const;
  Option not_empty(const std::string& message) const;
  Option excludes(Option other) const;
  Option needs(Option other) const;
  Option comma_separated() const;
  Option one_value_each_time() const;
  // These three change only what --help shows.
  Option show_default() const;
  Option show_default(const std::string& text) const;
  Option hidden() const;
  // A program without the lab hides the option, and refuses it.
  Option needs_lab() const;

 private:
  CLI::Option* option_;
  ParserState* state_;
};

// A subcommand also takes the options of the commands above it.
class Subcommand {
 public:
  Subcommand(CLI::App* app, ParserState* state) : app_(app), state_(state) {}

  Subcommand add_subcommand(const std::string& name, const std::string& help) const;
  // Adds a command of the lab. In a program without the lab, it is hidden and refused, and `describe` is not compiled.
  void add_of_lab(const std::string& name, const auto& describe) const {
    if constexpr (kHasLab) describe(add_subcommand(name, ""));
    else add_absent(name);
  }
  // Throws UserError if this is the name of such a command, and the program lacks it.
  void refuse_if_absent(const std::string& name) const;
  Subcommand has_help(const std::string& help) const;
  Subcommand needs(Needs needs) const;

  // `value` must live until the command has run. The end of command_line.cpp lists the types that work. A plain
  // std::string that is not required() refuses an empty value, which would look as if the option were left out.
  template <class T>
  Option add_option(const std::string& name, T& value, const std::string& help = "") const;
  // An option that may be given several times, with one value each time.
  template <class T>
  Option add_repeatable(const std::string& name, std::vector<T>& values, const std::string& help) const {
    return add_option(name, values, help).one_value_each_time();
  }
  // An option whose one value the command checks itself. `values` gets that value, as it was typed.
  Option add_unchecked(const std::string& name, std::vector<std::string>& values, const std::string& help,
                       bool is_number) const;
  Option add_flag(const std::string& name, bool& value, const std::string& help) const;
  void needs_subcommand() const;
  // Gives this heading in --help to the commands that were added since the last call.
  void list_under(const std::string& heading) const;
  // Adds --version, which runs `action` in place of any command. The other options may not have their values yet.
  void has_version(std::function<CommandResult()> action) const;
  // Returns whether the command line has this option. It may also be an option of a command above this one.
  bool was_given(const std::string& option) const;
  CommandNode tree() const;
  // Sets what the command does. If the user names one of its subcommands, this command's own options are refused.
  void runs(std::function<CommandResult()> action) const;
  // The same for an action that prints for itself, and returns only the exit code.
  void runs(const std::function<int()>& action) const {
    runs([action] { return CommandResult{.exit_code = action()}; });
  }

 private:
  void add_absent(const std::string& name) const;

  CLI::App* app_;
  ParserState* state_;
};

// Lets `describe` add the commands, then runs the chosen one and returns its result. Throws UserError for a wrong
// command line. If the first word is --complete, it prints what may follow the other words instead. `prepare` runs just
// before the command, and gets its name, such as "store check", its needs, and its outputs.
CommandResult run_command_line(
    int argc, char** argv, const std::function<void(Subcommand)>& describe,
    const std::function<void(const std::string&, const Needs&, const OutputFiles&)>& prepare);

// Says that the program lacks the lab, which `what` needs.
UserError needs_lab(std::string_view what);

}  // namespace breakwater::cli
