#include "crypto/transport_key.hpp"

#include <sodium.h>

#include "crypto/keys.hpp"

namespace breakwater {

TransportSecretKey new_transport_secret_key() { return {SigningKey::random_seed().bytes}; }

TransportPublicKey transport_public_key(const TransportSecretKey& secret) {
  return {SigningKey::from_transport_key(secret).public_key().bytes};
}

SigningKey SigningKey::from_transport_key(const TransportSecretKey& secret) {
  Seed seed{secret.bytes};
  SigningKey key = from_seed(seed);
  sodium_memzero(seed.bytes.data(), seed.bytes.size());
  return key;
}

void wipe(TransportSecretKey& secret) { sodium_memzero(secret.bytes.data(), secret.bytes.size()); }

Bytes random_bytes(std::size_t count) {
  Bytes bytes(count);
  randombytes_buf(bytes.data(), bytes.size());
  return bytes;
}

std::uint64_t random_u64() { return Reader(random_bytes(8)).u64(); }

}  // namespace breakwater
