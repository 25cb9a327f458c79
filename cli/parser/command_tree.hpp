// The commands and options as plain data. The help, the completion and the manual pages are made from it.
#pragma once

#include <string>
#include <vector>

namespace breakwater::cli {

struct OptionNode {
  std::string name;  // "--dir"; a positional argument, such as a file, has no dashes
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
  bool runs_alone = false;  // it can run without a subcommand; its subcommands then do not take its options
};

std::string to_upper(std::string text);

// What --help prints for the command at `path`, such as {"group", "change"}. The caller guarantees that it exists.
std::string help_text(const CommandNode& root, const std::vector<std::string>& path);

// `words` are what follows the program's name; the last one is being typed. Returns lines of "WORD<tab>HELP". No line
// means that the shell should offer files.
std::string completions(const CommandNode& root, const std::vector<std::string>& words);
// Returns the script for "bash", "zsh" or "fish". It runs `breakwater --complete`, so it never gets out of date.
std::string completion_script(const std::string& shell);

// Returns the manual page of the program, or of `command` and its subcommands, in the format of man(7).
std::string manual_page(const CommandNode& root, const CommandNode* command = nullptr);

}  // namespace breakwater::cli
