// What a state knows of the calls before it, for a model of calls that begins at that state.
#pragma once

#include <optional>

#include "core/sessions/call.hpp"
#include "core/sessions/expiring_table.hpp"
#include "crypto/hash/digest.hpp"

namespace breakwater::audit {

// Returns a digest of a call's commands, as far as a state keeps it. Its other bytes are zero.
Digest fingerprint_of(std::span<const ByteView> commands);

// Reads the leaves that replica/call_table.hpp describes. They name a call only by a digest, so the calls cannot be
// listed: the model asks for each one when it meets it. One thread.
class EarlierCalls {
 public:
  // Takes a leaf of the state, and ignores it unless it holds calls. Returns false if it does not decode.
  bool load_leaf(ByteView key, ByteView value);

  struct Outcome {
    Digest fingerprint;
    CallResult result;  // what later attempts get
    AgreedTime expiry;  // the replicas must remember the call until this time
  };
  // Returns the outcome of the call, even if that has expired since.
  std::optional<Outcome> find(ClientId client, const CallHeader& call) const;
  // Whether an attempt with this key and deadline was refused, because the deadline was too far ahead.
  bool was_too_far(ClientId client, const CallHeader& call) const;

 private:
  ExpiringTable records_{"c"}, reserve_{"r"}, far_deadlines_{"d"};
};

}  // namespace breakwater::audit
