// The settings and internal limits of the booking service. docs/booking.md explains them. The limits of single commands
// are in breakwater/booking.hpp.
#pragma once

#include <cstddef>
#include <cstdint>

#include "breakwater/state_machine.hpp"

namespace breakwater::booking {

// How long a hold may last, and how many holds one client may have at a time.
inline constexpr ServiceSetting kMaxHoldSeconds{"max_hold_seconds", 7 * 24 * 3600};
inline constexpr ServiceSetting kMaxHoldsPerClient{"max_holds_per_client", 100};
inline ServiceSettings hold_settings(std::uint64_t max_seconds, std::uint64_t max_per_client) {
  return ServiceSettings().set(kMaxHoldSeconds, max_seconds).set(kMaxHoldsPerClient, max_per_client);
}

inline constexpr std::size_t kMaxWaitingPerVoyage = 10000;
// These limits count all jobs and shards ever named. Tokens and epochs must never repeat, so they are kept forever.
inline constexpr std::size_t kMaxJobs = 10000;
inline constexpr std::size_t kMaxShards = 10000;

// Costs in addition to kWorkPerCommand. kMaxExtraWork must be enough to show the largest voyage in one piece.
inline constexpr std::uint64_t kWorkPerSuiteListed = 1;
inline constexpr std::uint64_t kWorkPerSuiteOpened = 2;  // named, looked up and sorted

}  // namespace breakwater::booking
