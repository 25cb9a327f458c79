// Skips signatures, so that their cost can be measured. Only clusters that are configured for benchmarks use this, and
// they are unfit for anything else (sdk/config/cluster_config.hpp: BenchSettings).
#pragma once

#include "crypto/signer.hpp"

namespace breakwater {

// Selects the signatures that are neither made nor checked.
struct WaivedSignatures {
  bool votes = false;     // all that replicas sign: pre-prepares, prepares, commits, checkpoints, replies, ...
  bool requests = false;  // what clients sign
};

// Returns the same bytes for every statement, and proves nothing. The bytes are not zero, because engines read zero as
// "not signed yet".
class PlaceholderSigner final : public Signer {
 public:
  explicit PlaceholderSigner(Signatory identity) : identity_(identity) {}
  Signature sign(const Statement&) override {
    Signature placeholder;
    placeholder.bytes.fill(0xff);  // never a valid Ed25519 signature: its S is above the group's order
    return placeholder;
  }
  Signatory identity() const override { return identity_; }

 private:
  Signatory identity_;
};

// Accepts waived signatures without a check, and passes the rest to `checker`, which must outlive it. One thread.
class WaivingChecker final : public SignatureChecker {
 public:
  WaivingChecker(const SignatureChecker& checker, WaivedSignatures waived) : checker_(checker), waived_(waived) {}
  bool verifies(const SignedStatement& signed_statement) const override {
    const bool is_waived = signed_statement.statement.kind == StatementKind::request ? waived_.requests : waived_.votes;
    return is_waived || checker_.verifies(signed_statement);
  }
  bool verifies_under(const PublicKey& key, const SignedStatement& request) const override {
    return waived_.requests || checker_.verifies_under(key, request);
  }
  bool is_key_of(const Signatory& signer, const PublicKey& key) const override {
    return checker_.is_key_of(signer, key);
  }
  bool knows(const Signatory& signer) const override { return checker_.knows(signer); }

 private:
  const SignatureChecker& checker_;
  WaivedSignatures waived_;
};

}  // namespace breakwater
