// Decides which slots an archive drops. Both engines and the learner use it.
#pragma once

#include <algorithm>

#include "core/ids.hpp"

namespace breakwater {

// At most so many old slots are dropped for each new one. More than 1, so that a lowered retention takes effect.
inline constexpr int kMaxExpiredAtOnce = 16;

// Call it when the slot `newest` goes into the archive. No slot on the disk is older than `oldest`, which is 0 for an
// empty archive. It calls `drop` for the slots before `first_kept`, and moves `oldest` past them.
void expire_slots(SequenceNumber& oldest, SequenceNumber newest, SequenceNumber first_kept, auto&& drop) {
  if (oldest == SequenceNumber(0)) oldest = newest;
  for (int i = 0; i < kMaxExpiredAtOnce && oldest < first_kept; ++i, oldest = oldest.next()) drop(oldest);
}

inline SequenceNumber first_kept(SequenceNumber newest, std::uint64_t retention) {
  return SequenceNumber(newest.value - std::min(newest.value, retention) + 1);
}

}  // namespace breakwater
