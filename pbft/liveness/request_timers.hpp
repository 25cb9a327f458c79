// The request timers of a backup: how long each client has waited, and the timeout after which the primary has failed.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "pbft/state/clock.hpp"

namespace breakwater::pbft {

// The timer of OSDI '99, section 4.4, kept for each client. It runs while the client has an undecided request, and
// restarts when any request of that client executes for the first time. The timeout doubles with each view that fails.
// It halves when no timer has reached a quarter of it for one whole timeout. So it never shrinks while a client starves
// (docs/design/timing.md, "Why no client starves").
//
// Time is in ticks, and passes only in tick(). One thread. Bounded by the number of waiting clients.
class RequestTimers {
 public:
  RequestTimers(const Config& config, const Clock& clock)
      : clock_(clock), shortest_(config.view_change_timeout_ticks), longest_(config.view_change_timeout_cap_ticks) {}

  // Advances the timers. `waiting` lists the clients that have an undecided request, in ascending order.
  void tick(std::span<const ClientId> waiting);
  void served(ClientId client) { waited_.erase(client); }
  // Stops all timers, and doubles the timeout if the view has failed, or some client waited through all of it.
  void close_view(bool has_failed);

  std::uint64_t timeout() const;
  std::uint64_t waited(ClientId client) const;
  bool has_expired() const { return longest_wait() >= timeout(); }
  // Whether some client has waited through all of this view so far.
  bool has_starved_a_client() const { return in_view_ > 0 && longest_wait() == in_view_; }

 private:
  std::uint64_t longest_wait() const;

  const Clock& clock_;
  const std::uint64_t shortest_, longest_;    // the bounds of the timeout
  std::uint64_t backed_off_ = shortest_;      // the current timeout, between those bounds
  std::uint64_t in_view_ = 0;                 // ticks since the last close_view()
  std::uint64_t without_long_wait_ = 0;       // ticks since a timer was last at a quarter of the timeout
  std::map<ClientId, std::uint64_t> waited_;  // the ticks that each waiting client has waited; at most in_view_
};

}  // namespace breakwater::pbft
