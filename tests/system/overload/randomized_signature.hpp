// Makes any number of valid Ed25519 signatures on one message, as a dishonest signer can.
#pragma once

#include "crypto/keys.hpp"

namespace breakwater::overload {

// Each `salt` gives a different signature. A correct signer has only one signature per message, so a receiver must
// verify each of these despite its cache. The caller guarantees that crypto_init() was called.
Signature randomized_signature(const Seed& seed, ByteView message, std::uint64_t salt);

}  // namespace breakwater::overload
