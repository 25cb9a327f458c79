// log: shows the decided slots in one replica's store.
#include <fmt/format.h>
#include <iostream>
#include <memory>

#include "admin/process/process.hpp"
#include "admin/stores/isolated_read.hpp"
#include "admin/stores/store_files.hpp"
#include "audit/history.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "sdk/verify/proofs.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater::cli {

namespace {

struct LogArguments {
  std::uint32_t replica = 0;
  std::uint64_t from = 1;
  std::optional<std::uint64_t> to;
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

// The result of each command of a request that has no results.
Json missing_result(SessionVerdict verdict) {
  const auto refused = [](std::string_view reason) {
    return Json{{"outcome", "refused"}, {"reason", reason}, {"result", nullptr}};
  };
  if (verdict == SessionVerdict::expired) return refused(name_of(booking::Reason::expired_request));
  if (verdict == SessionVerdict::number_reused) return refused(name_of(booking::Reason::number_reused));
  if (verdict == SessionVerdict::key_refused) return refused("key_refused");
  return {{"outcome", "unknown"}, {"reason", nullptr}, {"result", nullptr}};  // a long answer is not kept for a repeat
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

// Lists the slot's signers only if their signatures were checked and form a quorum.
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

void print_heading(const ChainEntry& chain_entry) {
  std::cout << "configuration " << chain_entry.configuration.number << " (" << chain_entry.configuration.engine
            << "), from slot " << chain_entry.base.value + 1 << "\n";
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

void print_slot(const Json& slot) {
  std::cout << "slot " << slot["sequence"] << "  view " << slot["view"] << "  "
            << slot["digest"].get<std::string>().substr(0, 12);
  if (!slot["signers"].empty()) std::cout << "  signed by replicas";
  for (const Json& id : slot["signers"]) std::cout << " " << id;
  if (slot["proven"] == false) std::cout << "  NOT PROVEN: no quorum signed it";
  if (slot["forged"] == true) std::cout << "  FORGED: it holds a request that its client did not sign";
  std::cout << (slot["commands"].empty() ? "  executes nothing\n" : "\n");
  for (std::size_t i = 0; i < slot["commands"].size(); ++i) {
    const Json& command = slot["commands"][i];
    std::cout << fmt::format("  {} #{}  {}", command["client"].get<std::string>(), as_word(command["request"]),
                             command["command"]["kind"].get<std::string>());
    for (const auto& [key, word] : field_words(command["command"])) std::cout << " " << key << "=" << word;
    std::cout << "  -> "
              << (slot["results"].is_array() ? outcome_text(slot["results"][i]) : "this store cannot tell the outcome");
    if (const std::string call = command.contains("call") ? call_text(command["call"]) : ""; !call.empty())
      std::cout << "  (" << call << ")";
    std::cout << "\n";
  }
}

std::string damaged(const ClusterDir& cluster, ReplicaId id, const std::vector<std::string>& problems) {
  return fmt::format("{} is damaged: {}; 'breakwater store check' lists the damage",
                     cluster.store_file(id).parent_path().string(), problems.front());
}

int print_log(const GlobalOptions& options, const LogArguments& arguments) {
  continue_in_child_process();
  const ClusterDir cluster = open_cluster(options.cluster());
  const ReplicaId id = known_replica(cluster, arguments.replica);
  if (arguments.to && *arguments.to < arguments.from) {
    throw UserError(fmt::format("--to {} is before --from {}", *arguments.to, arguments.from));
  }
  std::vector<std::string> problems;
  if (is_running(cluster, id)) {
    or_throw(try_reading(cluster.replica_dir(id) / "store"));
  } else {
    const FileCheck check = check_offline(cluster, id);
    problems = check.problems();
    if (check.fault) throw UserError(damaged(cluster, id, problems));
  }
  const auto file = StoreFile::open(cluster, id);
  if (file == nullptr) {
    throw UserError(fmt::format("replica {} has no store in {}; start it first, or run this on its host", id.value,
                                cluster.replica_dir(id).string()));
  }
  audit::AuditedGroup group = audit_group(cluster.config, file->store(), options.program);
  if (!cluster.config.bench.warning().empty()) group.ignore_signatures();  // made without signatures
  bool first = true;
  if (options.json) {
    // A log may not fit into memory, so the document stays open and the slots follow one by one.
    const std::string& engine = group.latest().chain_entry->configuration.engine;
    const std::string empty_log = Json{{"replica", id.value}, {"engine", engine}, {"slots", Json::array()}}.dump();
    std::cout << empty_log.substr(0, empty_log.rfind(']'));
  }
  audit::Signatures signatures;
  audit::Findings findings;
  std::optional<SequenceNumber> last, begins;
  bool has_past = false;
  audit::walk_history(file->store(), group, signatures, findings, [&](const audit::HistorySlot& history) {
    const SequenceNumber n = history.slot.sequence;
    has_past |= history.is_superseded;
    if (history.is_superseded) return true;
    if (!begins) begins = n;
    if ((arguments.to && n.value > *arguments.to) || (last && n != last->next())) return false;
    last = n;
    if (n.value < arguments.from) return true;
    const Json json = slot_json(history, cluster.config, options.program);
    if (options.json) {
      std::cout << (first ? "" : ",") << json_line(json);
    } else {
      if (group.has_changed() && (first || n == history.period.base().next()))
        print_heading(*history.period.chain_entry);
      print_slot(json);
    }
    first = false;
    return true;
  });
  if (options.json) {
    std::cout << "]}" << std::endl;
  } else if (first && last) {
    std::cout << "nothing yet: the log ends with slot " << last->value << "\n";
  } else if (first && begins) {
    std::cout << "not here any more: the log begins with slot " << begins->value << "\n";
  } else if (first && has_past) {
    std::cout << "no slots here: this replica has taken over a state, and has executed nothing since\n";
  }
  if (const auto lines = findings.lines(); !lines.empty()) {
    throw UserError(lines.front() + "; the log above may be incomplete");
  }
  if (!problems.empty()) throw UserError(damaged(cluster, id, problems));
  return kDone;
}

}  // namespace

void add_log_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("log", "show the decided slots in one replica's store");
  const auto a = std::make_shared<LogArguments>();
  command.add_option("--id", a->replica, "the replica whose store to read").required();
  command.add_option("--from", a->from, "the first slot to show").show_default();
  command.add_option("--to", a->to, "the last slot to show");
  command.runs([&options, a] { return print_log(options, *a); });
}

}  // namespace breakwater::cli
