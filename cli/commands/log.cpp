// log: shows the decided slots in one replica's store.
#include "admin/process/process.hpp"
#include "admin/stores/store_files.hpp"
#include "audit/history.hpp"
#include "cli/commands/commands.hpp"
#include "sdk/verify/proofs.hpp"
#include "store/repair.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater::cli {

namespace {

struct LogArguments {
  std::uint32_t replica = 0;
  std::optional<std::uint64_t> from, to;
};

using Answers = std::optional<std::vector<Application::Answer>>;

Json commands_json(const StoredSlot& slot, const Program& program, const Clients& clients) {
  Json commands = Json::array();
  if (slot.batch == nullptr) return commands;
  for (const RequestPtr& request : slot.batch->requests) {
    const auto decoded = decode_commands(request->body).value_or(std::vector<ByteView>());
    for (std::span<const ByteView> rest = decoded; !rest.empty();) {
      const std::optional<CallHeader> call = call_at(rest);
      const std::size_t first = call ? 1 : 0, count = call ? call->commands : 1;
      for (const ByteView command : rest.subspan(first, count)) {
        commands.push_back({{"client", audit::client_name(clients, request->client)},
                            {"request", request_json(request->number)},
                            {"command", command_json(command, program)}});
        if (call) commands.back()["call"] = call_json(*call);
      }
      rest = rest.subspan(first + count);
    }
  }
  return commands;
}

// Returns the result to show for each command of a request that the replica did not execute.
Json missing_result(SessionVerdict verdict) {
  const auto refused = [](std::string_view reason) {
    return Json{{"outcome", "refused"}, {"reason", reason}, {"result", nullptr}};
  };
  if (verdict == SessionVerdict::expired) return refused(name_of(booking::Reason::expired_request));
  if (verdict == SessionVerdict::number_reused) return refused(name_of(booking::Reason::number_reused));
  if (verdict == SessionVerdict::key_refused) return refused("key_refused");
  return {
      {"outcome", "unknown"}, {"reason", nullptr}, {"result", nullptr}};  // a repeat; its answer was too long to keep
}

// Returns one result per command, or null if the slots needed to compute the results are no longer kept.
Json results_json(const Answers& answers, const Program& program, const Clients& clients) {
  if (!answers) return nullptr;
  Json results = Json::array();
  for (const Application::Answer& answer : *answers) {
    const auto commands = decode_commands(answer.request->body).value_or(std::vector<ByteView>());
    const std::vector<CommandOutcome> outcomes = outcomes_of(commands, answer.results);
    const std::size_t count = without_call_headers(commands).size();
    for (std::size_t i = 0; i < count; ++i) {
      results.push_back(i < outcomes.size() ? outcome_json(outcomes[i], program, clients)
                                            : missing_result(answer.verdict));
      if (answer.verdict == SessionVerdict::duplicate) results.back()["repeated"] = true;
    }
  }
  return results;
}

// Returns the JSON of a slot. It lists the signers only if their signatures were checked and form a quorum.
Json slot_json(const audit::HistorySlot& history, const ClusterConfig& config, const Program& program) {
  const bool is_signed = history.period.signatures != nullptr;
  const StoredSlot& slot = history.slot;
  const bool is_proven = is_signed && history.validity != audit::SlotValidity::unproven;
  Json signers = Json::array();
  if (is_proven) {
    for (const Certificate::Entry& entry : slot.commits->entries) signers.push_back(entry.signer.value);
  }
  return {{"sequence", slot.sequence.value},
          {"configuration", history.period.chain_entry->configuration.number},
          {"view", slot.view.value},
          {"digest", to_hex(slot.digest.view())},
          {"commands", commands_json(slot, program, config.clients)},
          {"results", results_json(history.answers, program, config.clients)},
          {"signers", std::move(signers)},
          {"forged", history.validity == audit::SlotValidity::forged},
          {"proven", is_signed ? Json(is_proven) : Json(nullptr)}};
}

std::string outcome_text(const Json& outcome) {
  if (outcome.contains("first_sequence"))
    return fmt::format("repeats the call of slot {}, executes nothing", outcome["first_sequence"].dump());
  if (outcome.contains("repeated")) return "repeats an earlier request, executes nothing";
  std::string text = outcome["outcome"] == "not_run" ? "did not run: " : "";
  text += (outcome["reason"].is_null() ? outcome["outcome"] : outcome["reason"]).get<std::string>();
  const Json& result = outcome["result"];
  if (result.contains("suite")) text += " " + as_word(result["suite"]);
  for (const char* granted : {"token", "epoch", "text"}) {
    if (result.contains(granted)) text += fmt::format(" {} {}", granted, json_line(result[granted]));
  }
  return text;
}

void add_slot(Lines& text, const Json& slot) {
  std::string remarks = slot["signers"].empty() ? "" : "  signed by replicas";
  for (const Json& id : slot["signers"]) remarks += " " + id.dump();
  if (slot["proven"] == false) remarks += "  NOT PROVEN: no quorum signed it";
  if (slot["forged"] == true) remarks += "  FORGED: it holds a request that its client did not sign";
  if (slot["commands"].empty()) remarks += "  executes nothing";
  text.add("slot {}  view {}  {}{}", slot["sequence"].dump(), slot["view"].dump(),
           slot["digest"].get<std::string>().substr(0, 12), remarks);

  for (std::size_t i = 0; i < slot["commands"].size(); ++i) {
    const Json& entry = slot["commands"][i];
    std::string command = entry["command"]["kind"].get<std::string>();
    for (const auto& [key, word] : field_words(entry["command"])) command += fmt::format(" {}={}", key, word);
    const std::string outcome =
        slot["results"].is_array() ? outcome_text(slot["results"][i]) : "this store cannot tell the outcome";
    const std::string call = call_text(entry.value("call", Json()));
    text.add("  {} #{}  {}  -> {}{}", entry["client"].get<std::string>(), as_word(entry["request"]), command, outcome,
             call.empty() ? "" : "  (" + call + ")");
  }
}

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
  const FileCheck check = check_offline(cluster, id);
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
  printer.begin_list({{"replica", a.replica}, {"engine", engine}, {"slots", Json::array()}});

  audit::Signatures signatures;
  std::optional<SequenceNumber> first_stored, last_read;
  bool has_printed = false, has_superseded_slots = false;
  std::uint64_t unproven = 0;
  audit::walk_history(file.store(), group, signatures, findings, [&](const audit::HistorySlot& history) {
    const SequenceNumber n = history.slot.sequence;
    has_superseded_slots |= history.is_superseded;
    if (history.is_superseded) return true;
    if (!first_stored) first_stored = n;
    const bool follows_gap = last_read && n != last_read->next();
    if (follows_gap || (a.to && n.value > *a.to)) return false;
    last_read = n;
    if (a.from && n.value < *a.from) return true;

    unproven += history.validity == audit::SlotValidity::unproven;
    CommandResult slot{.json = slot_json(history, cluster.config, options.program)};
    if (group.has_changed() && (!has_printed || n == history.period.base().next())) {
      const ChainEntry& entry = *history.period.chain_entry;
      slot.text.add("configuration {} ({}), from slot {}", entry.configuration.number, entry.configuration.engine,
                    entry.base.value + 1);
    }
    add_slot(slot.text, slot.json);
    printer.print_in_list(slot, !std::exchange(has_printed, true));
    return true;
  });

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
