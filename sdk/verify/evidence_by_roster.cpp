#include "sdk/verify/evidence_by_roster.hpp"

#include <fmt/format.h>

#include "crypto/batch.hpp"
#include "crypto/keys.hpp"
#include "crypto/signed_message.hpp"
#include "pbft/limits.hpp"

namespace breakwater::audit {

namespace {

// A request that names no key would look forged if its client is missing from the roster. Returns such a client,
// unless the batch also holds a request that is certainly forged.
std::optional<ClientId> unknown_client_in(const pbft::Evidence& evidence, const Roster& roster) {
  const BatchPtr batch = evidence.kind == pbft::EvidenceKind::forged_request ? decode_batch(evidence.body) : nullptr;
  if (batch == nullptr) return std::nullopt;
  const Ed25519Checker checker(roster);
  std::optional<ClientId> unknown_client;
  for (const RequestPtr& request : batch->requests) {
    const CarriedSignature signature = signature_of(*request, roster.group());
    if (!signature.key && roster.client(request->client) == nullptr) unknown_client = request->client;
    else if (!signature.verifies(checker)) return std::nullopt;
  }
  return unknown_client;
}

}  // namespace

std::expected<pbft::Conviction, std::string> verify_by_roster(const pbft::Evidence& evidence, const Roster& roster,
                                                              pbft::Config config) {
  if (const auto unknown_client = unknown_client_in(evidence, roster)) {
    return std::unexpected(fmt::format(
        "it holds a request of client {}, whom this roster does not have; take the group's whole cluster.toml",
        unknown_client->value));
  }
  config.checkpoint_interval = 1;  // accept any slot as a checkpoint if a quorum signed it as one
  config.log_window = pbft::kMaxLogWindow;
  return pbft::verify(evidence, Ed25519Checker(roster), config);
}

}  // namespace breakwater::audit
