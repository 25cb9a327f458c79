// The authenticators: they check who sent a message or request, and are the only classes that create Verified<T>.
#pragma once

#include <expected>
#include <functional>

#include "core/reject_reason.hpp"
#include "core/verified.hpp"
#include "crypto/signed_message.hpp"
#include "crypto/signer.hpp"

namespace breakwater {

// The result of authentication: the message is good, or it convicts its sender, or it is dropped.
struct Authenticated {
  std::optional<Verified<MessagePtr>> good = {};
  std::optional<Verified<Fault>> fault = {};  // set together with `dropped` if the fault is not provable
  std::optional<RejectReason> dropped = {};
  MessagePtr dropped_message = nullptr;  // for traces; set with `dropped`

  bool convicts() const { return fault && (*fault)->is_provable; }
};

// Authenticates a replica's input before its engine sees it. One thread.
class GateAuthenticator : public Authenticator {
 public:
  virtual ~GateAuthenticator() = default;
  // Checks who sent a message. `channel_sender` is the replica whose authenticated channel it came over.
  virtual Authenticated authenticate(MessagePtr message, ReplicaId channel_sender) const = 0;
  // The caller guarantees that request.digest was recomputed, and that the request came over its client's channel.
  virtual std::expected<Verified<RequestPtr>, RejectReason> authenticate(RequestPtr request) const = 0;
};

// Checks signatures with `checker`, which it does not own. One thread.
class SignatureAuthenticator final : public GateAuthenticator {
 public:
  // `is_sound` says whether a correct replica could sign this body, ignoring the signatures inside it. It runs after
  // the outer signature is verified and before the others, so that one bad frame cannot cause thousands of checks.
  using Soundness = std::function<bool(const Message&)>;
  SignatureAuthenticator(const SignatureChecker& checker, Digest cluster, Soundness is_sound = nullptr)
      : checker_(checker), cluster_(cluster), is_sound_(std::move(is_sound)) {}

  // A message from another sender than the channel's peer is accepted only if that sender has signed it as a whole.
  Authenticated authenticate(MessagePtr message, ReplicaId channel_sender) const override;
  std::expected<Verified<RequestPtr>, RejectReason> authenticate(RequestPtr request) const override;

 private:
  bool verifies(const CarriedSignature& item) const;
  bool has_its_signers_key(const CarriedSignature& item) const;

  const SignatureChecker& checker_;
  Digest cluster_;
  Soundness is_sound_;
};

// For the crash fault model: trusts everything that the peer of an authenticated channel says. Any thread.
class ChannelAuthenticator final : public GateAuthenticator {
 public:
  Authenticated authenticate(MessagePtr message, ReplicaId channel_sender) const override;
  std::expected<Verified<RequestPtr>, RejectReason> authenticate(RequestPtr request) const override;
};

// Trusts members by their channel, and clients only by their signature. With it, the benchmark measures what signed
// requests alone cost. One thread.
class SignedRequestAuthenticator final : public GateAuthenticator {
 public:
  SignedRequestAuthenticator(const SignatureChecker& checker, Digest cluster) : signatures_(checker, cluster) {}
  Authenticated authenticate(MessagePtr message, ReplicaId channel_sender) const override {
    return channel_.authenticate(std::move(message), channel_sender);
  }
  std::expected<Verified<RequestPtr>, RejectReason> authenticate(RequestPtr request) const override {
    return signatures_.authenticate(std::move(request));
  }

 private:
  ChannelAuthenticator channel_;
  SignatureAuthenticator signatures_;
};

}  // namespace breakwater
