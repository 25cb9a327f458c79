// Checks signatures for one simulated replica, and charges processor time for each check.
#pragma once

#include "faults/sim/crypto/fake_crypto.hpp"

namespace breakwater::sim {

// Caches valid signatures as the production checker does, because a liar would try to defeat that cache. One thread.
class MeteredChecker final : public SignatureChecker {
 public:
  explicit MeteredChecker(const FakeCrypto& crypto) : crypto_(crypto) {}

  bool verifies(const SignedStatement& s) const override {
    const Digest key = hash("held", s.statement.encode(), s.signature.view());
    if (held_.contains(key)) {
      crypto_.charge(costs::kKnown);
      return true;
    }
    crypto_.charge(costs::kVerify);
    if (!crypto_.verifies(s)) return false;
    held_.insert(key);
    return true;
  }

 private:
  const FakeCrypto& crypto_;
  mutable DigestCache held_{8192};
};

}  // namespace breakwater::sim
