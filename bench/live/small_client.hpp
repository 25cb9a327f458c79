// Measures what one small client costs the busy ones, and how long it waits beside them.
#pragma once

#include "bench/live/load.hpp"
#include "bench/live/run_case.hpp"

namespace breakwater {

// Runs `load` for `timing.windows` pairs of windows. In one window of each pair, the desk `name` has one request in
// flight. The load must not use that desk. Throws what BenchLoad throws, and ExperimentFailed if a request of the desk
// gets no answer.
bench::SmallClient measure_small_client(const ClusterDir& cluster, const std::string& name, BenchLoad& load,
                                        std::uint32_t calls_in_flight, const BenchTiming& timing);

}  // namespace breakwater
