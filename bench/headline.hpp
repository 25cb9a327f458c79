// From the windows of `bench` to its answer: what Byzantine tolerance costs, and why. Only this file says which engines
// `bench` compares.
#pragma once

#include "bench/cost.hpp"
#include "pbft/descriptor.hpp"
#include "raft/descriptor.hpp"

namespace breakwater::bench {

inline constexpr Kind kBaseline{&raft::kDescriptor, 3, false, false}, kProduct{&pbft::kDescriptor, 4, true, true};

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
  bool is_reliable = true;  // as in Cost, for all that the sentence names
};
// Returns nothing if no case was measured.
std::optional<Headline> headline_of(const Result& result, double p99_bound_ms);

// What follows a group's title: "sells no suite twice and convicts replica 0". The outage is not part of it.
std::string outcome_of(const Attack& attack);

}  // namespace breakwater::bench
