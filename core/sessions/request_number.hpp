// A request number has two parts: a session of its client, and a position in that session (docs/design/requests.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/ids.hpp"

namespace breakwater {

// Session 0 belongs to the processes that share a client's counter file. Each other session belongs to one process.
using SessionId = StrongId<struct SessionIdTag, std::uint16_t>;
inline constexpr SessionId kSharedSession{0};

inline constexpr int kPositionBits = 48;
inline constexpr std::uint64_t kMaxPosition = (std::uint64_t{1} << kPositionBits) - 1;

constexpr SessionId session_of(RequestNumber number) {
  return SessionId(static_cast<std::uint16_t>(number.value >> kPositionBits));
}
constexpr std::uint64_t position_of(RequestNumber number) { return number.value & kMaxPosition; }
// The caller guarantees position <= kMaxPosition.
constexpr RequestNumber number_in(SessionId session, std::uint64_t position) {
  return RequestNumber(std::uint64_t{session.value} << kPositionBits | position);
}
// The highest number of the session to which `number` belongs.
constexpr RequestNumber end_of_session(RequestNumber number) { return RequestNumber(number.value | kMaxPosition); }

// The request numbers of one client that can no longer execute (are spent), because its sessions have moved on.
struct SpentNumbers {
  std::vector<RequestNumber> floors;  // the highest spent number of each listed session, ascending
  std::uint64_t elsewhere = 0;        // the highest spent position in all other sessions

  static SpentNumbers all() { return {{}, kMaxPosition}; }
  bool contains(RequestNumber number) const {
    const auto floor = std::ranges::lower_bound(floors, number_in(session_of(number), 0));
    const bool is_listed = floor != floors.end() && session_of(*floor) == session_of(number);
    return is_listed ? number <= *floor : position_of(number) <= elsewhere;
  }
};

}  // namespace breakwater
