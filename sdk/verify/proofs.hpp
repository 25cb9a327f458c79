// Checks a receipt or a piece of evidence against the keys of its own configuration, which a trusted chain supplies.
#pragma once

#include "breakwater/error.hpp"
#include "crypto/receipt.hpp"
#include "replica/proof_format.hpp"
#include "replica/reconfig/proof_envelope.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater::audit {

// Returns nothing if no engine knows these bytes as evidence. It verifies nothing.
std::optional<EvidenceSummary> read_evidence(ByteView bytes);

template <class Proof>
struct DecodedProof {
  Proof proof;
  const ChainEntry& chain_entry;  // the configuration that made the proof; an entry of the `trusted` chain
};

// These check the file's form and its reconfigurations, and add the new ones to `trusted`. Each error is a few words.
std::expected<DecodedProof<Receipt>, std::string> open_receipt(ByteView file, Chain& trusted);
std::expected<DecodedProof<EvidenceSummary>, std::string> open_evidence(ByteView file, Chain& trusted);

// These check the signatures. `trusted` must be the chain that opened the file.
std::expected<void, std::string> verify(const DecodedProof<Receipt>& receipt, const Chain& trusted);
std::expected<Conviction, std::string> verify(const DecodedProof<EvidenceSummary>& evidence, const Chain& trusted,
                                              const Clients& clients);

// Opens and verifies a receipt, for `receipt verify` and verify_receipt(). Pass config.chain() as `trusted`.
std::expected<DecodedProof<Receipt>, Error> check_receipt(ByteView file, const ClusterConfig& config, Chain& trusted);

struct CheckedEvidence {
  DecodedProof<EvidenceSummary> opened;
  std::expected<Conviction, std::string> conviction;  // or why it convicts nobody
  bool configuration_has_ended;
};
// Opens and verifies evidence, for `evidence verify` and verify_evidence(). Errors: insecure_cluster, malformed_proof.
std::expected<CheckedEvidence, Error> check_evidence(ByteView file, const ClusterConfig& config, Chain& trusted);

// Returns a client's name, or "client ID" if `clients` lacks it.
std::string client_name(const Clients& clients, ClientId id);

}  // namespace breakwater::audit
