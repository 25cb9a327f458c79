// Lets a port recognise an admitted key in a flood of handshakes, without a key exchange. Internal to net/.
#pragma once

#include <map>

#include "crypto/box.hpp"

namespace breakwater {

// A knock: the client's key | a box that only this client and this server can make, for this connection's transient
// key. It earns an early turn and nothing else; the handshake still proves the key. It shows an eavesdropper who
// connects, so a client knocks only after an attempt has failed. A server that knows no knocks ignores them.
struct Knock {
  CurvePublicKey client, transient;
  Bytes box;
};

// Costs one key exchange.
Bytes knock_bytes(const CurveKeyPair& client, const CurvePublicKey& server, const CurvePublicKey& transient);
Knock read_knock(ByteView bytes, const CurvePublicKey& transient);

// Checks the knocks at one server key. Each client key costs one key exchange, the first time. One thread.
class KnockChecker {
 public:
  // The caller guarantees that `knock.client` is admitted; that bounds the memory and the work.
  bool is_genuine(const Knock& knock, const CurveSecretKey& server);

 private:
  std::map<CurvePublicKey, std::optional<BoxKey>> shared_;
};

}  // namespace breakwater
