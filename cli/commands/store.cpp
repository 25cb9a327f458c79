// store: works on one replica's store. `store check` shows which parts are sound, and `store copy` is for audits.
#include <fmt/format.h>
#include <unistd.h>
#include <iostream>
#include <memory>

#include "admin/ownership.hpp"
#include "admin/stores/isolated_read.hpp"
#include "admin/stores/store_copy.hpp"
#include "admin/stores/store_files.hpp"
#include "audit/store_report.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "core/text/plural.hpp"
#include "core/text/printable.hpp"
#include "store/lmdb/blank_store.hpp"
#include "store/repair.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater::cli {

namespace {

struct StoreArguments {
  std::uint32_t replica = 0;
  std::string directory;
};

Json tables_json(const ContentCheck& content) {
  Json tables = Json::array();
  for (std::size_t t = 0; t < kTableCount; ++t) {
    const TableCheck& table = content.tables[t];
    Json damaged = Json::array();
    for (const Bytes& key : table.damaged_keys) damaged.push_back(to_hex(key));
    tables.push_back({{"table", name_of(static_cast<Table>(t))},
                      {"records", table.records},
                      {"bytes", table.bytes},
                      {"damaged", table.damaged},
                      {"damaged_keys", std::move(damaged)},
                      {"complete", table.complete}});
  }
  return tables;
}

Json report_json(const audit::StoreReport& report) {
  return {{"checkpoint", or_null(report.checkpoint)},
          {"root", report.root ? Json(to_hex(report.root->view())) : Json(nullptr)},
          {"stable_checkpoint", or_null(report.stable_checkpoint)},
          {"certified", report.checkpoint_is_certified},
          {"first_slot", or_null(report.first_slot)},
          {"last_slot", or_null(report.last_slot)},
          {"certificates_checked", report.signatures.certificates_checked},
          {"certificates_invalid", report.signatures.certificates_invalid},
          {"requests_checked", report.signatures.requests_checked},
          {"requests_forged", report.signatures.requests_forged},
          {"evidence", report.evidence}};
}

void print_check(const FileCheck& check, const std::optional<audit::StoreReport>& report) {
  std::cout << "pages     " << check.pages << ", of them " << check.free_pages << " free\n";
  if (check.content.head) std::cout << "writes    " << plural(check.content.head->transactions, "transaction") << "\n";
  for (std::size_t t = 0; t < kTableCount && !check.fault; ++t) {
    const TableCheck& table = check.content.tables[t];
    std::cout << fmt::format("{:<12}{}, {}{}\n", name_of(static_cast<Table>(t)), plural(table.records, "record"),
                             plural(table.bytes, "byte"), table.sound() ? "" : "  DAMAGED");
  }
  if (!report) return;
  if (report->checkpoint) {
    std::cout << "checkpoint " << report->checkpoint->value
              << (report->checkpoint_is_certified ? ", certified\n" : "\n");
  }
  if (report->first_slot) {
    std::cout << "slots " << report->first_slot->value << " to " << report->last_slot->value << ", "
              << report->signatures.certificates_checked - report->signatures.certificates_invalid
              << " kept with a good certificate\n";
  }
  if (const std::uint64_t forged = report->signatures.requests_forged; forged != 0)
    std::cout << plural(forged, "decided request lacks", "decided requests lack")
              << " a good signature; the store is not the cause: run 'breakwater audit'\n";
  if (report->evidence != 0) std::cout << plural(report->evidence, "piece") << " of evidence\n";
}

// Returns the last slot that the replica's next start drops, if that alone repairs the store (store/repair.hpp).
std::optional<SequenceNumber> fixed_by_a_start(const ClusterDir& cluster, ReplicaId id, const FileCheck& found) {
  if (found.sound() || found.fault) return std::nullopt;
  const auto file = StoreFile::open(cluster, id);
  if (file == nullptr) return std::nullopt;
  const auto checkpoint = checkpoint_of(file->store());
  return checkpoint ? droppable_archive(found.content, *checkpoint) : std::nullopt;
}

int check(const GlobalOptions& options, const StoreArguments& arguments) {
  const ClusterDir cluster = open_cluster(options.cluster());
  const ReplicaId id = stopped_replica(cluster, arguments.replica);
  const FileCheck found = check_offline(cluster, id);
  std::vector<std::string> problems = found.problems();
  std::optional<audit::StoreReport> report;
  if (const auto file = found.sound() ? StoreFile::open(cluster, id) : nullptr) {  // a blank store has no contents
    report = audit::read_store(audit_group(cluster.config, file->store(), options.program), file->store());
    problems = report->problems;
  }
  const std::optional<SequenceNumber> dropped = fixed_by_a_start(cluster, id, found);
  if (options.json) {
    print_json({{"replica", id.value},
                {"sound", problems.empty()},
                {"fixed_by_a_start", dropped.has_value()},
                {"problems", problems},
                {"pages", found.pages},
                {"free_pages", found.free_pages},
                {"transactions", found.content.head ? Json(found.content.head->transactions) : Json(nullptr)},
                {"tables", tables_json(found.content)},
                {"contents", report ? report_json(*report) : Json(nullptr)}});
  } else {
    print_check(found, report);
    for (const std::string& line : problems) std::cout << "DAMAGED: " << printable(line) << "\n";
    if (problems.empty()) std::cout << "sound\n";
    else if (!dropped) std::cout << "damaged: this replica must not vote on it\n";
    else
      std::cout << "damaged only in data that the replica does not need: its next start drops the slots up to "
                << dropped->value << "\n";
  }
  return problems.empty() ? kDone : kRefused;
}

int compact(const GlobalOptions& options, const StoreArguments& arguments) {
  const ClusterDir cluster = open_cluster(options.cluster());
  const ReplicaId id = stopped_replica(cluster, arguments.replica);
  const std::filesystem::path directory = cluster.store_file(id).parent_path();
  if (!has_store_file(directory))
    throw UserError(fmt::format("replica {} has no store in {}; run this on its host", id.value, directory.string()));
  act_as_owner_of(cluster.store_file(id));
  const auto mib = [](std::uint64_t bytes) {
    return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / (1 << 20));
  };
  if (::isatty(STDERR_FILENO) != 0)
    std::cerr << "checking and copying " << mib(std::filesystem::file_size(cluster.store_file(id))) << "\n";
  const auto [before, after] = or_throw(compact_store(directory));
  const std::uint64_t freed = before - std::min(before, after);
  if (options.json)
    print_json({{"replica", id.value}, {"bytes_before", before}, {"bytes_after", after}, {"bytes_freed", freed}});
  else
    std::cout << fmt::format("compacted the store of replica {} from {} to {}, and gave back {}\n", id.value,
                             mib(before), mib(after), mib(freed));
  return kDone;
}

int copy_for_audit(const GlobalOptions& options, const StoreArguments& arguments) {
  continue_in_child_process();
  const ClusterDir cluster = open_cluster(options.cluster());
  const ReplicaId id = known_replica(cluster, arguments.replica);
  copy_stores(cluster, id, arguments.directory);
  if (options.json) print_json({{"replica", id.value}, {"dir", arguments.directory}});
  else
    std::cout << fmt::format("copied the store of replica {} to {}; add those of the other replicas, then run: {}\n",
                             id.value, arguments.directory, command_for(arguments.directory, "audit"));
  return kDone;
}

}  // namespace

void add_store_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("store", "check, compact, copy, export or import one replica's store");
  command.needs_subcommand();
  const auto a = std::make_shared<StoreArguments>();
  Subcommand checking = command.add_subcommand("check", "check a store for damage; exit code 1 if it is damaged");
  checking.add_option("--id", a->replica, "the replica whose store to check").required();
  checking.runs([&options, a] { return check(options, *a); });
  Subcommand compacting =
      command.add_subcommand("compact", "give the free pages of a stopped replica's store back to its disk");
  compacting.add_option("--id", a->replica, "the replica whose store to compact").required();
  compacting.runs([&options, a] { return compact(options, *a); });
  Subcommand copying =
      command.add_subcommand("copy", "copy a store for an audit on another machine; the replica may run");
  copying.add_option("DIRECTORY", a->directory, "it gets cluster.toml and replica-N").required();
  copying.add_option("--id", a->replica, "the replica whose store to copy").required();
  copying.runs([&options, a] { return copy_for_audit(options, *a); });
  add_store_file_commands(command, options);
}

}  // namespace breakwater::cli
