// What replicas answer to clients.
#pragma once

#include <vector>

#include "core/bytes.hpp"
#include "core/ids.hpp"
#include "core/results.hpp"

namespace breakwater {

enum class ReplyStatus : std::uint8_t {
  executed = 0,       // `results` has one entry per command
  expired = 1,        // the request is too old: it cannot execute now, and whether it did is no longer known
  number_reused = 2,  // the number was executed with another body
  overloaded = 3,     // not admitted now: try again later; not an outcome
  redirected = 4,     // another replica orders requests: `leader`, if known; not an outcome
  key_refused = 5,    // the client was revoked, or has newer keys: the request did not run, and spent no number
};

// One replica's answer to one request. The channel authenticates it. With a signature, it can become part of a receipt.
// The signature is present if the replica still holds its reply statement for that slot.
struct Reply {
  ReplicaId replica;
  ClientId client;
  RequestNumber number;
  Digest request;  // digest of the request's body
  ReplyStatus status;
  ViewNumber view;          // the replica's current view, from which the client guesses the primary
  SequenceNumber sequence;  // the slot that executed the request; 0 unless `status` is executed
  Results results;
  std::optional<ReplicaId> leader;  // only when redirected

  // For a receipt: the replica's signature on `root`, the Merkle root of the slot's results, and this result's path.
  bool signed_reply = false;
  Digest root;
  Signature signature;
  std::uint32_t path_index = 0;
  std::uint32_t path_leaves = 0;
  std::vector<Digest> path;
};

}  // namespace breakwater
