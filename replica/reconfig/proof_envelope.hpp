// A receipt or a piece of evidence, with the borders that lead to the configuration in which it was made. A reader
// who trusts any earlier configuration can then check it offline.
#pragma once

#include "replica/reconfig/chain.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxCarriedBytes = 8 * 1024 * 1024;  // of the borders

// Returns the file's content. A proof from the first configuration needs no borders, and stays as it is. Otherwise:
// "breakwater-chain/1\n" | the borders from the first configuration to `era` | the proof.
Bytes with_borders(const Chain& chain, const Era& era, ByteView proof);

struct CarriedProof {
  ByteView proof;  // within the file
  Digest made_in;  // the name of the configuration that the file's borders lead to
};
// Checks each border of the file, and adds to `trusted` those that continue it. The error says why the file is refused.
std::expected<CarriedProof, std::string> open_carried(ByteView file, Chain& trusted);

}  // namespace breakwater
