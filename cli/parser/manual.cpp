// Turns the help texts into manual pages, in the roff format that `man` reads.
#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "breakwater/version.hpp"
#include "cli/parser/command_tree.hpp"

namespace breakwater::cli {

namespace {

// Escapes the characters that have a meaning in roff.
std::string roff(const std::string& text) {
  std::string out = text.starts_with('.') ? "\\&" : "";
  for (const char c : text) {
    out += c == '\\' ? "\\e" : c == '-' ? "\\-" : c == '\'' ? "\\(aq" : std::string(1, c);
  }
  return out;
}

std::string usage_of(const OptionNode& option) {
  std::string value = fmt::format("\\fI{}\\fR", roff(option.placeholder));
  if (!option.name.starts_with('-')) return value;
  return fmt::format("\\fB{}\\fR{}", roff(option.name), option.takes_value ? " " + value : "");
}

std::string options_in_roff(const CommandNode& command) {
  std::string out;
  for (const OptionNode& option : command.options) {
    out += fmt::format(".TP\n{}\n{}{}\n", usage_of(option), roff(option.help),
                       option.default_value.empty() ? "" : fmt::format(" (default: {})", roff(option.default_value)));
  }
  return out;
}

std::string synopsis(const std::string& path, const CommandNode& command) {
  std::string out = fmt::format("\\fB{}\\fR [\\fIOPTIONS\\fR]", roff(path));
  for (const OptionNode& option : command.options) {
    if (option.is_required) out += " " + usage_of(option);
    else if (!option.name.starts_with('-')) out += fmt::format(" [{}]", usage_of(option));
  }
  if (!command.commands.empty()) out += command.runs_alone ? " [\\fICOMMAND\\fR]" : " \\fICOMMAND\\fR";
  return out + "\n";
}

std::string commands_in_roff(const std::string& path, const CommandNode& command) {
  std::string out;
  for (const CommandNode& under : command.commands) {
    const std::string name = fmt::format("{} {}", path, under.name);
    out += fmt::format(".SS {}\n{}.PP\n{}\n{}{}", roff(under.name), synopsis(name, under), roff(under.help),
                       options_in_roff(under), commands_in_roff(name, under));
  }
  return out;
}

}  // namespace

std::string to_upper(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  return text;
}

std::string manual_page(const CommandNode& root, const CommandNode* command) {
  const CommandNode& subject = command == nullptr ? root : *command;
  const std::string title = root.name + (command == nullptr ? "" : "-" + command->name);
  const std::string path = root.name + (command == nullptr ? "" : " " + command->name);
  std::string out = fmt::format(".TH {} 1 \"\" \"breakwater {}\"\n.ad l\n.nh\n.SH NAME\n{} \\- {}\n.SH SYNOPSIS\n{}",
                                to_upper(title), version(), roff(title), roff(subject.help), synopsis(path, subject));
  if (!subject.options.empty()) out += ".SH OPTIONS\n" + options_in_roff(subject);
  if (command != nullptr) {
    if (!command->commands.empty()) out += ".SH COMMANDS\n" + commands_in_roff(path, *command);
    return out + ".SH SEE ALSO\n.BR breakwater (1)\nhas the exit codes, and the options that every command takes.\n";
  }

  out += ".SH COMMANDS\n";
  std::string heading;
  for (const CommandNode& under : root.commands) {
    if (std::exchange(heading, under.heading) != under.heading) out += fmt::format(".SS {}\n", roff(heading));
    out += fmt::format(".TP\n.BR {} (1)\n{}\n", roff(fmt::format("{}-{}", root.name, under.name)), roff(under.help));
  }
  return out +
         ".SH EXIT STATUS\n"
         ".TP\n0\ndone: the result is complete and confirmed, or an option has accepted what it lacks\n"
         ".TP\n1\nthe answer is \"no\": a command was refused, or a check found a fault\n"
         ".TP\n2\nthe command, a file or the machine is wrong; one line on stderr says how to fix it\n"
         ".TP\n3\nthe result is incomplete or unconfirmed, for example because no quorum answered in time\n"
         ".SH SEE ALSO\n/usr/share/doc/breakwater/docs/operate/deploy.md\n";
}

}  // namespace breakwater::cli
