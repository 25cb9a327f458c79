// Implements breakwater/verify.hpp: the public functions that check a receipt or evidence offline.
#include "breakwater/verify.hpp"

#include "booking/results.hpp"
#include "core/sessions/call.hpp"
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

// Returns the name of the client that owns the booking in a result, or an empty string.
std::string owner_name_in(ByteView encoded, const ClusterConfig& config) {
  const auto result = config.service == kBookingService ? booking::decode_result(encoded) : std::nullopt;
  const std::optional<ClientId> owner = result ? booking::owner_in(*result) : std::nullopt;
  return owner ? audit::client_name(config.clients, *owner) : "";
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
                         .slot = {},
                         .client = proof.client,
                         .client_name = audit::client_name(config->clients, proof.client),
                         .request = proof.number,
                         .commands = {},
                         .results = {},
                         .details = {},
                         .signers = {}};
  const auto commands = decode_commands(proof.body);  // a verified receipt always decodes
  for (const CommandOutcome& outcome : outcomes_of(commands.value(), proof.results)) {
    const bool is_repeat = outcome.status == CallStatus::repeated;
    if (outcome.status != CallStatus::executed && !is_repeat) continue;
    proved.commands.emplace_back(outcome.command.begin(), outcome.command.end());
    proved.results.push_back(outcome.result);
    proved.details.push_back({is_repeat ? outcome.first_slot : proof.sequence(), is_repeat,
                              outcome.call ? outcome.call->key : "", owner_name_in(outcome.result, *config)});
  }
  if (proved.commands.empty()) return std::unexpected(Error(ErrorCode::invalid_proof, "it has no command's result"));
  proved.slot = proved.details.front().slot;
  for (const Certificate::Entry& entry : proof.replies.entries) proved.signers.push_back(entry.signer);
  return proved;
}

std::expected<VerifiedEvidence, Error> verify_evidence(ByteView evidence, const std::filesystem::path& cluster_file) {
  const auto config = load_trusted_config(cluster_file);
  if (!config) return std::unexpected(config.error());
  Chain chain = config->chain();
  const auto checked = audit::check_evidence(evidence, *config, chain);
  if (!checked) return std::unexpected(checked.error());
  const auto& conviction = checked->conviction;
  if (!conviction) return std::unexpected(Error(ErrorCode::invalid_proof, conviction.error()));
  return VerifiedEvidence{conviction->accused, conviction->kind, conviction->why,
                          checked->opened.chain_entry.configuration.number, checked->configuration_has_ended};
}

}  // namespace breakwater
