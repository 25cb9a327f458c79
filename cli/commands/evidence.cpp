// evidence verify: checks who lied, offline, using only public keys.
#include <iostream>
#include <memory>

#include "app/admin/stores/proof_file.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/verify/proofs.hpp"

namespace breakwater::cli {

namespace {

struct EvidenceArguments {
  std::string file, roster;
};

std::expected<audit::CheckedEvidence, std::string> read_evidence(const std::string& file, const ClusterConfig& config,
                                                                 Chain& trusted) {
  const std::expected<Bytes, std::string> bytes = read_proof_file(file, kMaxEvidenceBytes + kMaxEnvelopeBytes);
  if (!bytes) return std::unexpected(bytes.error());
  auto checked = audit::check_evidence(*bytes, config, trusted);
  if (checked) return std::move(*checked);
  if (checked.error().code() == ErrorCode::insecure_cluster) throw UserError(checked.error().what());
  return std::unexpected(checked.error().what());
}

Json statement_json(const SignedStatement& s) {
  return {{"bytes", to_hex(s.statement.encode())}, {"signature", to_hex(s.signature.view())}};
}

int verify(const GlobalOptions& options, const EvidenceArguments& arguments) {
  const ClusterConfig config = or_throw(load_cluster_config(options.roster(arguments.roster)));
  Chain chain = config.chain();

  const auto checked = read_evidence(arguments.file, config, chain);
  const auto conviction = checked ? checked->conviction : std::unexpected(checked.error());
  Json statements = Json::array();
  Json public_key = nullptr;
  const auto* const opened = checked ? &checked->opened : nullptr;
  const EvidenceSummary* const evidence = opened ? &opened->proof : nullptr;
  const bool has_ended = checked && checked->configuration_has_ended;
  if (opened) {
    const Roster roster = opened->chain_entry.roster(config.roster());
    statements.push_back(statement_json(evidence->first));
    if (evidence->second) statements.push_back(statement_json(*evidence->second));
    if (const PublicKey* key = roster.key_of(evidence->first.statement.signer)) public_key = to_hex(key->view());
  }
  if (options.json) {
    print_json({{"convicts", conviction.has_value()},
                {"accused", conviction ? Json(conviction->accused.value) : Json(nullptr)},
                {"kind", conviction ? Json(conviction->kind) : Json(nullptr)},
                {"why", conviction ? conviction->why : conviction.error()},
                {"configuration", opened ? Json(opened->chain_entry.configuration.number) : Json(nullptr)},
                {"configuration_has_ended", opened ? Json(has_ended) : Json(nullptr)},
                {"statements", std::move(statements)},
                {"public_key", std::move(public_key)}});
  } else if (conviction) {
    std::cout << "convicts replica " << conviction->accused.value << ": " << conviction->why << "\n";
    if (!chain.reconfigurations().empty()) {
      std::cout << "  in configuration " << opened->chain_entry.configuration.number
                << (has_ended
                        ? ", which has ended: anyone who has obtained its old keys since then could have made this\n"
                        : "\n");
    }
    if (!evidence->second) {
      std::cout << "  this verdict also depends on the other keys and the settings in the roster, so they must be the "
                   "group's\n";
    }
  } else {
    std::cout << "convicts nobody: " << conviction.error() << "\n";
  }
  return conviction ? kDone : kRefused;
}

}  // namespace

void add_evidence_command(Subcommand app, const GlobalOptions& options) {
  Subcommand evidence = app.add_subcommand("evidence", "check evidence that a replica lied");
  evidence.needs_subcommand();
  Subcommand command = evidence.add_subcommand("verify", "check an evidence file offline, using only public keys");
  const auto a = std::make_shared<EvidenceArguments>();
  command.add_option("file", a->file, "the evidence file").required();
  command.add_option("--roster", a->roster,
                     "a cluster.toml with the public keys (default: the one in the cluster directory)");
  command.runs([&options, a] { return verify(options, *a); });
}

}  // namespace breakwater::cli
