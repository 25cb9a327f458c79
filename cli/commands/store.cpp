// store check, compact, copy: check one replica's store for damage, shrink its file, or copy it for an audit.
#include "admin/files.hpp"
#include "admin/stores/local_stores.hpp"
#include "admin/stores/store_files.hpp"
#include "audit/store_report.hpp"
#include "cli/commands/commands.hpp"
#include "core/text/printable.hpp"
#include "replica/repair/store_guard.hpp"
#include "store/lmdb/blank_store.hpp"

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

Lines file_check_text(const FileCheck& check) {
  Lines text("pages     {}, of them {} free", check.pages, check.free_pages);
  if (check.content.head) text.add("writes    {}", plural(check.content.head->transactions, "transaction"));
  for (std::size_t t = 0; t < kTableCount && !check.fault; ++t) {
    const TableCheck& table = check.content.tables[t];
    text.add("{:<12}{}, {}{}", name_of(static_cast<Table>(t)), plural(table.records, "record"),
             plural(table.bytes, "byte"), table.sound() ? "" : "  DAMAGED");
  }
  return text;
}

void add_contents(Lines& text, const audit::StoreReport& report) {
  if (report.checkpoint)
    text.add("checkpoint {}{}", report.checkpoint->value, report.checkpoint_is_certified ? ", certified" : "");
  if (report.first_slot) {
    text.add("slots {} to {}, {} of them with a good certificate", report.first_slot->value, report.last_slot->value,
             report.signatures.certificates_checked - report.signatures.certificates_invalid);
  }
  if (const std::uint64_t forged = report.signatures.requests_forged; forged != 0) {
    text.add("{} a good signature; the store is not the cause: run 'breakwater audit'",
             plural(forged, "decided request lacks", "decided requests lack"));
  }
  if (report.evidence != 0) text.add("{} of evidence", plural(report.evidence, "piece"));
}

CommandResult check(const GlobalOptions& options, const StoreArguments& arguments) {
  const ClusterDir cluster = open_cluster(options.cluster());
  const ReplicaId id = stopped_replica(cluster, arguments.replica);
  const Inspection inspection = check_offline(cluster, id);
  const FileCheck& found = inspection.check;
  std::vector<std::string> problems = found.problems();
  std::optional<audit::StoreReport> report;
  if (const auto file = found.sound() ? StoreFile::open(cluster, id) : nullptr) {  // an unused store has no contents
    report = audit::read_store(audit_group(cluster.config, file->store(), options.program), file->store());
    problems = report->problems;
  }
  const bool is_fixed = std::holds_alternative<Repairable>(inspection.verdict);

  const Json json = {{"replica", id.value},
                     {"sound", problems.empty()},
                     {"fixed_by_a_start", is_fixed},
                     {"problems", problems},
                     {"pages", found.pages},
                     {"free_pages", found.free_pages},
                     {"transactions", found.content.head ? Json(found.content.head->transactions) : Json(nullptr)},
                     {"tables", tables_json(found.content)},
                     {"contents", report ? report_json(*report) : Json(nullptr)}};
  Lines text = file_check_text(found);
  if (report) add_contents(text, *report);
  for (const std::string& line : problems) text.add("DAMAGED: {}", printable(line));
  if (problems.empty()) text.add("sound");
  else if (is_fixed) text.add("damaged, but its promises are whole: start the replica, and it repairs the rest");
  else text.add("damaged: this replica must not vote with this store; 'breakwater doctor' says how to bring it back");
  return {json, text, problems.empty() ? kDone : kRefused};
}

CommandResult compact(const GlobalOptions& options, const StoreArguments& arguments) {
  const ClusterDir cluster = open_cluster(options.cluster());
  const ReplicaId id = stopped_replica(cluster, arguments.replica);
  const std::filesystem::path directory = cluster.store_file(id).parent_path();
  if (!has_store_file(directory))
    throw user_error("replica {} has no store in {}; run this on its host", id.value, directory.string());
  act_as_owner_of(cluster.store_file(id));

  const auto mib = [](std::uint64_t bytes) {
    return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / (1 << 20));
  };
  const auto [before, after] = or_throw(compact_store(directory));
  const std::uint64_t freed = before - std::min(before, after);
  return {{{"replica", id.value}, {"bytes_before", before}, {"bytes_after", after}, {"bytes_freed", freed}},
          Lines("compacted the store of replica {} from {} to {}, and gave back {}", id.value, mib(before), mib(after),
                mib(freed))};
}

CommandResult copy_for_audit(const GlobalOptions& options, const StoreArguments& arguments) {
  continue_in_child_process();
  const ClusterDir cluster = open_cluster(options.cluster());
  const ReplicaId id = known_replica(cluster, arguments.replica);
  copy_stores(cluster, id, arguments.directory);
  return {{{"replica", id.value}, {"dir", arguments.directory}},
          Lines("copied the store of replica {} to {}; add those of the other replicas, then run: {}", id.value,
                arguments.directory, command_for(arguments.directory, "audit"))};
}

}  // namespace

void add_store_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("store", "check, compact, copy, export or import one replica's store");
  command.needs_subcommand();
  const auto a = std::make_shared<StoreArguments>();

  const auto add = [&](const char* name, const char* help,
                       CommandResult (*run)(const GlobalOptions&, const StoreArguments&)) {
    const Subcommand step = command.add_subcommand(name, help);
    step.add_option("--id", a->replica, fmt::format("the replica whose store to {}", name)).required();
    step.runs([&options, a, run] { return run(options, *a); });
    return step;
  };
  add("check", "check a store for damage; exit code 1 if it is damaged", check);
  add("compact", "shrink the file of a stopped replica's store, to free disk space", compact);
  add("copy", "copy a store for an audit on another machine; the replica may keep running", copy_for_audit)
      .add_option("DIRECTORY", a->directory, "where to put the copy, as cluster.toml and replica-N/")
      .required();
  add_store_file_commands(command, options);
}

}  // namespace breakwater::cli
