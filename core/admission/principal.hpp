// A principal is a peer or a client that gives a replica work. This file says how they share the replica's processor.
#pragma once

#include <compare>
#include <cstdint>

#include "core/admission/fair_scheduler.hpp"
#include "core/ids.hpp"

namespace breakwater {

// A peer or a client. The public key with which it connects determines which one it is.
struct Principal {
  bool is_replica;
  std::uint32_t id;

  static Principal of(ReplicaId replica) { return {true, replica.value}; }
  static Principal of(ClientId client) { return {false, client.value}; }
  auto operator<=>(const Principal&) const = default;
};

// All clients together weigh as much as one peer. So however many clients flood, each peer's votes get as much of the
// processor as all of them. A principal that needs less than its share leaves the rest to others.
template <>
class FairScheduler<Principal> {
 public:
  void enter(const Principal& principal);
  void leave(const Principal& principal);
  std::optional<Principal> next();
  void charge(const Principal& principal, std::uint64_t cost);

 private:
  using Side = std::optional<std::uint32_t>;  // a peer's id, or kClients for all clients together
  static constexpr Side kClients = std::nullopt;
  static Side side_of(const Principal& principal) { return principal.is_replica ? Side(principal.id) : kClients; }

  FairScheduler<Side> sides_;
  FairScheduler<std::uint32_t> clients_;
};

}  // namespace breakwater
