// evidence verify: checks files that prove that a replica lied. It works offline, and needs only public keys.
#include "admin/stores/proof_file.hpp"
#include "cli/commands/commands.hpp"
#include "core/text/named_replicas.hpp"
#include "core/text/printable.hpp"
#include "node/events/event.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/verify/proofs.hpp"

namespace breakwater::cli {

namespace {

struct EvidenceArguments {
  std::vector<std::string> files;
  std::string roster;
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

// Checking a file may add the reconfigurations that it carries to the chain of configurations. So each file gets a
// fresh chain from cluster.toml, and its verdict does not depend on the other files.
CommandResult judge_evidence(const std::string& file, const ClusterConfig& config) {
  Chain chain = config.chain();
  const auto checked = read_evidence(file, config, chain);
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

  CommandResult verdict{.exit_code = conviction ? kDone : kRefused};
  verdict.json = {{"convicts", conviction.has_value()},
                  {"accused", conviction ? Json(conviction->accused.value) : Json(nullptr)},
                  {"kind", conviction ? Json(conviction->kind) : Json(nullptr)},
                  {"why", conviction ? conviction->why : conviction.error()},
                  {"configuration", opened ? Json(opened->chain_entry.configuration.number) : Json(nullptr)},
                  {"configuration_has_ended", opened ? Json(has_ended) : Json(nullptr)},
                  {"statements", std::move(statements)},
                  {"public_key", std::move(public_key)}};
  if (!conviction) {
    verdict.text = Lines("convicts nobody: {}", conviction.error());
    return verdict;
  }

  verdict.text = Lines("convicts replica {}: {}", conviction->accused.value, conviction->why);
  if (!chain.reconfigurations().empty()) {
    verdict.text.add(
        "  in configuration {}{}", opened->chain_entry.configuration.number,
        has_ended ? ", which has ended: anyone who has obtained its old keys since then could have made this" : "");
  }
  if (!evidence->second)
    verdict.text.add(
        "  this verdict also depends on the other keys and the settings in the roster, so they must be the group's");
  return verdict;
}

CommandResult verify_evidence_files(const std::vector<std::string>& files, const ClusterConfig& config) {
  Json verdicts = Json::array();
  Lines text;
  std::set<ReplicaId> convicted;
  std::size_t convicting = 0;
  for (const std::string& file : files) {
    CommandResult verdict = judge_evidence(file, config);
    text.all += printable(file) + ": " + verdict.text.all;
    verdict.json["file"] = file;
    verdicts.push_back(verdict.json);
    if (verdict.exit_code != kDone) continue;
    convicted.emplace(verdict.json["accused"].get<std::uint32_t>());
    ++convicting;
  }

  const bool do_all_convict = convicting == files.size();
  text.add("convicted: {}, by {} of {} files", named_replicas(convicted), convicting, files.size());
  return {{{"convicts", do_all_convict}, {"convicted", events::numbers_of(convicted)}, {"files", verdicts}},
          text,
          do_all_convict ? kDone : kRefused};
}

}  // namespace

void add_evidence_command(Subcommand app, const GlobalOptions& options) {
  Subcommand evidence = app.add_subcommand("evidence", "check evidence that a replica lied");
  evidence.needs_subcommand();
  Subcommand command = evidence.add_subcommand("verify", "check evidence files offline, using only public keys");
  const auto a = std::make_shared<EvidenceArguments>();
  command.add_option("files", a->files, "one or more evidence files; the exit code is 0 if each convicts a replica")
      .required();
  command.add_option("--roster", a->roster,
                     "a cluster.toml with the public keys (default: the one in the cluster directory)");
  command.runs([&options, a] {
    const ClusterConfig config = or_throw(load_cluster_config(options.roster(a->roster)));
    if (a->files.size() == 1) return judge_evidence(a->files.front(), config);
    return verify_evidence_files(a->files, config);
  });
}

}  // namespace breakwater::cli
