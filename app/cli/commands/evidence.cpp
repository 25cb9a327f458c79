// evidence verify: checks who lied, offline, using only public keys.
#include <iostream>
#include <memory>

#include "app/admin/stores/proof_file.hpp"
#include "app/cli/commands/commands.hpp"
#include "app/cli/output/output.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/verify/proofs.hpp"

namespace breakwater::cli {

namespace {

struct EvidenceArguments {
  std::string file, roster;
};

std::expected<audit::DecodedProof<pbft::Evidence>, std::string> read_evidence(const std::string& file, Chain& trusted) {
  const std::expected<Bytes, std::string> bytes = read_proof_file(file, audit::kMaxEvidenceBytes + kMaxEnvelopeBytes);
  if (!bytes) return std::unexpected(bytes.error());
  return audit::open_evidence(*bytes, trusted);
}

Json statement_json(const SignedStatement& s) {
  return {{"bytes", to_hex(s.statement.encode())}, {"signature", to_hex(s.signature.view())}};
}

int verify(const GlobalOptions& options, const EvidenceArguments& arguments) {
  auto config = load_cluster_config(arguments.roster);
  if (!config) throw UserError(config.error().message);
  if (const auto insecure = audit::insecure_cluster_error(*config)) throw UserError(insecure->what());
  Chain chain = config->chain();

  std::expected<pbft::Conviction, std::string> conviction;
  Json json = {{"convicts", false}, {"accused", nullptr}, {"kind", nullptr}, {"why", nullptr}};
  Json statements = Json::array();
  Json public_key = nullptr;
  const auto opened = read_evidence(arguments.file, chain);
  const pbft::Evidence* const evidence = opened ? &opened->proof : nullptr;
  const bool has_ended = opened && chain.end_of(opened->chain_entry) != nullptr;
  if (opened) {
    conviction = audit::verify(*opened, chain, config->clients);
    const Roster roster = opened->chain_entry.roster(config->roster());
    statements.push_back(statement_json(evidence->first));
    if (evidence->second) statements.push_back(statement_json(*evidence->second));
    if (const PublicKey* key = roster.key_of(evidence->first.statement.signer)) public_key = to_hex(key->view());
  } else {
    conviction = std::unexpected(opened.error());
  }
  if (conviction) {
    json["convicts"] = true;
    json["accused"] = conviction->accused.value;
    json["kind"] = conviction->kind;
  }
  json["why"] = conviction ? conviction->why : conviction.error();
  json["configuration"] = opened ? Json(opened->chain_entry.configuration.number) : Json(nullptr);
  json["configuration_has_ended"] = opened ? Json(has_ended) : Json(nullptr);
  json["statements"] = std::move(statements);
  json["public_key"] = std::move(public_key);
  if (options.json) {
    print_json(json);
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
  Subcommand evidence = app.add_subcommand("evidence", "check proof that a replica lied");
  evidence.needs_subcommand();
  Subcommand command = evidence.add_subcommand("verify", "check an evidence file offline, using only public keys");
  const auto a = std::make_shared<EvidenceArguments>();
  command.add_option("file", a->file, "the evidence file").required();
  command.add_option("--roster", a->roster, "a cluster.toml with the public keys").required();
  command.runs([&options, a] { return verify(options, *a); });
}

}  // namespace breakwater::cli
