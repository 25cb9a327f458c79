// The harbor of a measurement.
#pragma once

#include "bench/rung.hpp"
#include "harbor/harbor.hpp"

namespace breakwater {

struct BenchHarborNeeds {
  std::uint32_t desks = 1;
  bool fault_injection = false;
  std::uint32_t attackers = 0;  // among the desks, the last ones: they may do what any desk may, and no more
};
// Of its own kind: the settings are the product's, but for what the rung leaves out, and every client but the attackers
// may send what its payload takes. Throws UserError.
Harbor make_bench_harbor(const bench::Rung& rung, const BenchHarborNeeds& needs, const std::filesystem::path& dir);

}  // namespace breakwater
