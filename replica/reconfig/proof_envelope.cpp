#include "replica/reconfig/proof_envelope.hpp"

namespace breakwater {

namespace {
constexpr std::string_view kChainMagic = "breakwater-chain/1\n";
}

Bytes with_reconfigurations(const Chain& chain, const ChainEntry& chain_entry, ByteView proof) {
  const std::vector<Reconfiguration> reconfigurations = chain.up_to(chain_entry).reconfigurations();
  Writer out;
  if (!reconfigurations.empty()) encode(out.raw(as_bytes(kChainMagic)), std::span(reconfigurations));
  return out.raw(proof).take();
}

std::expected<ProofEnvelope, std::string> open_proof_envelope(ByteView file, Chain& trusted) {
  if (!as_text(file).starts_with(kChainMagic)) return ProofEnvelope{file, trusted.group()};
  Reader in(file.subspan(kChainMagic.size()));
  const std::vector<Reconfiguration> reconfigurations = decode_reconfigurations(in, kMaxEnvelopeBytes);
  if (in.failed() || reconfigurations.empty()) return std::unexpected("its chain of configurations does not decode");
  if (reconfigurations.front().previous != trusted.group()) return std::unexpected("it is about another cluster");
  // Check the known reconfigurations too, so that no byte of the file can be changed.
  Chain carried = trusted.up_to(trusted.entries().front());
  for (const Reconfiguration& reconfiguration : reconfigurations) {
    if (const auto added = carried.add(reconfiguration); !added) return std::unexpected(added.error());
  }
  if (!trusted.follow(reconfigurations)) return std::unexpected("its configuration is not in this roster's history");
  return ProofEnvelope{file.last(in.remaining()), carried.latest().name};
}

}  // namespace breakwater
