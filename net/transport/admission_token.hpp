// Lets a port recognise an admitted key in a flood of handshakes, without a key exchange. Internal to net/.
#pragma once

#include <chrono>
#include <map>

#include "crypto/transport_key.hpp"

namespace breakwater {

// Layout: the client's key | a box that only this client and this server can make, for this connection's transient key.
// A token only earns an early turn; the handshake still proves the key. It shows an eavesdropper who connects, so a
// client sends one only after an attempt has failed.
struct AdmissionToken {
  TransportPublicKey client, transient;
  Bytes box;
};

// Costs one key exchange.
Bytes admission_token_bytes(const TransportKeyPair& client, const TransportPublicKey& server,
                            const TransportPublicKey& transient);
AdmissionToken read_admission_token(ByteView bytes, const TransportPublicKey& transient);

// Checks the tokens for one server key. Each client key costs one key exchange, the first time. One thread.
class AdmissionTokenChecker {
 public:
  using Clock = std::chrono::steady_clock;

  // Returns true if the token is genuine and counts. Its owner may leave the turn unused, and an eavesdropper may
  // repeat it. So after one token counts, that key's tokens are ignored for a second, or until its connection is open.
  // The caller guarantees that `admission_token.client` is admitted; that bounds the memory and the work.
  bool takes(const AdmissionToken& admission_token, const TransportSecretKey& server, Clock::time_point now);
  void on_connected(const TransportPublicKey& client);

 private:
  struct ClientState {
    std::optional<BoxKey> shared;
    Clock::time_point next_admission_token;
  };
  std::map<TransportPublicKey, ClientState> clients_;
};

}  // namespace breakwater
