// Lays out the text of --help for one command: its usage line, its subcommands and its options.
#include <fmt/format.h>
#include <algorithm>
#include <sstream>
#include <utility>

#include "cli/parser/command_tree.hpp"

namespace breakwater::cli {

namespace {

constexpr std::size_t kHelpColumns = 100, kOptionIndent = 26, kCommandIndent = 16;

// Formats a command or an option (`term`) with its explanation (`text`). The explanation begins at column `indent`,
// or on the next line if the term is too long, and is wrapped.
std::string help_entry(const std::string& term, const std::string& text, std::size_t indent) {
  std::string out, line = "  " + term;
  const auto end_line = [&] { out += std::exchange(line, "") + "\n"; };
  if (line.size() + 2 > indent && !text.empty()) end_line();
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (line.size() >= indent && line.size() + 1 + word.size() > kHelpColumns) end_line();
    line.resize(std::max(line.size() + 1, indent), ' ');
    line += word;
  }
  end_line();
  return out;
}

std::string help_term(const OptionNode& option) {
  if (!option.name.starts_with('-')) return option.placeholder;
  return option.takes_value ? fmt::format("{} {}", option.name, option.placeholder) : option.name;
}

}  // namespace

std::string help_text(const CommandNode& root, const std::vector<std::string>& path) {
  const CommandNode* command = &root;
  std::string usage = root.name;
  std::vector<OptionNode> options = path.empty() ? root.options : std::vector<OptionNode>();
  for (const std::string& name : path) {
    if (command->runs_alone) options.clear();
    command = &*std::ranges::find(command->commands, name, &CommandNode::name);
    usage += " " + name;
    options.insert(options.begin(), command->options.begin(), command->options.end());
  }

  if (!command->commands.empty()) usage += command->runs_alone ? " [COMMAND]" : " COMMAND";
  for (const OptionNode& option : options) {
    if (option.is_required) usage += " " + help_term(option);
    else if (!option.name.starts_with('-')) usage += fmt::format(" [{}]", help_term(option));
  }
  std::string out = fmt::format("{}\n\nUsage: {} [OPTIONS]\n", command->help, usage);

  std::string heading;
  for (const CommandNode& under : command->commands) {
    if (std::exchange(heading, under.heading) != under.heading) out += fmt::format("\n{}:\n", heading);
    out += help_entry(under.name, under.help, kCommandIndent);
  }

  if (!options.empty()) out += "\nOptions:\n";
  for (const OptionNode& option : options) {
    const std::string usual = option.default_value.empty() ? "" : fmt::format(" (default: {})", option.default_value);
    out += help_entry(help_term(option), option.help + usual, kOptionIndent);
  }
  return out + (path.empty() ? "\nEach command has its own --help.\n"
                             : "\n'breakwater --help' explains --dir, --json and --timeout.\n");
}

}  // namespace breakwater::cli
