#include "net/knock.hpp"

#include <algorithm>

namespace breakwater {

namespace {

// One half of the transient key is in the nonce, and the other half in the box.
constexpr std::size_t kHalf = CurvePublicKey::kSize / 2;

ByteView text_for(const CurvePublicKey& transient) { return transient.view().last(kHalf); }

BoxKey::Nonce nonce_for(const CurvePublicKey& transient) {
  const Bytes bytes = Writer().raw(as_bytes("KNOCK---")).raw(transient.view().first(kHalf)).take();
  return BoxKey::Nonce::from(bytes).value_or(BoxKey::Nonce{});
}

}  // namespace

Bytes knock_bytes(const CurveKeyPair& client, const CurvePublicKey& server, const CurvePublicKey& transient) {
  const std::optional<BoxKey> shared = BoxKey::between(server, client.secret_key);
  if (!shared) return {};
  return Writer().fixed(client.public_key).raw(shared->seal(nonce_for(transient), text_for(transient))).take();
}

Knock read_knock(ByteView bytes, const CurvePublicKey& transient) {
  Reader in(bytes);
  const CurvePublicKey client = CurvePublicKey::from(in.raw(CurvePublicKey::kSize)).value_or(CurvePublicKey{});
  const ByteView box = in.raw(BoxKey::kTagBytes + kHalf);
  return {client, transient, Bytes(box.begin(), box.end())};
}

bool KnockChecker::is_genuine(const Knock& knock, const CurveSecretKey& server) {
  const auto [entry, is_new] = shared_.try_emplace(knock.client);
  std::optional<BoxKey>& shared = entry->second;
  if (is_new) shared = BoxKey::between(knock.client, server);
  const std::optional<Bytes> text = shared ? shared->open(nonce_for(knock.transient), knock.box) : std::nullopt;
  return text && std::ranges::equal(*text, text_for(knock.transient));
}

}  // namespace breakwater
