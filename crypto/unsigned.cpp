#include "crypto/unsigned.hpp"

namespace breakwater {

Signature PlaceholderSigner::sign(const Statement&) {
  Signature placeholder;
  placeholder.bytes.fill(0xff);  // never a valid Ed25519 signature: its S is above the group's order
  return placeholder;
}

bool WaivingChecker::verifies(const SignedStatement& s) const {
  const bool is_request = s.statement.kind == StatementKind::request;
  if (is_request ? waived_.requests : waived_.votes) return true;
  return checker_.verifies(s);
}

}  // namespace breakwater
