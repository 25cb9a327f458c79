#include "crypto/authenticator.hpp"

#include <span>

#include "core/assert.hpp"
#include "core/mutant.hpp"

namespace breakwater {

namespace {

bool needs_signature(StatementKind kind) {
  if (kind == StatementKind::pre_prepare) return !mutant(Mutant::pre_prepare_unsigned);
  if (kind == StatementKind::view_change) return !mutant(Mutant::view_change_unsigned);
  return kind != StatementKind::request || !mutant(Mutant::client_unsigned);
}
bool signature_names_kind(StatementKind kind) {
  return kind != StatementKind::commit || !mutant(Mutant::no_domain_tag);
}

Authenticated dropped(RejectReason reason, const MessagePtr& message) {
  return {.dropped = reason, .dropped_message = message};
}

// A statement by a client or another replica must not be accepted as the sender's own.
bool is_signed_by(const SignedStatement& outer, ReplicaId sender) {
  const Signatory& signer = outer.statement.signer;
  return signer.role == SignerRole::replica && signer.id == sender.value;
}

}  // namespace

bool SignatureAuthenticator::verifies(const SignedStatement& s) const {
  if (!needs_signature(s.statement.kind)) return true;
  if (!signature_names_kind(s.statement.kind)) {
    SignedStatement as_prepare = s;  // as if both kinds signed the same bytes
    as_prepare.statement.kind = StatementKind::prepare;
    if (checker_.verifies(as_prepare)) return true;
  }
  return checker_.verifies(s);
}

Authenticated SignatureAuthenticator::authenticate(MessagePtr message, ReplicaId channel_sender) const {
  BW_ASSERT(message != nullptr);
  const auto* signed_message = dynamic_cast<const SignedMessage*>(message.get());
  if (signed_message == nullptr) {
    if (message->sender() != channel_sender) return dropped(RejectReason::sender_mismatch, message);
    return {.good = mint(std::move(message))};
  }
  const auto unprovable_fault = [&](RejectReason reason) {
    Authenticated result = dropped(reason, message);
    if (message->sender() == channel_sender) result.unprovable_fault = mint(UnprovableFault{std::move(message)});
    return result;
  };
  if (!signed_message->digests_match()) return unprovable_fault(RejectReason::digest_mismatch);

  std::vector<CarriedSignature> carried;
  signed_message->list_carried(carried, cluster_);
  std::span<const CarriedSignature> rest = carried;
  const bool has_outer = !rest.empty() && rest.front().carriage == SignatureScope::outer;
  if (has_outer) {
    const SignedStatement& outer = rest.front().signed_statement;
    if (!is_signed_by(outer, message->sender())) return dropped(RejectReason::sender_mismatch, message);
    if (!verifies(outer)) return unprovable_fault(RejectReason::bad_signature);
    rest = rest.subspan(1);
    if (is_sound_ && !is_sound_(*message)) return {.provable_fault = mint(ProvableFault{std::move(message)})};
  } else if (message->sender() != channel_sender) {
    return dropped(RejectReason::sender_mismatch, message);
  }

  // A failure under a later key proves nothing to others. It must not hide a proof further on, which a replica that
  // skipped this signature has found.
  std::optional<Authenticated> unproven;
  for (const CarriedSignature& item : rest) {
    const Signatory& signer = item.signed_statement.statement.signer;
    // Only the log says which keys clients got later, and this replica may be behind.
    const bool is_later_key = signer.role == SignerRole::client && signer.version != KeyVersion(0);
    const bool may_convict = has_outer && item.carriage == SignatureScope::covered && !is_later_key;
    if ((unproven && !may_convict) || verifies(item.signed_statement)) continue;
    if (may_convict) return {.provable_fault = mint(ProvableFault{std::move(message)})};
    if ((item.carriage != SignatureScope::covered || is_later_key) && !checker_.knows(signer)) {
      // Do not blame a sender for relaying a statement by a signer that we do not know. The sender may know more.
      unproven = dropped(
          signer.role == SignerRole::client ? RejectReason::unknown_client : RejectReason::unknown_sender, message);
    } else if (item.carriage != SignatureScope::covered) {
      unproven = dropped(RejectReason::bad_carried_signature, message);
    } else if (!has_outer) {  // only the channel identifies the sender, and that proves nothing to others
      unproven = dropped(RejectReason::bad_nested_signature, message);
    } else if (message->sender() != channel_sender) {  // a correct replica may have had its request authenticator
      unproven = dropped(RejectReason::not_permitted, message);
    } else {  // more than f liars could tell a correct replica another key of that version, so this convicts nobody
      unproven = unprovable_fault(RejectReason::bad_nested_signature);
    }
    if (!is_later_key) break;
  }
  if (unproven) return std::move(*unproven);
  return {.good = mint(std::move(message))};
}

std::expected<Verified<RequestPtr>, RejectReason> SignatureAuthenticator::authenticate(RequestPtr request) const {
  BW_ASSERT(request != nullptr);
  const SignedStatement signed_statement{request_statement(cluster_, *request), request->signature};
  if (!checker_.knows(signed_statement.statement.signer)) return std::unexpected(RejectReason::unknown_client);
  if (!checker_.verifies(signed_statement)) return std::unexpected(RejectReason::bad_signature);
  return mint(std::move(request));
}

Authenticated ChannelAuthenticator::authenticate(MessagePtr message, ReplicaId channel_sender) const {
  BW_ASSERT(message != nullptr);
  if (message->sender() != channel_sender) return dropped(RejectReason::sender_mismatch, message);
  return {.good = mint(std::move(message))};
}

std::expected<Verified<RequestPtr>, RejectReason> ChannelAuthenticator::authenticate(RequestPtr request) const {
  BW_ASSERT(request != nullptr);
  return mint(std::move(request));
}

}  // namespace breakwater
