#include "net/transport/admission_token.hpp"

#include <algorithm>

namespace breakwater {

namespace {

// One half of the transient key is in the nonce, and the other half in the box.
constexpr std::size_t kHalf = TransportPublicKey::kSize / 2;

ByteView text_for(const TransportPublicKey& transient) { return transient.view().last(kHalf); }

BoxKey::Nonce nonce_for(const TransportPublicKey& transient) {
  const Bytes bytes = Writer().raw(as_bytes("KNOCK---")).raw(transient.view().first(kHalf)).take();
  return BoxKey::Nonce::from(bytes).value_or(BoxKey::Nonce{});
}

}  // namespace

Bytes admission_token_bytes(const TransportKeyPair& client, const TransportPublicKey& server,
                            const TransportPublicKey& transient) {
  const std::optional<BoxKey> shared = BoxKey::between(server, client.secret_key);
  if (!shared) return {};
  return Writer().fixed(client.public_key).raw(shared->seal(nonce_for(transient), text_for(transient))).take();
}

AdmissionToken read_admission_token(ByteView bytes, const TransportPublicKey& transient) {
  Reader in(bytes);
  const TransportPublicKey client =
      TransportPublicKey::from(in.raw(TransportPublicKey::kSize)).value_or(TransportPublicKey{});
  const ByteView box = in.raw(BoxKey::kTagBytes + kHalf);
  return {client, transient, Bytes(box.begin(), box.end())};
}

bool AdmissionTokenChecker::takes(const AdmissionToken& admission_token, const TransportSecretKey& server,
                                  Clock::time_point now) {
  const auto [entry, is_new] = clients_.try_emplace(admission_token.client);
  auto& [shared, next_admission_token] = entry->second;
  if (is_new) shared = BoxKey::between(admission_token.client, server);
  if (!shared || now < next_admission_token) return false;
  const std::optional<Bytes> text = shared->open(nonce_for(admission_token.transient), admission_token.box);
  if (!text || !std::ranges::equal(*text, text_for(admission_token.transient))) return false;
  next_admission_token = now + std::chrono::seconds(1);
  return true;
}

void AdmissionTokenChecker::on_connected(const TransportPublicKey& client) {
  if (const auto found = clients_.find(client); found != clients_.end()) found->second.next_admission_token = {};
}

}  // namespace breakwater
