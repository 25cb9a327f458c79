#include "replica/reconfig/proof_envelope.hpp"

#include <algorithm>

namespace breakwater {

namespace {
constexpr std::string_view kChainMagic = "breakwater-chain/1\n";
}

// A restore's signatures are for those who import the checkpoint. A reader trusts only its own roster for a restore.
Bytes with_borders(const Chain& chain, const Era& era, ByteView proof) {
  std::vector<Border> borders = chain.up_to(era).borders();
  Writer out;
  for (Border& border : borders) {
    if (border.is_break) border.votes.clear();
  }
  if (!borders.empty()) encode(out.raw(as_bytes(kChainMagic)), std::span<const Border>(borders));
  return out.raw(proof).take();
}

std::expected<CarriedProof, std::string> open_carried(ByteView file, Chain& trusted) {
  if (!as_text(file).starts_with(kChainMagic)) return CarriedProof{file, trusted.group()};
  Reader in(file.subspan(kChainMagic.size()));
  const std::vector<Border> borders = decode_borders(in, kMaxCarriedBytes);
  if (in.failed() || borders.empty()) return std::unexpected("its chain of configurations does not decode");
  if (borders.front().previous != trusted.group()) return std::unexpected("it is about another cluster");
  // Check the known borders too, so that no byte of the file can be changed.
  Chain carried = trusted.up_to(trusted.eras().front());
  for (const Border& border : borders) {
    const bool is_confirmed = border.votes.empty() && trusted.named(border.name()) != nullptr;
    const auto added = carried.add(border, is_confirmed ? Chain::Breaks::trusted : Chain::Breaks::refused);
    if (!added) return std::unexpected(added.error());
  }
  if (!trusted.follow(borders)) {
    return std::unexpected("its configuration is not in this roster's history; a restore may have given it up");
  }
  return CarriedProof{file.last(in.remaining()), carried.latest().name};
}

}  // namespace breakwater
