// Checks signatures for one simulated replica in one configuration.
#pragma once

#include "crypto/roster.hpp"

namespace breakwater::sim {

// Simulated signatures depend only on their signer's name. This class adds the checks that real keys imply: a statement
// must belong to the roster's configuration, and a client's new key must be known. Its arguments must outlive it.
class MemberChecker final : public SignatureChecker {
 public:
  MemberChecker(const SignatureChecker& crypto, const Roster& roster) : crypto_(crypto), roster_(roster) {}

  bool verifies(const SignedStatement& s) const override {
    const bool is_clients = s.statement.signer.role == SignerRole::client;
    const Digest& name = is_clients ? roster_.group() : roster_.cluster();
    return crypto_.verifies(s) && s.statement.cluster == name && knows(s.statement.signer);
  }
  bool verifies_under(const PublicKey&, const SignedStatement& request) const override {
    return crypto_.verifies(request) && request.statement.cluster == roster_.group();
  }
  bool is_key_of(const Signatory& signer, const PublicKey& key) const override {
    const PublicKey* const known = roster_.key_of(signer);
    return known != nullptr && *known == key;
  }
  bool knows(const Signatory& signer) const override {
    return signer.version == KeyVersion(0) || roster_.key_of(signer) != nullptr;
  }

 private:
  const SignatureChecker& crypto_;
  const Roster& roster_;
};

}  // namespace breakwater::sim
