// Encodes and decodes hints: frames whose loss costs only time. An echo is a ping that measures a round trip. With a
// request authenticator, a client tells a backup that it sent a request to the primary. Pure functions; any thread.
#pragma once

#include <optional>
#include <variant>

#include "core/request.hpp"
#include "crypto/hash/keyed_hash.hpp"

namespace breakwater {

struct StateRoot {
  SequenceNumber slot;
  Digest root;  // of the state and the log after that slot
};
struct Echo {
  std::uint64_t sent = 0;  // microseconds on the steady clock of the side that asks
  bool is_answer = false;
  std::optional<StateRoot> state = {};  // a recent state of the replica that sends it; only monitoring uses it
  std::uint64_t sync_us = 0;            // how long the sending replica's last disk sync took; 0 if there was none
  std::uint64_t process = 0;            // the identity of the sending process; see NodeParts
  bool sees_twins = false;              // the sender hears two processes with the receiver's key
  std::uint64_t round_trip_us = 0;      // from the sending replica to a quorum; 0 if it is unknown
};
// A request authenticator that the client sends straight to a backup, so that its channel authenticates it.
struct DirectAuth {
  RequestAuth request;
  MacKey key = {};         // the key for the MACs of this session's RelayedAuth to this backup
  ReplicaId primary = {};  // the replica to which the client sends the request
};
// A request authenticator that reaches a backup through the primary, so a MAC authenticates it.
struct RelayedAuth {
  ClientId client;
  ReplicaId backup;
  RequestAuth request;
  Digest mac = {};

  Digest expected_mac(const MacKey& key) const;  // over all other fields
};
using RelayedAuths = std::vector<RelayedAuth>;  // at most kMaxRequestsPerBatch

using Hint = std::variant<Echo, DirectAuth, RelayedAuths>;
Bytes encode_frame(const Echo& echo);
Bytes encode_frame(const DirectAuth& auth);
Bytes encode_frame(const RelayedAuths& auths);
// Returns nothing, at little cost, for a frame that is not a valid hint.
std::optional<Hint> decode_hint_frame(ByteView frame);

}  // namespace breakwater
