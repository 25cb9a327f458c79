// Authenticated encryption between two X25519 keys: libsodium's crypto_box. Any thread.
#pragma once

#include "core/bytes.hpp"

namespace breakwater {

using TransportPublicKey = FixedBytes<struct TransportPublicTag, 32>;
using TransportSecretKey = FixedBytes<struct TransportSecretTag, 32>;
struct TransportKeyPair {
  TransportPublicKey public_key;
  TransportSecretKey secret_key;
};
TransportKeyPair new_transport_key_pair();
TransportPublicKey transport_public_key(const TransportSecretKey& secret);
void wipe(TransportSecretKey& secret);
// Both draw from the system's secure random source.
Bytes random_bytes(std::size_t count);
std::uint64_t random_u64();

// The key that two parties share. The caller guarantees that no nonce is used twice with one key.
class BoxKey {
 public:
  using Nonce = FixedBytes<struct BoxNonceTag, 24>;
  static constexpr std::size_t kTagBytes = 16;  // a box is its tag, then the encrypted text

  // Returns nothing if `theirs` is one of the few keys that would make the shared key public.
  static std::optional<BoxKey> between(const TransportPublicKey& theirs, const TransportSecretKey& own);
  BoxKey(const BoxKey&) = default;
  BoxKey& operator=(const BoxKey&) = default;
  ~BoxKey();

  // A key that only somebody with both keys can compute. It reveals neither of them.
  BoxKey joined_with(const BoxKey& other) const;

  // `box` has space for the tag, followed by the text.
  void seal_in_place(const Nonce& nonce, std::span<std::uint8_t> box) const;
  Bytes seal(const Nonce& nonce, ByteView text) const;
  // `text` is kTagBytes shorter than `box`. False when the box is not genuine.
  bool open_into(const Nonce& nonce, ByteView box, std::span<std::uint8_t> text) const;
  std::optional<Bytes> open(const Nonce& nonce, ByteView box) const;

 private:
  BoxKey() = default;
  std::array<std::uint8_t, 32> key_{};
};

}  // namespace breakwater
