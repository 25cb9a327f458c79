// From the rounds of `bench` to its answer: what Byzantine tolerance costs, and why.
#pragma once

#include <array>

#include "bench/result.hpp"

namespace breakwater::bench {

// From Raft to PBFT. Each kind differs from the one before it in one thing.
inline constexpr std::array<Kind, 5> kRaftToPbft = {{{Protocol::raft, 3, false, false},
                                                     {Protocol::raft, 4, false, false},
                                                     {Protocol::pbft, 4, false, false},
                                                     {Protocol::pbft, 4, true, false},
                                                     {Protocol::pbft, 4, true, true}}};
// The commands in flight at which latency and throughput are compared, and those of the curve.
inline constexpr std::uint32_t kLightLoad = 1, kFullLoad = 256;
inline constexpr std::array<std::uint32_t, 4> kCurveLoads = {kLightLoad, 16, 64, kFullLoad};

// Returns a point with one sample for each counted window of the case.
CurvePoint curve_point_of(const Measurement& measured);

// Summarizes `rounds` into `result.cases`, and fills the headline, the costs and the curve. `rounds` must hold each
// kind of kRaftToPbft under light and full load. All have one window for each round. If one of these is invalid, so are
// the others of its round, so that all figures come from the same rounds. Without a round, it does nothing.
void compare_engines(Result& result, std::vector<Measurement> rounds);

}  // namespace breakwater::bench
