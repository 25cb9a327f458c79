// Checks whether the primary serves all clients fairly.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "core/request.hpp"

namespace breakwater::pbft {

// Tracks, for each waiting client, the work that went to others since its last turn. It counts one even share of that
// work, as if all clients had received the same. One thread. Bounded by the number of waiting clients.
class StarvationTracker {
 public:
  using Work = std::map<ClientId, std::uint64_t>;

  // Records one slot. Returns the largest amount of work that any client has missed. `clients` share the work.
  std::uint64_t proposed(const Work& served, std::span<const ClientId> left_out, std::size_t clients);
  void clear() { since_turn_.clear(); }

 private:
  Work since_turn_;
};

// One backup's check, based on Aardvark's fairness rule (Clement et al., NSDI '09). A primary that serves only its
// accomplices looks as busy as a correct one. But a correct primary takes waiting requests in turns until a slot is
// full. So if a slot leaves out a client whose request the primary must know by now, all of these must hold:
// - The slot is full.
// - The client has had a quarter of an even share of the slots since then. A correct primary gives that much even when
//   it lets others go first (request_queue.cpp, `take_batch`).
// - No client is left out for so long that others get several turns.
//
// Large requests have their own turns. They do not count towards a full slot, and never count as left out.
// One thread. Bounded by the number of clients.
class FairnessMonitor {
 public:
  explicit FairnessMonitor(std::uint32_t max_batch_requests) : max_batch_requests_(max_batch_requests) {}

  // Checks the primary's next slot. `left_out` lists the clients that have waited longer than their requests need to
  // reach the primary.
  void proposed(const Batch& batch, std::span<const ClientId> left_out);
  // Skips the next slot without checking it.
  void pass_over() { is_unfair_ = false; }
  // Others were served first in the last slot.
  bool is_unfair() const { return is_unfair_; }
  void left_view();

 private:
  std::size_t count_clients(std::span<const ClientId> left_out);

  const std::uint32_t max_batch_requests_;
  std::uint64_t requests_ = 0;                      // in all slots so far
  std::map<ClientId, std::uint64_t> last_request_;  // `requests_` after each client's last slot
  std::map<ClientId, std::uint64_t> owed_;          // work owed to the clients that are left out
  StarvationTracker starvation_;
  bool is_unfair_ = false;
};

}  // namespace breakwater::pbft
