// The Ed25519 keys that authenticate connections (net/transport/channel.hpp). They never sign a statement. Any thread.
#pragma once

#include "core/bytes.hpp"

namespace breakwater {

using TransportPublicKey = FixedBytes<struct TransportPublicTag, 32>;
using TransportSecretKey = FixedBytes<struct TransportSecretTag, 32>;  // the seed of RFC 8032
struct TransportKeyPair {
  TransportPublicKey public_key;
  TransportSecretKey secret_key;
};
TransportSecretKey new_transport_secret_key();
TransportPublicKey transport_public_key(const TransportSecretKey& secret);
void wipe(TransportSecretKey& secret);
// Both draw from the system's secure random source.
Bytes random_bytes(std::size_t count);
std::uint64_t random_u64();

}  // namespace breakwater
