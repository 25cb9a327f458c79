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
inline constexpr std::array kStepNames = {"the fourth replica", "the third phase", "signed votes", "signed requests"};
inline constexpr std::array<std::uint32_t, 4> kCurveLoads = {1, 16, 64, 256};  // commands in flight

// A load under which the headline compares the engines.
struct HeadlineLoad {
  const char *title, *description;
  const char *ratio_key, *raft_key, *pbft_key;  // in the JSON
  std::uint32_t outstanding;
  bool bundling = true;

  bool compares_latency() const { return outstanding == 1; }  // and otherwise throughput
  BenchCase on(const Kind& kind) const { return {.kind = kind, .outstanding = outstanding, .bundling = bundling}; }
};
inline constexpr HeadlineLoad kBusyLoad{
    .title = "A few busy clients",
    .description = "4 clients have 256 calls in flight. Calls that wait together share a signature.",
    .ratio_key = "ratio",
    .raft_key = "raft_per_s",
    .pbft_key = "pbft_per_s",
    .outstanding = 256};
inline constexpr HeadlineLoad kIndependentLoad{
    .title = "Many independent clients",
    .description = "16 clients have 64 calls in flight. Each call has its own signature.",
    .ratio_key = "independent_ratio",
    .raft_key = "raft_independent_per_s",
    .pbft_key = "pbft_independent_per_s",
    .outstanding = 64,
    .bundling = false};
inline constexpr HeadlineLoad kSingleCall{
    .title = "One call at a time",
    .description = "The median time that an otherwise idle group takes to answer.",
    .ratio_key = "latency_ratio",
    .raft_key = "raft_latency_us",
    .pbft_key = "pbft_latency_us",
    .outstanding = 1};
inline constexpr std::array kHeadlineLoads = {kBusyLoad, kIndependentLoad, kSingleCall};

// Whether the case has one of kHeadlineLoads. Only the curve needs the other cases of a round.
bool is_compared(const BenchCase& bench_case);

// Returns a point with one sample for each counted window of the case.
CurvePoint curve_point_of(const Measurement& measured);

// Summarizes `rounds` into `result.cases`, and fills the headline and the curve. `rounds` must hold each of kRaftToPbft
// under each of kHeadlineLoads, with one window for each round. If one of these is invalid, so are the others of its
// round, so that all figures come from the same rounds. Without a round, it does nothing.
void compare_engines(Result& result, std::vector<Measurement> rounds);

}  // namespace breakwater::bench
