// The bookings that the dashboard sends: it opens a voyage, and two desks race for each of its suites.
#pragma once

#include <list>

#include "sdk/client/cluster_client.hpp"

namespace breakwater::gateway {

// One thread.
class DemoLoad {
 public:
  // `pause` is between two races. Throws UserError, as does step().
  DemoLoad(const ClusterDir& cluster, std::uint32_t suites, std::chrono::milliseconds pause);

  // Works for some milliseconds. Returns one sentence when it has ended.
  std::optional<std::string> step();
  const std::string& voyage() const { return voyage_; }

 private:
  void race();

  const std::uint32_t suites_;
  const std::chrono::milliseconds pause_;
  const std::uint64_t first_booking_;
  const std::string voyage_;
  std::list<ClusterClient> clients_;
  std::vector<ClusterClient*> all_;  // the operator, then the desks
  bool is_open_ = false;
  std::uint32_t raced_ = 0, waiting_ = 1, sold_ = 0, unknown_ = 0;
  ClientProxy::Clock::time_point next_race_;
};

}  // namespace breakwater::gateway
