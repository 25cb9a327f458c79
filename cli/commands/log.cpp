// log: shows the decided slots in one replica's store.
#include "admin/process/process.hpp"
#include "admin/progress.hpp"
#include "admin/stores/store_files.hpp"
#include "audit/history.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/log_output.hpp"
#include "replica/repair/store_guard.hpp"
#include "store/repair.hpp"

namespace breakwater::cli {

namespace {

struct LogArguments {
  std::uint32_t replica = 0;
  std::optional<std::uint64_t> from, to;
};

std::string damaged(const ClusterDir& cluster, ReplicaId id, const std::vector<std::string>& problems) {
  return fmt::format("{} is damaged: {}; 'breakwater store check' lists the damage",
                     cluster.store_file(id).parent_path().string(), problems.front());
}

// Returns the damage that does not keep us from reading the store. Throws UserError for damage that does.
std::vector<std::string> check_readable(const ClusterDir& cluster, ReplicaId id) {
  if (is_running(cluster, id)) {
    or_throw(try_reading(cluster.replica_dir(id) / "store"));
    return {};
  }
  const FileCheck check = check_offline(cluster, id).check;
  if (check.fault) throw UserError(damaged(cluster, id, check.problems()));
  return check.problems();
}

// Whether --from or --to asks for slots from before the store's log. A restored group has none before its first one,
// so a range may begin there.
bool lacks_earlier_slots(const LogArguments& a, SequenceNumber first_of_group, SequenceNumber first_kept) {
  if (a.to && *a.to < first_kept.value) return true;
  return a.from && std::max(*a.from, first_of_group.value) < first_kept.value;
}

// Prints the slots from --from to --to. If there are none, it says why. Returns the exit code.
int print_slots(const GlobalOptions& options, const LogArguments& a, const ClusterDir& cluster, StoreFile& file,
                audit::Findings& findings) {
  audit::AuditedGroup group = audit_group(cluster.config, file.store(), options.program);
  if (!cluster.config.bench.warning().empty()) group.ignore_signatures();  // a benchmark's group may not sign
  const Printer printer = options.printer();
  const std::string& engine = group.latest().chain_entry->configuration.engine;
  const Json head{{"replica", a.replica}, {"engine", engine}, {"slots", Json::array()}};

  SlotPrinter slots(printer, head, cluster.config, options.program);
  audit::Signatures signatures;
  std::optional<SequenceNumber> first_stored, last_read;
  bool has_printed = false, has_superseded_slots = false;
  std::uint64_t unproven = 0, slots_read = 0;
  std::optional<ProgressLine> progress(std::in_place, "slots read", std::nullopt);
  audit::walk_history(file.store(), group, signatures, findings, [&](const audit::HistorySlot& history) {
    progress->show(++slots_read);
    const SequenceNumber n = history.slot.sequence;
    has_superseded_slots |= history.is_superseded;
    if (history.is_superseded) return true;
    if (!first_stored) first_stored = n;
    const bool follows_gap = last_read && n != last_read->next();
    if (follows_gap || (a.to && n.value > *a.to)) return false;
    last_read = n;
    if (a.from && n.value < *a.from) return true;

    unproven += history.validity == audit::SlotValidity::unproven;
    const bool is_first = !std::exchange(has_printed, true);
    const bool names_configuration = group.has_changed() && (is_first || n == history.period.base().next());
    slots.add({history.slot, &history.period, history.validity, history.answers, is_first, names_configuration});
    return true;
  });
  progress.reset();
  slots.flush();

  if (!has_printed && last_read) printer.note(Lines("nothing yet: the log ends with slot {}", last_read->value));
  if (!first_stored && has_superseded_slots) {
    printer.note(
        Lines("no slots here: this replica has copied a state from its peers, and has executed nothing since"));
  }

  std::vector<Gap> gaps;
  if (unproven > 0) {
    gaps.push_back({"unproven", fmt::format("no quorum has signed {} of this log; see {}", plural(unproven, "slot"),
                                            command_for(cluster.dir, "audit"))});
  }
  const SequenceNumber first_kept =
      first_stored.value_or(checkpoint_of(file.store()).value_or(SequenceNumber()).next());
  if (lacks_earlier_slots(a, cluster.config.first_state.slot.next(), first_kept)) {
    gaps.push_back({"slots_gone", fmt::format("not here any more: this store's log begins with slot {}; read the "
                                              "earlier slots from another replica",
                                              first_kept.value)});
  }
  const std::uint64_t last = last_read ? last_read->value : first_kept.value - 1;
  if (a.to && *a.to > last)
    gaps.push_back({"slots_missing", fmt::format("this store's log ends with slot {}, before --to {}", last, *a.to)});
  return printer.end_list(std::move(gaps));
}

int print_log(const GlobalOptions& options, const LogArguments& a) {
  continue_in_child_process();
  const ClusterDir cluster = open_cluster(options.cluster());
  const ReplicaId id = known_replica(cluster, a.replica);
  if (a.to && *a.to < a.from.value_or(1)) throw user_error("--to {} is before --from {}", *a.to, a.from.value_or(1));
  const std::vector<std::string> problems = check_readable(cluster, id);
  const auto file = StoreFile::open(cluster, id);
  if (file == nullptr) {
    throw user_error("replica {} has no store in {}; start it first, or run this on its host", id.value,
                     cluster.replica_dir(id).string());
  }

  audit::Findings findings;
  const int exit_code = print_slots(options, a, cluster, *file, findings);
  if (const auto lines = findings.lines(); !lines.empty())
    throw UserError(lines.front() + "; the log above may be incomplete");
  if (!problems.empty()) throw UserError(damaged(cluster, id, problems));
  return exit_code;
}

}  // namespace

void add_log_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("log", "show the decided slots in one replica's store");
  const auto a = std::make_shared<LogArguments>();
  command.add_option("--id", a->replica, "the replica whose store to read").required();
  command.add_option("--from", a->from, "the first slot to show (default: the first that the store has)");
  command.add_option("--to", a->to, "the last slot to show");
  command.runs([&options, a] { return print_log(options, *a); });
}

}  // namespace breakwater::cli
