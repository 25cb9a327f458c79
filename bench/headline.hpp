// Turns the measurements of `bench` into its one-sentence answer, and the notes that qualify it. Only this file says
// which engines `bench` compares.
#pragma once

#include "bench/result.hpp"
#include "pbft/descriptor.hpp"
#include "raft/descriptor.hpp"

namespace breakwater::bench {

inline constexpr GroupKind kBaseline{&raft::kDescriptor, 3, false, false}, kProduct{&pbft::kDescriptor, 4, true, true};

// The highest offered rate at which a group kept up, with its p99 within a bound.
struct Sustained {
  std::string group;  // the group's title
  double per_s = 0;   // 0 if it kept up with no rate
};

struct Headline {
  std::string sentence;
  Estimate ratio;                    // the first ratio in the sentence; zero if it has none
  std::size_t rounds = 0;            // how many rounds the sentence's first figure is based on
  std::vector<Sustained> sustained;  // for a curve over the load of an open loop
  std::vector<std::string> notes;    // what a reader must know to judge the figures, in whole sentences
  bool is_too_noisy = false;
  bool is_reliable = true;  // Cost::is_reliable() holds for every figure in the sentence
};
// Returns nothing if no case was measured.
std::optional<Headline> headline_of(const Result& result, double p99_bound_ms);

// Describes how a group came through a fault, apart from the outage: "sells no suite twice and convicts replica 0".
std::string outcome_of(const AttackOutcome& attack);

}  // namespace breakwater::bench
