// What a replica's work costs on a real processor, in nanoseconds: from bench_micro, on one machine.
// tests/sim/costs_test.cpp measures their ratios again.
#pragma once

#include <cstdint>

namespace breakwater::sim::costs {

inline constexpr std::uint64_t kVerify = 50'000;        // ed25519_verify
inline constexpr std::uint64_t kSign = 17'000;          // ed25519_sign
inline constexpr std::uint64_t kKnown = 500;            // a signature that was verified before
inline constexpr std::uint64_t kMessage = 2'000;        // one message in or out: socket, frame, gate
inline constexpr std::uint64_t kByte = 2;               // of a message: decoded or encoded, copied, hashed
inline constexpr std::uint64_t kTransaction = 250'000;  // synced: the loop waits for the disk
inline constexpr std::uint64_t kRecord = 5'000;         // read from the store, or written
inline constexpr std::uint64_t kStoredByte = 2;

}  // namespace breakwater::sim::costs
