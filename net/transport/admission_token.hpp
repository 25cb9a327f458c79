// Lets a port recognise an admitted key in a flood of handshakes, without a key exchange. Internal to net/.
#pragma once

#include <chrono>
#include <map>

#include "crypto/box.hpp"

namespace breakwater {

// A knock: the client's key | a box that only this client and this server can make, for this connection's transient
// key. It earns an early turn and nothing else; the handshake still proves the key. It shows an eavesdropper who
// connects, so a client knocks only after an attempt has failed. A server that knows no knocks ignores them.
struct AdmissionToken {
  CurvePublicKey client, transient;
  Bytes box;
};

// Costs one key exchange.
Bytes admission_token_bytes(const CurveKeyPair& client, const CurvePublicKey& server, const CurvePublicKey& transient);
AdmissionToken read_admission_token(ByteView bytes, const CurvePublicKey& transient);

// Checks the knocks at one server key. Each client key costs one key exchange, the first time. One thread.
class AdmissionTokenChecker {
 public:
  using Clock = std::chrono::steady_clock;

  // Whether the knock is genuine and counts. Its owner may waste the turn, and an eavesdropper may repeat it. So after
  // one that counts, the key's knocks mean nothing for a second, or until that connection has come in.
  // The caller guarantees that `knock.client` is admitted; that bounds the memory and the work.
  bool takes(const AdmissionToken& admission_token, const CurveSecretKey& server, Clock::time_point now);
  void on_connected(const CurvePublicKey& client);

 private:
  struct ClientState {
    std::optional<BoxKey> shared;
    Clock::time_point next_admission_token;
  };
  std::map<CurvePublicKey, ClientState> clients_;
};

}  // namespace breakwater
