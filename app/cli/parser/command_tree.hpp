// The commands and options as plain data. The shells' completion and the manual pages are made from it.
#pragma once

#include <string>
#include <vector>

namespace breakwater::cli {

struct OptionNode {
  std::string name;  // "--dir"; without dashes for a word such as a file's name
  std::string help, default_value;
  bool takes_value = false, is_required = false;
  std::vector<std::string> values;  // empty if it takes any value
};

struct CommandNode {
  std::string name, help;
  std::vector<OptionNode> options;  // its own; it also takes those of the commands above it
  std::vector<CommandNode> commands;
};

// `words` are what follows the program's name; the last one is being typed. Returns lines of "WORD<tab>HELP". No line
// means that the shell should offer files.
std::string completions(const CommandNode& root, const std::vector<std::string>& words);
// The script for "bash", "zsh" or "fish". It asks the program, so it never gets out of date.
std::string completion_script(const std::string& shell);

// The page for the program, or for `command` with all commands under it, in man(7).
std::string manual_page(const CommandNode& root, const CommandNode* command = nullptr);

}  // namespace breakwater::cli
