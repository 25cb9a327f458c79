// Hints as frames, on any connection. Losing one costs only time. Pure functions; any thread.
#pragma once

#include <optional>
#include <variant>

#include "core/request.hpp"

namespace breakwater {

struct StateRoot {
  SequenceNumber slot;
  Digest root;  // of the state and the log after that slot
};
struct Echo {
  std::uint64_t sent = 0;  // microseconds on the steady clock of the side that asks
  bool is_answer = false;
  std::optional<StateRoot> state = {};  // a recent state of the replica that sends it; only monitoring uses it
  std::uint64_t sync_us = 0;            // how long the last sync of that replica took; 0 if there was none
};
using Hint = std::variant<Echo, RequestAuth>;
Bytes encode_frame(const Echo& echo);
Bytes encode_frame(const RequestAuth& request_auth);
// Returns nothing for any other frame. That check is cheap.
std::optional<Hint> decode_hint_frame(ByteView frame);

}  // namespace breakwater
