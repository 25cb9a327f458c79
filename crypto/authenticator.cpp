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

bool SignatureAuthenticator::verifies(const CarriedSignature& item) const {
  const SignedStatement& s = item.signed_statement;
  if (!needs_signature(s.statement.kind)) return true;
  if (!signature_names_kind(s.statement.kind)) {
    SignedStatement as_prepare = s;  // as if both kinds signed the same bytes
    as_prepare.statement.kind = StatementKind::prepare;
    if (checker_.verifies(as_prepare)) return true;
  }
  return item.verifies(checker_);
}

bool SignatureAuthenticator::has_its_signers_key(const CarriedSignature& item) const {
  return !item.key || checker_.is_key_of(item.signed_statement.statement.signer, *item.key);
}

Authenticated SignatureAuthenticator::authenticate(MessagePtr message, ReplicaId channel_sender) const {
  BW_ASSERT(message != nullptr);
  const auto* signed_message = dynamic_cast<const SignedMessage*>(message.get());
  if (signed_message == nullptr) {
    if (message->sender() != channel_sender) return dropped(RejectReason::sender_mismatch, message);
    return {.good = mark_verified(std::move(message))};
  }
  const auto unprovable_fault = [&](RejectReason reason) {
    Authenticated result = dropped(reason, message);
    if (message->sender() == channel_sender) result.fault = mark_verified(Fault{std::move(message), false});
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
    if (!verifies(rest.front())) return unprovable_fault(RejectReason::bad_signature);
    rest = rest.subspan(1);
    if (is_sound_ && !is_sound_(*message)) return {.fault = mark_verified(Fault{std::move(message), true})};
  } else if (message->sender() != channel_sender) {
    return dropped(RejectReason::sender_mismatch, message);
  }

  // This replica may be behind, and not know a client's newer key. So an unknown key proves no fault. The loop goes on
  // all the same, because a later signature may prove one.
  bool has_unknown_key = false;
  for (const CarriedSignature& item : rest) {
    const Signatory& signer = item.signed_statement.statement.signer;
    const bool is_covered = item.carriage == SignatureScope::covered;
    has_unknown_key = has_unknown_key || !has_its_signers_key(item);
    if (has_unknown_key && !is_covered) break;
    if (verifies(item)) continue;
    if (is_covered && has_outer) return {.fault = mark_verified(Fault{std::move(message), true})};
    if (is_covered) return dropped(RejectReason::bad_nested_signature, message);  // only the channel vouches for it
    if (checker_.knows(signer)) return dropped(RejectReason::bad_carried_signature, message);
    // Do not blame a sender for relaying a statement by a signer that we do not know. The sender may know more.
    return dropped(signer.role == SignerRole::client ? RejectReason::unknown_client : RejectReason::unknown_sender,
                   message);
  }
  if (has_unknown_key) return dropped(RejectReason::unknown_client, message);
  return {.good = mark_verified(std::move(message))};
}

std::expected<Verified<RequestPtr>, RejectReason> SignatureAuthenticator::authenticate(RequestPtr request) const {
  BW_ASSERT(request != nullptr);
  const CarriedSignature item = signature_of(*request, cluster_);
  if (!checker_.knows(item.signed_statement.statement.signer) || !has_its_signers_key(item))
    return std::unexpected(RejectReason::unknown_client);
  if (!item.verifies(checker_)) return std::unexpected(RejectReason::bad_signature);
  return mark_verified(std::move(request));
}

Authenticated ChannelAuthenticator::authenticate(MessagePtr message, ReplicaId channel_sender) const {
  BW_ASSERT(message != nullptr);
  if (message->sender() != channel_sender) return dropped(RejectReason::sender_mismatch, message);
  return {.good = mark_verified(std::move(message))};
}

std::expected<Verified<RequestPtr>, RejectReason> ChannelAuthenticator::authenticate(RequestPtr request) const {
  BW_ASSERT(request != nullptr);
  return mark_verified(std::move(request));
}

}  // namespace breakwater
