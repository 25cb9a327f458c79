#include "crypto/transport_key.hpp"

#include <sodium.h>

#include "core/assert.hpp"
#include "crypto/memoization.hpp"

namespace breakwater {

static_assert(TransportPublicKey::kSize == crypto_box_PUBLICKEYBYTES &&
              TransportSecretKey::kSize == crypto_box_SECRETKEYBYTES);
static_assert(BoxKey::Nonce::kSize == crypto_box_NONCEBYTES && BoxKey::kTagBytes == crypto_box_MACBYTES);

TransportKeyPair new_transport_key_pair() {
  TransportKeyPair keys;
  BW_ASSERT(crypto_box_keypair(keys.public_key.bytes.data(), keys.secret_key.bytes.data()) == 0);
  return keys;
}

TransportPublicKey transport_public_key(const TransportSecretKey& secret) {
  const auto name = [&] { return hash("recalled curve key", secret.view()); };
  return MemoizationScope::memoized(name, [&] {
    TransportPublicKey key;
    BW_ASSERT(crypto_scalarmult_base(key.bytes.data(), secret.bytes.data()) == 0);
    return key;
  });
}

void wipe(TransportSecretKey& secret) { sodium_memzero(secret.bytes.data(), secret.bytes.size()); }

Bytes random_bytes(std::size_t count) {
  Bytes bytes(count);
  randombytes_buf(bytes.data(), bytes.size());
  return bytes;
}

std::uint64_t random_u64() { return Reader(random_bytes(8)).u64(); }

std::optional<BoxKey> BoxKey::between(const TransportPublicKey& theirs, const TransportSecretKey& own) {
  BoxKey shared;
  static_assert(sizeof shared.key_ == crypto_box_BEFORENMBYTES);
  if (crypto_box_beforenm(shared.key_.data(), theirs.bytes.data(), own.bytes.data()) != 0) return std::nullopt;
  return shared;
}

BoxKey::~BoxKey() { sodium_memzero(key_.data(), key_.size()); }

BoxKey BoxKey::joined_with(const BoxKey& other) const {
  BoxKey joined;
  BW_ASSERT(crypto_generichash(joined.key_.data(), joined.key_.size(), other.key_.data(), other.key_.size(),
                               key_.data(), key_.size()) == 0);
  return joined;
}

void BoxKey::seal_in_place(const Nonce& nonce, std::span<std::uint8_t> box) const {
  BW_ASSERT(box.size() >= kTagBytes);
  const std::span<std::uint8_t> text = box.subspan(kTagBytes);
  crypto_box_detached_afternm(text.data(), box.data(), text.data(), text.size(), nonce.bytes.data(), key_.data());
}

Bytes BoxKey::seal(const Nonce& nonce, ByteView text) const {
  Bytes box(kTagBytes + text.size());
  crypto_box_easy_afternm(box.data(), text.data(), text.size(), nonce.bytes.data(), key_.data());
  return box;
}

bool BoxKey::open_into(const Nonce& nonce, ByteView box, std::span<std::uint8_t> text) const {
  BW_ASSERT(box.size() == kTagBytes + text.size());
  return crypto_box_open_easy_afternm(text.data(), box.data(), box.size(), nonce.bytes.data(), key_.data()) == 0;
}

std::optional<Bytes> BoxKey::open(const Nonce& nonce, ByteView box) const {
  if (box.size() <= kTagBytes) return std::nullopt;
  Bytes text(box.size() - kTagBytes);
  if (!open_into(nonce, box, text)) return std::nullopt;
  return text;
}

}  // namespace breakwater
