// The booking service's internal limits (docs/operate/limits.md). The public ones are in breakwater/booking.hpp.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "breakwater/booking.hpp"

namespace breakwater::booking {

inline ServiceSettings hold_settings(std::uint64_t max_seconds, std::uint64_t max_per_client) {
  return ServiceSettings().set(kMaxHoldSeconds, max_seconds).set(kMaxHoldsPerClient, max_per_client);
}

inline constexpr std::size_t kMaxOpenVoyages = 1'000'000;
// The waitlist places of one client on a voyage. All clients together have at most twice as many.
inline constexpr std::size_t kMaxWaitingPerVoyage = 10000;
// These limits count all jobs and shards ever named. Tokens and epochs must never repeat, so they are kept forever.
inline constexpr std::size_t kMaxJobs = 10000;
inline constexpr std::size_t kMaxShards = 10000;

// The longest refusal that may suggest a split stay (SplitView). The group must store each refusal for retries.
inline constexpr std::size_t kMaxSplitBytes = std::size_t{16} * 1024;

// Work costs on top of kWorkPerCommand. tests/booking/prices/ compares them with the instructions that commands take.
inline constexpr std::uint64_t kWorkPerSuiteListed = 10;  // so a client gets two pages in a slot
inline constexpr std::uint64_t kWorkPerSuiteOpened = 2;   // named, looked up and sorted
inline constexpr std::uint64_t kWorkPerVoyage = 4;        // for each voyage of a booking after the first
inline constexpr std::uint64_t kWorkPerPartyMember = 2;   // for each booking of a party after the first
inline constexpr std::uint64_t kWorkPerSplitVoyage = 3;   // for each voyage of each booking in a split stay
inline constexpr std::uint64_t kSearchStepsPerWork = 8;   // steps of a search or a merge that cost one unit

// The cost of opening a class. It includes merging the new suites with those that the voyage has.
constexpr std::uint64_t work_to_open(std::uint64_t new_suites, std::uint64_t old_suites) {
  return std::min(new_suites * kWorkPerSuiteOpened + old_suites / kSearchStepsPerWork, kMaxExtraWork);
}

}  // namespace breakwater::booking
