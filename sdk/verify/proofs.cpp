#include "sdk/verify/proofs.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "crypto/keys.hpp"
#include "sdk/engines.hpp"

namespace breakwater::audit {

namespace {

const Bytes& encode(const EvidenceSummary& evidence) { return evidence.encoded; }

template <class Proof>
std::expected<DecodedProof<Proof>, std::string> open(ByteView file, Chain& trusted,
                                                     std::optional<Proof> (*decode)(ByteView), std::size_t max_bytes,
                                                     const std::string& kind) {
  const auto envelope = open_proof_envelope(file, trusted);
  if (!envelope) return std::unexpected(envelope.error());
  if (envelope->proof.size() > max_bytes) return std::unexpected("the file is longer than any such proof");
  std::optional<Proof> proof = decode(envelope->proof);
  if (!proof || !std::ranges::equal(encode(*proof), envelope->proof)) return std::unexpected("the file is not " + kind);
  return DecodedProof<Proof>{std::move(*proof), *trusted.named(envelope->made_in)};
}

std::string name_of(const ChainEntry& chain_entry) {
  return fmt::format("configuration {}", chain_entry.configuration.number);
}

std::string unsigned_engine_error(const std::string& what, const ChainEntry& chain_entry, const Chain& chain) {
  const std::string who = chain.reconfigurations().empty() ? "the roster's group" : name_of(chain_entry);
  return fmt::format("{} signs no {}: its engine is {}", who, what, chain_entry.configuration.engine);
}

// Returns an error if the cluster has safeguards switched off, so that its proofs mean nothing.
std::optional<Error> insecure_cluster_error(const ClusterConfig& config) {
  const std::string warning = config.bench.warning();
  if (warning.empty()) return std::nullopt;
  return Error(ErrorCode::insecure_cluster, fmt::format("the roster's group is {}", warning));
}

}  // namespace

std::optional<EvidenceSummary> read_evidence(ByteView bytes) {
  for (const EngineDescriptor* engine : engines()) {
    if (engine->proofs.read_evidence == nullptr) continue;
    if (auto evidence = engine->proofs.read_evidence(bytes)) return evidence;
  }
  return std::nullopt;
}

std::expected<DecodedProof<Receipt>, std::string> open_receipt(ByteView file, Chain& trusted) {
  return open(file, trusted, decode_receipt, kMaxReceiptBytes, "a receipt, or it was changed");
}

std::expected<DecodedProof<EvidenceSummary>, std::string> open_evidence(ByteView file, Chain& trusted) {
  return open(file, trusted, read_evidence, kMaxEvidenceBytes, "evidence, or it was changed");
}

std::expected<void, std::string> verify(const DecodedProof<Receipt>& receipt, const Chain& trusted) {
  const ChainEntry& chain_entry = receipt.chain_entry;
  if (!chain_entry.configuration.descriptor().signs)
    return std::unexpected(unsigned_engine_error("replies", chain_entry, trusted));
  const Roster roster = chain_entry.roster(Roster(trusted.group()));
  if (auto verified = breakwater::verify(receipt.proof, roster, Ed25519Checker(roster)); !verified) return verified;
  const SequenceNumber slot = receipt.proof.sequence();
  if (const ChainEntry& deciding = trusted.of_slot(slot); deciding.name != chain_entry.name) {
    return std::unexpected(
        fmt::format("{} signed it, but slot {} belongs to {}", name_of(chain_entry), slot.value, name_of(deciding)));
  }
  if (slot <= chain_entry.base)
    return std::unexpected(fmt::format("slot {} is from before the restore that made this group", slot.value));
  return {};
}

std::expected<Conviction, std::string> verify(const DecodedProof<EvidenceSummary>& evidence, const Chain& trusted,
                                              const Clients& clients) {
  const ChainEntry& chain_entry = evidence.chain_entry;
  if (evidence.proof.first.statement.cluster != chain_entry.name) return std::unexpected("it is about another cluster");
  const auto make_checker = chain_entry.configuration.descriptor().proofs.make_checker;
  if (make_checker == nullptr) return std::unexpected(unsigned_engine_error("votes", chain_entry, trusted));
  Roster group(trusted.group());
  for (const auto& [id, client] : clients) group.add_client(id, client);
  const Roster roster = chain_entry.roster(group);
  const Ed25519Checker keys(roster);
  return make_checker(keys, trusted.group(), chain_entry)->verify_by_roster(evidence.proof.encoded, roster);
}

std::expected<DecodedProof<Receipt>, Error> check_receipt(ByteView file, const ClusterConfig& config, Chain& trusted) {
  auto receipt = open_receipt(file, trusted);
  if (!receipt) return std::unexpected(Error(ErrorCode::malformed_proof, receipt.error()));
  if (const auto insecure = insecure_cluster_error(config)) return std::unexpected(*insecure);
  const auto verified = verify(*receipt, trusted);
  if (!verified) return std::unexpected(Error(ErrorCode::invalid_proof, verified.error()));
  return std::move(*receipt);
}

std::expected<CheckedEvidence, Error> check_evidence(ByteView file, const ClusterConfig& config, Chain& trusted) {
  if (const auto insecure = insecure_cluster_error(config)) return std::unexpected(*insecure);
  auto opened = open_evidence(file, trusted);
  if (!opened) return std::unexpected(Error(ErrorCode::malformed_proof, opened.error()));
  auto conviction = verify(*opened, trusted, config.clients);
  const bool has_ended = trusted.end_of(opened->chain_entry) != nullptr;
  return CheckedEvidence{std::move(*opened), std::move(conviction), has_ended};
}

std::string client_name(const Clients& clients, ClientId id) {
  const auto found = clients.find(id);
  return found == clients.end() ? fmt::format("client {}", id.value) : found->second.name;
}

}  // namespace breakwater::audit
