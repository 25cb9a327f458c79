// receipt verify: checks a receipt, which proves what the group answered to a request. It needs only public keys.
#include <fmt/ranges.h>
#include <algorithm>

#include "admin/stores/proof_file.hpp"
#include "cli/commands/commands.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/verify/proofs.hpp"

namespace breakwater::cli {

namespace {

struct ReceiptArguments {
  std::string file, roster;
};

using OpenedReceipt = audit::DecodedProof<Receipt>;

std::expected<OpenedReceipt, std::string> read_receipt(const std::string& file, const ClusterConfig& config,
                                                       Chain& trusted) {
  const std::expected<Bytes, std::string> bytes = read_proof_file(file, kMaxReceiptBytes + kMaxEnvelopeBytes);
  if (!bytes) return std::unexpected(bytes.error());
  auto receipt = audit::check_receipt(*bytes, config, trusted);
  if (!receipt) return std::unexpected(receipt.error().what());
  return std::move(*receipt);
}

// A command and its outcome, as in the JSON output.
struct ProvedCommand {
  Json command, outcome, call;  // `call` holds the idempotency key and the deadline, or is null

  bool has_run_in_this_slot() const { return !outcome.contains("repeated") && outcome["outcome"] != "not_run"; }
};

// Returns the receipt's commands with their outcomes, or nothing if this program cannot decode one of the results.
std::optional<std::vector<ProvedCommand>> commands_of_receipt(const Receipt& receipt, const Program& program,
                                                              const Clients& clients) {
  std::vector<ProvedCommand> proved;
  const auto commands = decode_commands(receipt.body);  // a valid receipt has them
  for (const CommandOutcome& outcome : outcomes_of(commands.value(), receipt.results)) {
    proved.push_back({command_json(outcome.command, program), outcome_json(outcome, program, clients),
                      outcome.call ? call_json(*outcome.call) : Json(nullptr)});
    if (proved.back().outcome.is_null()) return std::nullopt;
  }
  return proved.empty() ? std::nullopt : std::optional(std::move(proved));
}

// Formats {"kind":"reserve","voyage":"V1","booking":"8841"} as "reserve, voyage V1, booking 8841".
std::string words(const Json& json) {
  std::string out = json.value("kind", "");
  for (const auto& [key, word] : field_words(json)) out += fmt::format("{}{} {}", out.empty() ? "" : ", ", key, word);
  return out;
}

std::vector<std::string> voyages_in(const Json& json) {
  return json.contains("voyages") ? json["voyages"].get<std::vector<std::string>>() : std::vector<std::string>();
}

std::string outcome_words(const ProvedCommand& entry) {
  const Json& outcome = entry.outcome;
  if (outcome["outcome"] == "unknown") return "an earlier attempt executed it, but its result was too long to keep";
  std::string text = outcome["outcome"] == "not_run" ? "did not run" : outcome["outcome"].get<std::string>();
  if (outcome.contains("first_sequence"))
    text += fmt::format(" in slot {}, at an earlier attempt", outcome["first_sequence"].dump());
  if (!outcome["reason"].is_null()) text += ": " + outcome["reason"].get<std::string>();
  if (outcome.contains("existing")) text += ", and it is already exactly that";

  const Json& result = outcome[outcome.contains("existing") ? "existing" : "result"];
  if (result.contains("bookings") && result["bookings"].is_array()) {
    for (const Json& booking : result["bookings"]) text += "\n    " + words(booking);
  } else if (!result.is_null()) {
    text += ": " + words(result);
    if (voyages_in(result) != voyages_in(entry.command)) text += voyage_lines(voyages_in(result));
  }
  return text;
}

// Formats replica ids as in "0, 1 and 2".
std::string signers_text(std::span<const std::uint32_t> ids) {
  if (ids.size() < 2) return fmt::format("{}", fmt::join(ids, ""));
  return fmt::format("{} and {}", fmt::join(ids.first(ids.size() - 1), ", "), ids.back());
}

CommandResult proved_result(const OpenedReceipt& opened, const std::vector<ProvedCommand>& proved,
                            const ClusterConfig& config) {
  const Receipt& receipt = opened.proof;
  const std::string client = audit::client_name(config.clients, receipt.client);
  const bool has_run = std::ranges::all_of(proved, &ProvedCommand::has_run_in_this_slot);
  Lines text("proves: slot {} {} request {} of {}", receipt.sequence().value, has_run ? "executed" : "answered",
             request_name(receipt.number), client);

  Json commands = Json::array(), results = Json::array();
  for (const ProvedCommand& entry : proved) {
    commands.push_back(entry.command);
    results.push_back(entry.outcome);
    if (!entry.call.is_null()) results.back()["call"] = entry.call;
    text.add("  asked: {}{}", words(entry.command), voyage_lines(voyages_in(entry.command)));
    if (const std::string call = call_text(entry.call); !call.empty()) text.add("  call: {}", call);
    text.add("  {}", outcome_words(entry));
  }

  std::vector<std::uint32_t> signers;
  signers.reserve(receipt.replies.entries.size());
  for (const Certificate::Entry& reply : receipt.replies.entries) signers.push_back(reply.signer.value);
  const Configuration& configuration = opened.chain_entry.configuration;
  const bool has_changed = config.number > 1 || configuration.number > 1;
  text.add(
      "  signed by replicas {} of {}{}; at least one of them is honest, unless more than {} of the group's replicas "
      "lie",
      signers_text(signers), configuration.quorums().n,
      has_changed ? fmt::format(" in configuration {}", configuration.number) : "", configuration.quorums().f);

  return {{{"proves", true},
           {"why", nullptr},
           {"cluster", to_hex(config.cluster.view())},
           {"configuration", configuration.number},
           {"client", client},
           {"request", request_json(receipt.number)},
           {"sequence", receipt.sequence().value},
           {"commands", std::move(commands)},
           {"results", std::move(results)},
           {"signers", signers}},
          text};
}

CommandResult verify(const GlobalOptions& options, const ReceiptArguments& arguments) {
  const std::filesystem::path roster = options.roster(arguments.roster);
  const auto config = or_throw(load_cluster_config(roster));
  options.expect_own_service(config, roster);  // a program can decode only the commands of its own service

  Chain chain = config.chain();
  const std::expected<OpenedReceipt, std::string> receipt = read_receipt(arguments.file, config, chain);
  const auto proved = receipt ? commands_of_receipt(receipt->proof, options.program, config.clients) : std::nullopt;
  if (!proved) {
    const std::string why = receipt ? "its outcome is in a form that this program does not know" : receipt.error();
    return {{{"proves", false}, {"why", why}}, Lines("proves nothing: {}", why), kRefused};
  }
  return proved_result(*receipt, *proved, config);
}

}  // namespace

void add_receipt_command(Subcommand app, const GlobalOptions& options) {
  Subcommand receipt = app.add_subcommand("receipt", "check a receipt, which proves what the group answered");
  receipt.needs_subcommand();
  Subcommand command = receipt.add_subcommand("verify", "check a receipt offline, using only public keys");
  const auto a = std::make_shared<ReceiptArguments>();
  command.add_option("file", a->file, "the receipt file").required();
  command.add_option("--roster", a->roster,
                     "a cluster.toml with the public keys (default: the one in the cluster directory)");
  command.runs([&options, a] { return verify(options, *a); });
}

}  // namespace breakwater::cli
