// The number types and limits of the booking state. docs/booking.md explains them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace breakwater::booking {

using BookingNumber = std::uint64_t;
using Token = std::uint64_t;  // a job's fencing token: 1, 2, ... in the order of its leases; 0 is never granted
using Epoch = std::uint64_t;  // of the cluster, or of one shard; each begins at 0

// The name of a voyage, class, suite, shard, owner, job or candidate has 1 to 64 bytes of printable UTF-8.
inline constexpr std::size_t kMaxNameBytes = 64;
inline constexpr std::uint32_t kMaxSuitesPerClass = 10000;
inline constexpr std::uint32_t kMaxSuitesPerVoyage = 20000;
inline constexpr std::size_t kMaxPartySize = 16;
inline constexpr std::size_t kMaxWaitingPerVoyage = 10000;
inline constexpr std::size_t kMaxNamesPerOpen = 48;                  // for `open --names`
inline constexpr std::uint64_t kMaxTtlSeconds = 366ull * 24 * 3600;  // for leases, and for holds in any group
// These limits count all jobs and shards ever named. Tokens and epochs must never repeat, so they are kept forever.
inline constexpr std::size_t kMaxJobs = 10000;
inline constexpr std::size_t kMaxShards = 10000;

// Costs in addition to kWorkPerCommand. core/state_machine.hpp defines the unit and the limit per request.
inline constexpr std::uint64_t kWorkPerSuiteListed = 1;
inline constexpr std::uint64_t kWorkPerSuiteOpened = 2;  // named, looked up and sorted

}  // namespace breakwater::booking
