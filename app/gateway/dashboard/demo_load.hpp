// The bookings that the dashboard sends: it opens a voyage and sells its suites. Two desks race for a few of them.
#pragma once

#include <list>

#include "sdk/client/cluster_client.hpp"

namespace breakwater::gateway {

// One thread.
class DemoLoad {
 public:
  // `pause` is between two suites. Throws UserError, as does step().
  DemoLoad(const ClusterDir& cluster, std::uint32_t suites, std::chrono::milliseconds pause);

  // Works for some milliseconds. Returns one sentence when it has ended.
  std::optional<std::string> step();
  const std::string& voyage() const { return voyage_; }

  // For an attack. A lie about two buyers needs both of them in one slot, and no other request before them.
  bool can_race() const { return offered_ + kRacesInAttack <= suites_; }
  void wait_for_answers(std::chrono::milliseconds timeout);
  void race_next() {
    races_until_ = offered_ + kRacesInAttack;
    next_offer_ = {};
  }

 private:
  static constexpr std::uint32_t kRacesInAttack = 6;  // a Raft liar needs some time to be elected
  void offer_suite();

  const std::uint32_t suites_;
  const std::chrono::milliseconds pause_;
  const std::uint64_t first_booking_;
  const std::string voyage_;
  std::list<ClusterClient> clients_;
  std::vector<ClusterClient*> all_;  // the operator, then the desks
  bool is_open_ = false;
  std::uint32_t offered_ = 0, races_until_ = 0, asked_ = 0, waiting_ = 1, sold_ = 0, unknown_ = 0;
  ClientProxy::Clock::time_point next_offer_;
};

}  // namespace breakwater::gateway
