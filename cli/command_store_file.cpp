// store export, import, verify: a checkpoint as a portable file.
#include <iostream>
#include <memory>

#include "cli/commands.hpp"
#include "cli/output.hpp"
#include "harbor/backup.hpp"

namespace breakwater::cli {

namespace {

using audit::CheckpointFile;

struct FileArguments {
  std::uint32_t replica = 0;
  std::string file, roster;
};

std::string described(const CheckpointFile& file) {
  std::string text = "checkpoint " + std::to_string(file.sequence.value) + " of cluster " +
                     to_hex(file.cluster.view()).substr(0, 16) + ", " + std::to_string(file.leaves.size()) +
                     " leaves, root " + to_hex(file.root.view()).substr(0, 16);
  if (!file.certificate) return text + "; unsigned: this group's replicas sign nothing, so nothing proves it";
  text += ", certified by";
  for (const Certificate::Entry& entry : file.certificate->entries) text += " " + std::to_string(entry.signer.value);
  return text;
}

Json file_json(const CheckpointFile& file) {
  Json signers = Json::array();
  if (file.certificate) {
    for (const Certificate::Entry& entry : file.certificate->entries) signers.push_back(entry.signer.value);
  }
  return {{"format", audit::kCheckpointFormat},
          {"cluster", to_hex(file.cluster.view())},
          {"engine", file.engine},
          {"sequence", file.sequence.value},
          {"root", to_hex(file.root.view())},
          {"leaves", file.leaves.size()},
          {"certified", file.certificate.has_value()},
          {"signers", std::move(signers)}};
}

void tell(const GlobalOptions& options, const CheckpointFile& file, const std::string& done) {
  if (options.json) print_json(file_json(file));
  else std::cout << done << ": " << described(file) << "\n";
}

int run_export(const GlobalOptions& options, const FileArguments& a) {
  tell(options, export_checkpoint(open_harbor(options.harbor()), a.replica, a.file, std::cerr), a.file);
  return kDone;
}

int run_import(const GlobalOptions& options, const FileArguments& a) {
  const Harbor harbor = open_harbor(options.harbor());
  const CheckpointFile file = import_checkpoint(harbor.dir, a.replica, a.file, std::cerr);
  tell(options, file, (harbor.replica_dir(ReplicaId(a.replica)) / "store").string());
  return kDone;
}

int verify_checkpoint(const GlobalOptions& options, const FileArguments& a) {
  const auto config =
      load_cluster_config(a.roster.empty() ? options.harbor() / "cluster.toml" : std::filesystem::path(a.roster));
  if (!config) throw UserError(config.error().message);
  tell(options, read_verified_checkpoint(a.file, {options.harbor(), *config}), a.file);
  return kDone;
}

}  // namespace

void add_store_file_commands(Subcommand store, const GlobalOptions& options) {
  const auto a = std::make_shared<FileArguments>();
  const auto add = [&](const char* name, const char* what, int (*run)(const GlobalOptions&, const FileArguments&)) {
    Subcommand command = store.add_subcommand(name, what);
    command.add_option("FILE", a->file, "the checkpoint's file").required();
    command.runs([&options, a, run] { return run(options, *a); });
    return command;
  };
  add("export", "write the replica's certified checkpoint to a portable file", run_export)
      .add_option("--replica", a->replica, "the replica to export from")
      .required();
  add("import", "load an exported checkpoint into a replica's empty store", run_import)
      .add_option("--replica", a->replica, "the replica to import into")
      .required();
  add("verify", "check an exported checkpoint against the group's public keys", verify_checkpoint)
      .add_option("--roster", a->roster, "the group's cluster.toml (default: the harbor's)");
}

}  // namespace breakwater::cli
