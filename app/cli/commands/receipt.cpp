// receipt verify: checks the outcome of one request, offline, using only public keys.
#include <fmt/format.h>
#include <algorithm>
#include <iostream>
#include <memory>

#include "app/admin/stores/proof_file.hpp"
#include "app/cli/commands/commands.hpp"
#include "app/cli/output/output.hpp"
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

// A command and its outcome, named as in the JSON output.
struct Line {
  Json command, result, reason;
  std::string outcome;
};

// Returns nothing if this program cannot decode one of the results.
std::optional<std::vector<Line>> lines_of(const Receipt& receipt, const Program& program) {
  std::vector<Line> lines;
  const auto commands = decode_commands(receipt.body);
  for (std::size_t i = 0; commands && i < commands->size(); ++i) {
    const Json outcome = outcome_json(receipt.results[i], program);
    if (outcome.is_null()) return std::nullopt;
    lines.push_back({command_json((*commands)[i], program), outcome["result"], outcome["reason"], outcome["outcome"]});
  }
  return lines;
}

// {"kind":"reserve","voyage":"V1","booking":8841} as "reserve, voyage V1, booking 8841".
std::string words(const Json& json) {
  std::string out;
  for (const auto& [key, value] : json.items()) {
    if (!out.empty()) out += ", ";
    if (key != "kind") out += key + " ";
    out += as_word(value);
  }
  return out;
}

std::string name_of_client(const ClusterConfig& config, ClientId id) {
  const auto found = config.clients.find(id);
  return found == config.clients.end() ? fmt::format("client {}", id.value) : found->second.name;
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
    results.push_back({{"outcome", line.outcome}, {"reason", line.reason}, {"result", line.result}});
  }
  for (const Certificate::Entry& entry : receipt.replies.entries) ids.push_back(entry.signer.value);
  return {{"proves", true},
          {"why", nullptr},
          {"cluster", to_hex(config.cluster.view())},
          {"configuration", opened.chain_entry.configuration.number},
          {"client", name_of_client(config, receipt.client)},
          {"request", receipt.number.value},
          {"sequence", receipt.sequence().value},
          {"commands", std::move(commands)},
          {"results", std::move(results)},
          {"signers", std::move(ids)}};
}

void print_proved(const OpenedReceipt& opened, const std::vector<Line>& lines, const ClusterConfig& config) {
  const Receipt& receipt = opened.proof;
  std::cout << "proves: slot " << receipt.sequence().value << " executed request " << receipt.number.value << " of "
            << name_of_client(config, receipt.client) << "\n";
  for (const Line& line : lines) {
    std::cout << "  asked: " << words(line.command) << "\n  " << line.outcome;
    if (!line.reason.is_null()) std::cout << ": " << line.reason.get<std::string>();
    if (!line.result.is_null()) std::cout << ": " << words(line.result);
    std::cout << "\n";
  }
  const Configuration& configuration = opened.chain_entry.configuration;
  const Quorums quorums = configuration.quorums();
  const bool has_changed = config.number > 1 || configuration.number > 1;
  std::cout << "  signed by replicas " << signers(receipt) << " of " << quorums.n
            << (has_changed ? fmt::format(" in configuration {}", configuration.number) : "")
            << "; at least one of them is honest, "
            << "unless more than " << quorums.f << " of the group's replicas lie\n";
}

int verify(const GlobalOptions& options, const ReceiptArguments& arguments) {
  const auto config = load_cluster_config(arguments.roster);
  if (!config) throw UserError(config.error().message);
  options.expect_own_service(*config, arguments.roster);  // only its own service can decode the commands
  Chain chain = config->chain();
  const std::expected<OpenedReceipt, std::string> receipt = read_receipt(arguments.file, *config, chain);
  std::string why_not = receipt ? "" : receipt.error();
  const auto lines = receipt ? lines_of(receipt->proof, options.program) : std::nullopt;
  if (receipt && !lines) why_not = "its outcome is in a form that this program does not know";
  const bool proves = why_not.empty();
  if (options.json) {
    print_json(proves ? proved_json(*receipt, *lines, *config) : Json{{"proves", false}, {"why", why_not}});
  } else if (proves) {
    print_proved(*receipt, *lines, *config);
  } else {
    std::cout << "proves nothing: " << why_not << "\n";
  }
  return proves ? kDone : kRefused;
}

}  // namespace

void add_receipt_command(Subcommand app, const GlobalOptions& options) {
  Subcommand receipt = app.add_subcommand("receipt", "check proof of what the group answered");
  receipt.needs_subcommand();
  Subcommand command = receipt.add_subcommand("verify", "check a receipt offline, using only public keys");
  const auto a = std::make_shared<ReceiptArguments>();
  command.add_option("file", a->file, "the receipt file").required();
  command.add_option("--roster", a->roster, "a cluster.toml with the public keys").required();
  command.runs([&options, a] { return verify(options, *a); });
}

}  // namespace breakwater::cli
