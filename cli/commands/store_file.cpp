// store export, import, verify: write, load and check an export: a file with a store's checkpoint and later slots.
#include <iostream>

#include "admin/backup/backup.hpp"
#include "admin/backup/export_store.hpp"
#include "admin/stores/store_files.hpp"
#include "cli/commands/commands.hpp"
#include "core/text/printable.hpp"
#include "node/os/clocks.hpp"
#include "node/restore_marks.hpp"

namespace breakwater::cli {

namespace {

using audit::ExportFile;

struct FileArguments {
  std::uint32_t replica = 0;
  std::string file, roster;
  ExportSource source;
  bool allows_stale = false, allows_incomplete = false;
};

constexpr const char* kAllowIncomplete = "--allow-incomplete";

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
  if (file.sequence.value == 0) {
    const std::string slots = file.decided.size() == 1 ? "slot" : plural(file.decided.size(), "slot");
    return fmt::format("the first {} of cluster {}", file.decided.empty() ? "state" : slots,
                       to_hex(file.cluster.view().first(8)));
  }

  const std::string text = fmt::format(
      "checkpoint {} of cluster {}, {}, root {}", file.sequence.value, to_hex(file.cluster.view()).substr(0, 16),
      plural(file.leaves.size(), "leaf", "leaves"), to_hex(file.root.view()).substr(0, 16));
  std::string signers = signers_of(file).size() == 1 ? "replica" : "replicas";
  for (const std::uint32_t id : signers_of(file)) signers += fmt::format(" {}", id);
  if (const Reconfiguration* const reconfiguration = file.reconfiguration()) {  // members sign that under every engine
    return fmt::format("{}, the first state of configuration {}; {} signed that change", text,
                       reconfiguration->next.number, signers);
  }
  if (file.certificate) return text + ", certified by " + signers;
  if (audit::lacks_certificate(file, chain)) return text + "; it has no certificate";
  if (file.slot.empty()) return text + ", the state from which the group was restored";
  return text + "; unsigned: its configuration's replicas sign nothing, so nothing proves it";
}

constexpr std::uint64_t kSecondsPerDay = 86'400;

std::uint64_t seconds_ago(AgreedTime time) {
  return (std::max(kSystemClocks.wall_time(), time).value - time.value) / 1'000'000;
}

std::string time_and_age(AgreedTime time) {
  if (time > kSystemClocks.wall_time().plus(1'000'000))
    return utc_text(time.value) + ", which is ahead of this machine's clock";
  const std::uint64_t seconds = seconds_ago(time);
  std::string age = plural(seconds, "second");
  if (seconds >= 120) age = plural(seconds / 60, "minute");
  if (seconds >= 7200) age = plural(seconds / 3600, "hour");
  if (seconds >= 2 * kSecondsPerDay) age = plural(seconds / kSecondsPerDay, "day");
  return fmt::format("{}, {} ago", utc_text(time.value), age);
}

// Returns what the export lacks, or may lack. Each sentence needs the file's name in front. `written` is null unless
// this command has written the export.
std::vector<Gap> gaps_of(const ExportFile& file, const Chain& chain, const WrittenExport* written,
                         const FileArguments& a) {
  std::vector<Gap> gaps;
  const auto incomplete = [&](const char* kind, const char* what, const char* fix) {
    gaps.push_back({kind, what, fix, kAllowIncomplete, a.allows_incomplete});
  };
  const auto stale = [&](std::string what, std::string fix = "export another store too") {
    gaps.push_back({"stale", std::move(what), std::move(fix), kAllowStale, a.allows_stale});
  };

  const audit::Origin& origin = file.origin;
  if (origin.is_incomplete) {
    incomplete("damaged", "is incomplete: its store is damaged, and it holds only what still verifies",
               "export all other stores too");
  }
  if (audit::lacks_certificate(file, chain))
    incomplete("uncertified", "has a checkpoint that no quorum has signed", "export the members' stores too");
  if (origin.made_at != AgreedTime() && !origin.last_root)
    incomplete("not_executed", "has slots that its host could not execute", "'group restore plan' may need --until");

  if (origin.group_slot > std::max(file.last_held(), file.last_decided().plus(file.undecided.size()))) {
    stale(fmt::format("is stale: its store was behind, at slot {} of at least {}", file.last_held().value,
                      origin.group_slot.value));
  } else if (origin.was_cut_off) {
    stale("may be stale: the owner of its store was stopped, silent or cut off from a quorum");
  } else if (origin.is_old_copy) {
    stale("may be stale: its store is an old copy");
  }
  if (written == nullptr) return gaps;
  for (const std::filesystem::path& other : written->unreadable)
    stale("may be stale: an unreadable copy may have later slots", "also export with --from " + shell_word(other));
  return gaps;
}

Json file_json(const ExportFile& file, const Chain& chain) {
  const AgreedTime time = audit::time_of_last_slot(file, chain);
  return {{"format", file.format},
          {"cluster", to_hex(file.cluster.view())},
          {"engine", file.engine},
          {"configuration", file.reconfigurations.empty() ? 1 : file.reconfigurations.back().next.number},
          {"sequence", file.sequence.value},
          {"last_slot", file.last_decided().value},
          {"last_slot_time_us", time.value == 0 ? Json() : Json(time.value)},
          {"exported_at_us", file.origin.made_at == AgreedTime() ? Json() : Json(file.origin.made_at.value)},
          {"incomplete", file.origin.is_incomplete},
          {"undecided_slots", file.undecided.size()},
          {"root", to_hex(file.root.view())},
          {"leaves", file.leaves.size()},
          {"certified", is_certified(file, chain)},
          {"signers", signers_of(file)}};
}

// `name` is the file or the store that holds the export.
CommandResult export_result(const FileArguments& a, const Chain& chain, const ExportFile& file, const std::string& name,
                            const WrittenExport* written = nullptr) {
  Json json = file_json(file, chain);
  Lines text("{}: {}", name, described(file, chain));
  if (!file.decided.empty() && file.sequence.value > 0)
    text.add("  and {}, up to slot {}", plural(file.decided.size(), "later slot"), file.last_decided().value);
  if (!file.undecided.empty()) text.add("  and the replica's votes on {}", plural(file.undecided.size(), "more slot"));
  if (!file.after_gap.empty()) text.add("  and {} after a gap", plural(file.after_gap.size(), "slot"));
  if (const EngineDescriptor* const engine = engine_of_unsigned_slot(file, chain))
    text.add("  {} signs no slot, so nothing proves those slots", engine->title);
  if (const AgreedTime time = audit::time_of_last_slot(file, chain); time.value > 0)
    text.add("  its last slot is from {}", time_and_age(time));

  if (written != nullptr) {
    json["store"] = printable(written->store.string());
    text.add("  it was read from {}", printable(written->store.string()));
  }

  std::vector<Gap> gaps = gaps_of(file, chain, written, a);
  json["warnings"] = Json::array();
  for (Gap& gap : gaps) {
    json["warnings"].push_back(fmt::format("{}; {}", gap.what, gap.fix));
    gap.what = fmt::format("{} {}{}", name, written != nullptr ? "is written, but it " : "", gap.what);
  }
  // Age alone is no gap: the export has all that the group had decided when it was made.
  if (const AgreedTime made_at = file.origin.made_at; made_at.value > 0 && seconds_ago(made_at) >= 2 * kSecondsPerDay) {
    const std::string old = fmt::format("may be stale: it was made at {}; make a new export", time_and_age(made_at));
    json["warnings"].push_back(old);
    warn("warning: {} {}", name, old);
  }
  return {.json = json, .text = text, .gaps = gaps};
}

CommandResult run_export(const GlobalOptions& options, const FileArguments& a) {
  continue_in_child_process();
  const ClusterDir cluster = open_cluster(options.cluster());
  const WrittenExport written = export_store(cluster, a.source, a.file, options.program, options.timeout_or(10));
  CommandResult result =
      export_result(a, audit::chain_with(written.file, cluster.config.chain()), written.file, a.file, &written);
  for (const RestoreMark& mark : restore_marks(cluster)) {
    result.gaps.push_back(
        {"stale", fmt::format("{} is written, but its group was restored as the group {}", a.file, mark.successor),
         "export that group, with its --dir", kAllowStale, a.allows_stale});
  }
  return result;
}

CommandResult run_import(const GlobalOptions& options, const FileArguments& a) {
  const ClusterDir cluster = open_cluster(options.cluster());
  ExportFile file = import_checkpoint(cluster.dir, a.replica, a.file, std::cerr);
  file.decided = file.undecided = {};  // only the checkpoint is imported; the learner fetches later slots
  file.after_gap.clear();
  file.origin = {};
  return export_result(a, audit::chain_with(file, cluster.config.chain()), file,
                       (cluster.replica_dir(ReplicaId(a.replica)) / "store").string());
}

CommandResult run_verify(const GlobalOptions& options, const FileArguments& a) {
  const auto config = or_throw(load_cluster_config(options.roster(a.roster)));
  const ClusterDir cluster{options.cluster(), config};
  const auto [chain, files] = read_exports({a.file}, cluster, audit::Uncertified::refuse);
  return export_result(a, chain, files.at(a.file), a.file);
}

}  // namespace

void add_store_file_commands(Subcommand store, const GlobalOptions& options) {
  const auto a = std::make_shared<FileArguments>();
  const auto add = [&](const char* name, const char* what,
                       CommandResult (*run)(const GlobalOptions&, const FileArguments&)) {
    Subcommand command = store.add_subcommand(name, what);
    command.add_option("FILE", a->file, "the export file").required();
    command.runs([&options, a, run] { return run(options, *a); });
    return command;
  };
  const Subcommand exporting =
      add("export", "write a store's checkpoint and all its later slots to a file", run_export).needs(kRunningGroup);
  exporting.add_option("--id", a->source.replica,
                       "the replica to export from (default: the most recent store that a gateway or 'changes' keeps "
                       "in the cluster directory)");
  exporting.add_option(
      "--from", a->source.directory,
      "DIR: the store to read, such as cluster/followers/gateway-1/store.former; --dir must name its group");
  add("import", "load an export's checkpoint into the empty store of a learner", run_import)
      .add_option("--id", a->replica, "the replica to import into")
      .required();
  const Subcommand verifying = add("verify", "check an export against the group's public keys", run_verify);
  verifying.add_option("--roster", a->roster, "the group's cluster.toml (default: the one in the cluster directory)");
  for (const Subcommand& command : {exporting, verifying}) {
    command.add_flag(kAllowStale, a->allows_stale, "succeed even if the store was behind the group, or may have been");
    command.add_flag(kAllowIncomplete, a->allows_incomplete,
                     "succeed even if a restore needs more than this export, for example because its store is damaged");
  }
}

}  // namespace breakwater::cli
