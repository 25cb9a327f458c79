// Shell completion: the scripts for bash, zsh and fish, and the answers that those scripts ask the program for.
#include <algorithm>
#include <optional>
#include <utility>

#include "cli/parser/command_tree.hpp"

namespace breakwater::cli {

namespace {

// Bash splits "--dir=h" and "1=host:7400" into several words, so this script splits the line itself.
constexpr const char* kBash = R"sh(_breakwater() {
  local words line=${COMP_LINE:0:COMP_POINT}
  read -ra words <<<"$line"
  [[ $line == *[[:space:]] ]] && words+=("")
  mapfile -t COMPREPLY < <("${words[0]}" --complete "${words[@]:1}" 2>/dev/null | cut -f1)
}
complete -o default -F _breakwater breakwater
)sh";

constexpr const char* kZsh = R"sh(#compdef breakwater
_breakwater() {
  local -a found
  found=(${(f)"$($words[1] --complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  found=("${(@)found/$'\t'/:}")
  if (( $#found )); then _describe breakwater found; else _files; fi
}
if [[ $funcstack[1] == _breakwater ]]; then _breakwater "$@"; else compdef _breakwater breakwater; fi
)sh";

constexpr const char* kFish = R"sh(function __breakwater_complete
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    set -l found ($words[1] --complete $words[2..-1] "$typed" 2>/dev/null)
    if set -q found[1]
        printf '%s\n' $found
    else
        __fish_complete_path "$typed"
    end
end
complete -c breakwater -f -a '(__breakwater_complete)'
)sh";

}  // namespace

std::string completion_script(const std::string& shell) {
  return shell == "bash" ? kBash : shell == "zsh" ? kZsh : kFish;
}

std::string completions(const CommandNode& root, const std::vector<std::string>& words) {
  const CommandNode* at = &root;
  std::vector<OptionNode> options = root.options;
  std::optional<OptionNode> open;  // the option whose value is the next word
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    if (std::exchange(open, std::nullopt)) continue;
    if (at == &root && words[i] == "help") continue;  // after "help", complete the names of commands
    const auto option = std::ranges::find(options, words[i], &OptionNode::name);
    if (words[i].starts_with('-') && option != options.end() && option->takes_value) open = *option;
    const auto command = std::ranges::find(at->commands, words[i], &CommandNode::name);
    if (command == at->commands.end()) continue;
    if (at->runs_alone) options = root.options;
    at = &*command;
    options.insert(options.begin(), at->options.begin(), at->options.end());
  }

  const std::string typed = words.empty() ? "" : words.back();
  std::string lines;
  const auto offer = [&](const std::string& word, const std::string& help) {
    if (word.starts_with(typed)) lines += word + '\t' + help + '\n';
  };
  if (open) {
    for (const std::string& value : open->values) offer(value, "");
    return lines;
  }
  for (const CommandNode& command : at->commands) offer(command.name, command.help);
  for (const OptionNode& option : options) {
    if (!option.name.starts_with('-')) {
      for (const std::string& value : option.values) offer(value, "");
    } else if (typed.starts_with('-')) {
      offer(option.name, option.help);
    }
  }
  return lines;
}

}  // namespace breakwater::cli
