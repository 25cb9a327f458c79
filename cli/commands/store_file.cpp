// store export, import, verify: write, load and check an export, which is a portable file.
#include <fmt/format.h>
#include <iostream>
#include <memory>

#include "app/admin/backup/backup.hpp"
#include "app/admin/stores/isolated_read.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "core/text/plural.hpp"

namespace breakwater::cli {

namespace {

using audit::ExportFile;

struct FileArguments {
  std::uint32_t replica = 0;
  std::string file, roster;
};

std::vector<std::uint32_t> signers_of(const ExportFile& file) {
  std::vector<std::uint32_t> ids;
  if (file.reconfiguration() != nullptr) {
    for (const auto& [id, signature] : file.reconfiguration()->votes) ids.push_back(id);
  } else if (file.certificate) {
    for (const Certificate::Entry& entry : file.certificate->entries) ids.push_back(entry.signer.value);
  }
  return ids;
}

// Returns the engine of the first slot that nobody signed, or null.
const EngineDescriptor* engine_of_unsigned_slot(const ExportFile& file, const Chain& chain) {
  for (SequenceNumber n = file.sequence.next(); n <= file.last_decided().plus(file.undecided.size()); n = n.next()) {
    if (const EngineDescriptor& engine = chain.of_slot(n).configuration.descriptor(); !engine.signs) return &engine;
  }
  return nullptr;
}

bool is_certified(const ExportFile& file, const Chain& chain) {
  return engine_of_unsigned_slot(file, chain) == nullptr && !audit::lacks_certificate(file, chain) &&
         (file.certificate || file.reconfiguration() != nullptr || file.slot.empty());
}

std::string described(const ExportFile& file, const Chain& chain) {
  if (file.sequence.value == 0)
    return fmt::format("the first {} of cluster {}", plural(file.decided.size(), "slot"),
                       to_hex(file.cluster.view().first(8)));
  const std::string text = fmt::format(
      "checkpoint {} of cluster {}, {}, root {}", file.sequence.value, to_hex(file.cluster.view()).substr(0, 16),
      plural(file.leaves.size(), "leaf", "leaves"), to_hex(file.root.view()).substr(0, 16));
  std::string signers = signers_of(file).size() == 1 ? "replica" : "replicas";
  for (const std::uint32_t id : signers_of(file)) signers += fmt::format(" {}", id);
  if (const Reconfiguration* const reconfiguration = file.reconfiguration()) {  // every engine signs that
    return fmt::format("{}, the first state of configuration {}; {} signed that change", text,
                       reconfiguration->next.number, signers);
  }
  if (file.certificate) return text + ", certified by " + signers;
  if (audit::lacks_certificate(file, chain)) return text + "; it has no certificate, so also export the other members";
  if (file.slot.empty()) return text + ", the state from which the group was restored";
  return text + "; unsigned: its configuration's replicas sign nothing, so nothing proves it";
}

Json file_json(const ExportFile& file, const Chain& chain) {
  return {{"format", file.format},
          {"cluster", to_hex(file.cluster.view())},
          {"engine", file.engine},
          {"configuration", file.reconfigurations.empty() ? 1 : file.reconfigurations.back().next.number},
          {"sequence", file.sequence.value},
          {"last_slot", file.last_decided().value},
          {"undecided_slots", file.undecided.size()},
          {"root", to_hex(file.root.view())},
          {"leaves", file.leaves.size()},
          {"certified", is_certified(file, chain)},
          {"signers", signers_of(file)}};
}

void print_export(const GlobalOptions& options, const ClusterDir& cluster, const ExportFile& file,
                  const std::string& done) {
  const Chain chain = audit::chain_with(file, cluster.config.chain());
  if (options.json) return print_json(file_json(file, chain));
  std::cout << done << ": " << described(file, chain) << "\n";
  if (!file.decided.empty() && file.sequence.value > 0)
    std::cout << fmt::format("  and {}, up to slot {}\n", plural(file.decided.size(), "later slot"),
                             file.last_decided().value);
  if (!file.undecided.empty()) std::cout << "  and its votes on " << plural(file.undecided.size(), "more slot") << "\n";
  if (const EngineDescriptor* const engine = engine_of_unsigned_slot(file, chain))
    std::cout << "  " << engine->title << " signs no slot, so nothing proves those\n";
}

int run_export(const GlobalOptions& options, const FileArguments& a) {
  continue_in_child_process();
  const ClusterDir cluster = open_cluster(options.cluster());
  print_export(options, cluster, export_store(cluster, a.replica, a.file, options.timeout_or(10)), a.file);
  return kDone;
}

int run_import(const GlobalOptions& options, const FileArguments& a) {
  const ClusterDir cluster = open_cluster(options.cluster());
  ExportFile file = import_checkpoint(cluster.dir, a.replica, a.file, std::cerr);
  file.decided = file.undecided = {};  // the learner fetches them
  print_export(options, cluster, file, (cluster.replica_dir(ReplicaId(a.replica)) / "store").string());
  return kDone;
}

int run_verify(const GlobalOptions& options, const FileArguments& a) {
  const auto config = or_throw(load_cluster_config(options.roster(a.roster)));
  const ClusterDir cluster{options.cluster(), config};
  const ExportFile file = std::move(read_exports({a.file}, cluster, audit::Uncertified::refuse).files.at(a.file));
  print_export(options, cluster, file, a.file);
  return kDone;
}

}  // namespace

void add_store_file_commands(Subcommand store, const GlobalOptions& options) {
  const auto a = std::make_shared<FileArguments>();
  const auto add = [&](const char* name, const char* what, int (*run)(const GlobalOptions&, const FileArguments&)) {
    Subcommand command = store.add_subcommand(name, what);
    command.add_option("FILE", a->file, "the file of the export").required();
    command.runs([&options, a, run] { return run(options, *a); });
    return command;
  };
  add("export", "write a replica's checkpoint and all its later slots to a file", run_export)
      .add_option("--replica", a->replica, "the replica to export from")
      .required();
  add("import", "load an export's checkpoint into the empty store of a learner", run_import)
      .add_option("--replica", a->replica, "the replica to import into")
      .required();
  add("verify", "check an export against the group's public keys", run_verify)
      .add_option("--roster", a->roster, "the group's cluster.toml (default: the one in the cluster directory)");
}

}  // namespace breakwater::cli
