// A proof file: a receipt or a piece of evidence, with the reconfigurations that lead to the configuration in which it
// was made. A reader who trusts any earlier configuration can then check it offline.
#pragma once

#include "replica/reconfig/chain.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxEnvelopeBytes = 8 * 1024 * 1024;  // the limit on the reconfigurations in one file

// Returns the file's content. A proof from the first configuration needs no reconfigurations, and stays as it is.
// Otherwise: "breakwater-chain/1\n" | the reconfigurations from the first configuration to `chain_entry` | the proof.
Bytes with_reconfigurations(const Chain& chain, const ChainEntry& chain_entry, ByteView proof);

struct ProofEnvelope {
  ByteView proof;  // within the file
  Digest made_in;  // the digest that identifies the last configuration that the file's reconfigurations reach
};
// Checks the file's reconfigurations, and adds to `trusted` those that continue it. The error says what is wrong.
std::expected<ProofEnvelope, std::string> open_proof_envelope(ByteView file, Chain& trusted);

}  // namespace breakwater
