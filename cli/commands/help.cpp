// completion, manual: turn the help texts into shell completion and manual pages.
#include <fmt/format.h>
#include <fstream>
#include <iostream>
#include <memory>

#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater::cli {

namespace {

int write_manual(const GlobalOptions& options, const CommandNode& root, const std::filesystem::path& directory) {
  create_directories_durably(directory);
  Json files = Json::array();
  const auto write = [&](const std::string& title, const CommandNode* command) {
    const std::filesystem::path file = directory / (title + ".1");
    std::ofstream out(file);
    out << manual_page(root, command);
    out.close();
    if (!out) throw UserError(file.string() + " cannot be written; name another directory");
    sync_tree(file);
    files.push_back(file.string());
  };
  write(root.name, nullptr);
  for (const CommandNode& command : root.commands) write(fmt::format("{}-{}", root.name, command.name), &command);
  if (options.json) print_json({{"pages", files}});
  else std::cout << "wrote " << files.size() << " pages to " << directory.string() << "\n";
  return kDone;
}

}  // namespace

void add_help_commands(Subcommand app, const GlobalOptions& options) {
  const auto word = std::make_shared<std::string>();
  Subcommand completion = app.add_subcommand("completion", "print the script that completes commands in a shell");
  completion.add_option("shell", *word, "load it with: source <(breakwater completion bash)")
      .one_of({"bash", "zsh", "fish"})
      .required();
  completion.runs([&options, word] {
    if (options.json) print_json({{"script", completion_script(*word)}});
    else std::cout << completion_script(*word);
    return kDone;
  });
  Subcommand manual = app.add_subcommand("manual", "write the manual pages");
  manual.add_option("directory", *word, "the directory for the pages").not_empty("must name a directory").required();
  manual.runs([&options, app, word] { return write_manual(options, app.tree(), *word); });
}

}  // namespace breakwater::cli
