// For tests that do something with a simulated client's request before it is answered.
#pragma once

#include "lab/sim/cluster/cluster.hpp"

namespace breakwater::testing {

// Runs until the client has a request number and has signed this submission. The request is then on its way.
inline RequestPtr wait_until_signed(sim::Cluster& world, std::size_t submission) {
  constexpr std::uint64_t kTimeoutMs = 60'000;
  const RequestPtr& request = world.clients().submission(submission).request;
  for (std::uint64_t ms = 0; request == nullptr && ms < kTimeoutMs; ++ms) world.run_for(1);
  BW_ASSERT(request != nullptr);
  return request;
}

}  // namespace breakwater::testing
