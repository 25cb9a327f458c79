// Compares the groups that were measured under one load (a point), to show what each feature costs, as a ratio.
#pragma once

#include "bench/result.hpp"

namespace breakwater::bench {

// Whether the case's speed shows in its latency, and not in its throughput. That is so when the load sets the
// throughput: with one call in flight, or an open loop that the group keeps up with.
bool is_judged_by_latency(const Measurement& measured);

// How much slower one case is than another that lacks one feature. It holds pointers into the MeasuredPoint.
struct Cost {
  std::string_view what;  // "Byzantine tolerance", "the protocol", "signatures", ...
  const Measurement *from, *to;
  Estimate ratio;  // of the median latencies or of the throughputs; above 1 if `to` is slower

  bool compares_latency() const { return is_judged_by_latency(*to); }
  // Both cases are valid, and the estimate is reliable.
  bool is_reliable() const { return ratio.is_reliable() && !from->invalid_reason() && !to->invalid_reason(); }
};

// Returns the cost of each feature whose two cases can be compared: both were measured, both or neither kept up with an
// open loop, and both or neither met the fault. The last cost is the point's main result.
std::vector<Cost> costs_of(const MeasuredPoint& point);

}  // namespace breakwater::bench
