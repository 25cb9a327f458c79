// The commands and options as plain data. The help, the completion and the manual pages are made from it.
#pragma once

#include <string>
#include <vector>

namespace breakwater::cli {

struct OptionNode {
  std::string name;  // "--dir"; without dashes for a word such as a file's name
  std::string help, default_value;
  bool takes_value = false, is_required = false;
  std::vector<std::string> values;  // empty if it takes any value
  std::string placeholder;          // stands for the value: "N", "FILE", "pbft|raft"
};

struct CommandNode {
  std::string name, help;
  std::string heading;              // --help lists the command under it
  std::vector<OptionNode> options;  // its own; it also takes those of the commands above it
  std::vector<CommandNode> commands;
  bool runs_alone = false;  // it needs none of its commands, and they do not take its options
};

std::string to_upper(std::string text);

// What --help prints for the command at `path`, such as {"group", "change"}. The caller guarantees that it exists.
std::string help_text(const CommandNode& root, const std::vector<std::string>& path);

// `words` are what follows the program's name; the last one is being typed. Returns lines of "WORD<tab>HELP". No line
// means that the shell should offer files.
std::string completions(const CommandNode& root, const std::vector<std::string>& words);
// The script for "bash", "zsh" or "fish". It asks the program, so it never gets out of date.
std::string completion_script(const std::string& shell);

// The page for the program, or for `command` with all commands under it, in man(7).
std::string manual_page(const CommandNode& root, const CommandNode* command = nullptr);

}  // namespace breakwater::cli
