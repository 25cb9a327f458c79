// help, completion, manual: print the help texts, and turn them into shell completion and manual pages.
#include "cli/commands/commands.hpp"
#include "core/text/spelling.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater::cli {

namespace {

// Throws UserError unless `path` names a command.
void expect_command(const CommandNode& root, const std::vector<std::string>& path) {
  const CommandNode* at = &root;
  std::string above;  // the words so far, each after a space
  for (const std::string& word : path) {
    const auto found = std::ranges::find(at->commands, word, &CommandNode::name);
    if (found == at->commands.end()) {
      std::vector<std::string> known(at->commands.size());
      std::ranges::transform(at->commands, known.begin(), &CommandNode::name);
      const auto meant = nearest(word, known);
      throw user_error(
          "'breakwater{}' has no command '{}'; {}", above, word,
          meant ? fmt::format("did you mean '{}'?", *meant) : fmt::format("see 'breakwater help{}'", above));
    }
    at = &*found;
    above += " " + word;
  }
}

// Returns a result whose text is `document`, and whose JSON has `document` in `field`.
CommandResult document_result(const char* field, const std::string& document) {
  CommandResult result{.json = {{field, document}}};
  result.text.all = document;
  return result;
}

CommandResult write_manual(const CommandNode& root, const std::filesystem::path& directory) {
  create_directories_durably(directory);
  Json files = Json::array();
  const auto write = [&](const std::string& title, const CommandNode* command) {
    const std::filesystem::path file = directory / (title + ".1");
    write_whole_file(file, manual_page(root, command));
    files.push_back(file.string());
  };
  write(root.name, nullptr);
  for (const CommandNode& command : root.commands) write(fmt::format("{}-{}", root.name, command.name), &command);
  return {{{"pages", files}}, Lines("wrote {} pages to {}", files.size(), directory.string())};
}

}  // namespace

void add_help_commands(Subcommand app) {
  const auto path = std::make_shared<std::vector<std::string>>();
  Subcommand help = app.add_subcommand("help", "explain a command, as its --help does");
  help.add_option("command", *path, "the command to explain, such as: scenario run (default: list all commands)");
  help.needs(kNoCluster).runs([app, path] {
    if (!path->empty()) app.refuse_if_absent(path->front());
    expect_command(app.tree(), *path);
    return document_result("help", help_text(app.tree(), *path));
  });

  const auto word = std::make_shared<std::string>();
  Subcommand completion = app.add_subcommand("completion", "print the script that completes commands in a shell");
  completion.add_option("shell", *word, "your shell; load the script with: source <(breakwater completion bash)")
      .one_of({"bash", "zsh", "fish"})
      .required();
  completion.needs(kNoCluster).runs([word] { return document_result("script", completion_script(*word)); });
  Subcommand manual = app.add_subcommand("manual", "write the manual pages");
  manual.add_option("directory", *word, "the directory for the pages").not_empty("must name a directory").required();
  manual.needs(kNoCluster).runs([app, word] { return write_manual(app.tree(), *word); });
}

}  // namespace breakwater::cli
