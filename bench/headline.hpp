// From the windows of `bench` to its answer: what Byzantine tolerance costs, and why. Only this file says which engines
// `bench` compares.
#pragma once

#include "bench/result.hpp"
#include "pbft/descriptor.hpp"
#include "raft/descriptor.hpp"

namespace breakwater::bench {

inline constexpr Kind kBaseline{&raft::kDescriptor, 3, false, false}, kProduct{&pbft::kDescriptor, 4, true, true};

// With one call in flight, or an open loop that all groups keep up with, a point compares the median latency. Any other
// compares throughput.
bool compares_latency(const MeasuredPoint& point);

// What the step from one case of a point to another costs. It refers to the point.
struct Cost {
  std::string_view what;  // "Byzantine tolerance", "the protocol", "signatures", ...
  const Measurement *from, *to;
  Estimate ratio;  // of the compared figure; above 1 if `to` is slower

  // Enough rounds, and an interval that spans at most a factor of two.
  bool is_reliable() const { return ratio.samples >= kMinRounds && ratio.high <= 2 * ratio.low; }
};
// Returns each step whose two ends were measured. The last one is the point's main result.
std::vector<Cost> costs_of(const MeasuredPoint& point);

// The highest offered rate at which a group kept up, with its p99 within a bound.
struct Sustained {
  std::string group;  // its title
  double per_s = 0;   // 0 if there was none
};

struct Headline {
  std::string sentence;
  Estimate ratio;                    // the first that the sentence names; zero if it names none
  std::size_t rounds = 0;            // behind its first interval
  std::vector<Sustained> sustained;  // for a curve over the load of an open loop
  std::vector<std::string> notes;    // what a reader must know to judge the figures, in whole sentences
  bool is_too_noisy = false;
};
// Returns nothing if no case was measured.
std::optional<Headline> headline_of(const Result& result, double p99_bound_ms);

// "no suite sold twice; replica 0 convicted; outage 85 ms (70 ms before the fault)"
std::string outcome_of(const Attack& attack);

}  // namespace breakwater::bench
