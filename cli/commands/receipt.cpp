// receipt verify: checks the outcome of one request, offline, using only public keys.
#include <fmt/format.h>
#include <algorithm>
#include <iostream>
#include <memory>

#include "admin/stores/proof_file.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "core/quorum.hpp"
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
struct Line {
  Json command, outcome, call;  // `call` is null for a command without one

  bool has_run_in_this_slot() const { return !outcome.contains("repeated") && outcome["outcome"] != "not_run"; }
};

// Returns nothing if this program cannot decode one of the results.
std::optional<std::vector<Line>> lines_of(const Receipt& receipt, const Program& program, const Clients& clients) {
  std::vector<Line> lines;
  const auto commands = decode_commands(receipt.body);  // a valid receipt has them
  for (const CommandOutcome& outcome : outcomes_of(commands.value(), receipt.results)) {
    lines.push_back({command_json(outcome.command, program), outcome_json(outcome, program, clients),
                     outcome.call ? call_json(*outcome.call) : Json(nullptr)});
    if (lines.back().outcome.is_null()) return std::nullopt;
  }
  return lines.empty() ? std::nullopt : std::optional(std::move(lines));
}

// {"kind":"reserve","voyage":"V1","booking":"8841"} as "reserve, voyage V1, booking 8841".
std::string words(const Json& json) {
  std::string out = json.value("kind", "");
  for (const auto& [key, word] : field_words(json)) out += fmt::format("{}{} {}", out.empty() ? "" : ", ", key, word);
  return out;
}

std::vector<std::string> voyages_in(const Json& json) {
  return json.contains("voyages") ? json["voyages"].get<std::vector<std::string>>() : std::vector<std::string>();
}

void print_outcome(const Line& line) {
  const Json &outcome = line.outcome, &result = outcome[outcome.contains("existing") ? "existing" : "result"];
  std::cout << "  asked: " << words(line.command) << voyage_lines(voyages_in(line.command)) << "\n";
  if (const std::string call = line.call.is_null() ? "" : call_text(line.call); !call.empty())
    std::cout << "  call: " << call << "\n";
  if (outcome["outcome"] == "unknown") {
    std::cout << "  an earlier attempt executed it, but its result was too long to keep\n";
    return;
  }
  std::cout << "  " << (outcome["outcome"] == "not_run" ? "did not run" : outcome["outcome"].get<std::string>());
  if (outcome.contains("first_sequence"))
    std::cout << " in slot " << outcome["first_sequence"] << ", at an earlier attempt";
  if (!outcome["reason"].is_null()) std::cout << ": " << outcome["reason"].get<std::string>();
  if (outcome.contains("existing")) std::cout << ", and it is already exactly that";
  if (result.contains("bookings") && result["bookings"].is_array()) {
    for (const Json& booking : result["bookings"]) std::cout << "\n    " << words(booking);
  } else if (!result.is_null()) {
    std::cout << ": " << words(result);
    if (voyages_in(result) != voyages_in(line.command)) std::cout << voyage_lines(voyages_in(result));
  }
  std::cout << "\n";
}

std::string signers(const Receipt& receipt) {
  std::string out;
  for (const Certificate::Entry& entry : receipt.replies.entries) {
    out += (out.empty() ? "" : &entry == &receipt.replies.entries.back() ? " and " : ", ");
    out += std::to_string(entry.signer.value);
  }
  return out;
}

Json proved_json(const OpenedReceipt& opened, const std::vector<Line>& lines, const ClusterConfig& config) {
  const Receipt& receipt = opened.proof;
  Json commands = Json::array(), results = Json::array(), ids = Json::array();
  for (const Line& line : lines) {
    commands.push_back(line.command);
    results.push_back(line.outcome);
    if (!line.call.is_null()) results.back()["call"] = line.call;
  }
  for (const Certificate::Entry& entry : receipt.replies.entries) ids.push_back(entry.signer.value);
  return {{"proves", true},
          {"why", nullptr},
          {"cluster", to_hex(config.cluster.view())},
          {"configuration", opened.chain_entry.configuration.number},
          {"client", audit::client_name(config.clients, receipt.client)},
          {"request", request_json(receipt.number)},
          {"sequence", receipt.sequence().value},
          {"commands", std::move(commands)},
          {"results", std::move(results)},
          {"signers", std::move(ids)}};
}

void print_proved(const OpenedReceipt& opened, const std::vector<Line>& lines, const ClusterConfig& config) {
  const Receipt& receipt = opened.proof;
  const bool has_run = std::ranges::all_of(lines, &Line::has_run_in_this_slot);
  std::cout << "proves: slot " << receipt.sequence().value << (has_run ? " executed" : " answered") << " request "
            << request_name(receipt.number) << " of " << audit::client_name(config.clients, receipt.client) << "\n";
  for (const Line& line : lines) print_outcome(line);
  const Configuration& configuration = opened.chain_entry.configuration;
  const Quorums quorums = configuration.quorums();
  const bool has_changed = config.number > 1 || configuration.number > 1;
  std::cout << "  signed by replicas " << signers(receipt) << " of " << quorums.n
            << (has_changed ? fmt::format(" in configuration {}", configuration.number) : "")
            << "; at least one of them is honest, "
            << "unless more than " << quorums.f << " of the group's replicas lie\n";
}

int verify(const GlobalOptions& options, const ReceiptArguments& arguments) {
  const std::filesystem::path roster = options.roster(arguments.roster);
  const auto config = or_throw(load_cluster_config(roster));
  options.expect_own_service(config, roster);  // only its own service can decode the commands
  Chain chain = config.chain();
  const std::expected<OpenedReceipt, std::string> receipt = read_receipt(arguments.file, config, chain);
  const auto lines = receipt ? lines_of(receipt->proof, options.program, config.clients) : std::nullopt;
  if (!lines) {
    const std::string why = receipt ? "its outcome is in a form that this program does not know" : receipt.error();
    if (options.json) print_json({{"proves", false}, {"why", why}});
    else std::cout << "proves nothing: " << why << "\n";
    return kRefused;
  }
  if (options.json) print_json(proved_json(*receipt, *lines, config));
  else print_proved(*receipt, *lines, config);
  return kDone;
}

}  // namespace

void add_receipt_command(Subcommand app, const GlobalOptions& options) {
  Subcommand receipt = app.add_subcommand("receipt", "check proof of what the group answered");
  receipt.needs_subcommand();
  Subcommand command = receipt.add_subcommand("verify", "check a receipt offline, using only public keys");
  const auto a = std::make_shared<ReceiptArguments>();
  command.add_option("file", a->file, "the receipt file").required();
  command.add_option("--roster", a->roster,
                     "a cluster.toml with the public keys (default: the one in the cluster directory)");
  command.runs([&options, a] { return verify(options, *a); });
}

}  // namespace breakwater::cli
