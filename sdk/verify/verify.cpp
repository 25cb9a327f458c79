#include "breakwater/verify.hpp"

#include "sdk/config/cluster_dir.hpp"
#include "sdk/verify/proofs.hpp"

namespace breakwater {

namespace {

std::expected<ClusterConfig, Error> load_trusted_config(const std::filesystem::path& cluster_file) {
  if (const auto failure = start_crypto()) return std::unexpected<Error>(*failure);
  auto config = load_cluster_config(cluster_file);
  if (!config) return std::unexpected(Error(ErrorCode::bad_config, config.error().message));
  return std::move(*config);
}

}  // namespace

std::expected<VerifiedReceipt, Error> verify_receipt(ByteView receipt, const std::filesystem::path& cluster_file) {
  const auto config = load_trusted_config(cluster_file);
  if (!config) return std::unexpected(config.error());
  Chain chain = config->chain();
  const auto checked = audit::check_receipt(receipt, *config, chain);
  if (!checked) return std::unexpected(checked.error());
  const Receipt& proof = checked->proof;
  VerifiedReceipt proved{.service = config->service,
                         .configuration = checked->chain_entry.configuration.number,
                         .slot = proof.sequence(),
                         .client = proof.client,
                         .request = proof.number,
                         .commands = {},
                         .results = proof.results,
                         .signers = {}};
  const auto commands = decode_commands(proof.body);  // a valid receipt has them
  for (const ByteView command : commands.value()) proved.commands.emplace_back(command.begin(), command.end());
  for (const Certificate::Entry& entry : proof.replies.entries) proved.signers.push_back(entry.signer);
  return proved;
}

std::expected<VerifiedEvidence, Error> verify_evidence(ByteView evidence, const std::filesystem::path& cluster_file) {
  const auto config = load_trusted_config(cluster_file);
  if (!config) return std::unexpected(config.error());
  if (const auto insecure = audit::insecure_cluster_error(*config)) return std::unexpected(*insecure);
  Chain chain = config->chain();
  const auto opened = audit::open_evidence(evidence, chain);
  if (!opened) return std::unexpected(Error(ErrorCode::malformed_proof, opened.error()));
  const auto conviction = audit::verify(*opened, chain, config->clients);
  if (!conviction) return std::unexpected(Error(ErrorCode::invalid_proof, conviction.error()));
  return VerifiedEvidence{conviction->accused, conviction->kind, conviction->why,
                          opened->chain_entry.configuration.number, chain.end_of(opened->chain_entry) != nullptr};
}

}  // namespace breakwater
