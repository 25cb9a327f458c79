#include "bench/live/region_links.hpp"

#include <cmath>

namespace breakwater {

std::map<ReplicaId, SetLinkFaults> region_links(const std::vector<ReplicaId>& ids, const bench::Delays& delays,
                                                LinkFault common) {
  const auto delayed = [&](double ms) {
    return LinkFault{static_cast<std::uint32_t>(std::ceil(ms)), common.jitter_ms, common.loss_ppm, common.kbit_per_s};
  };
  std::map<ReplicaId, SetLinkFaults> requests;
  for (std::size_t from = 0; from < ids.size(); ++from) {
    requests[ids[from]].clients = delayed(delays.client[from]);
    for (std::size_t to = 0; to < ids.size(); ++to) {
      if (to != from) requests[ids[from]].links[ids[to]] = delayed(delays.between[from][to]);
    }
  }
  return requests;
}

}  // namespace breakwater
