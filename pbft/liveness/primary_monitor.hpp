// How a backup monitors its primary.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "core/admission/fair_scheduler.hpp"
#include "core/admission/request_queue.hpp"
#include "core/engine.hpp"
#include "pbft/config.hpp"
#include "pbft/liveness/fairness_monitor.hpp"
#include "pbft/liveness/primary_term.hpp"

namespace breakwater::pbft {

// A primary may keep clients waiting and yet never miss a timeout. So a backup keeps one total of all behaviour that no
// correct primary shows, and suspects the primary when the total is too high (docs/protocol.md, "View change"). One
// thread.
class PrimaryMonitor {
 public:
  // In ticks of the request clock.
  struct Time {
    std::uint64_t now, timeout, round_trip = 0;

    // The longest time that the primary may take to answer a message when nothing is queued before it.
    std::uint64_t max_response_time() const { return timeout / 16 + round_trip; }
  };
  // What a backup sees of its primary in one tick.
  struct Observation {
    std::uint64_t passed;            // ticks since the last call; more than one if this backup was too busy to tick
    bool counts;                     // the request clock is running
    bool follows;                    // this backup is not catching up
    bool may_propose;                // the window is not full
    bool in_flight;                  // the next slot is in progress
    bool awaits_primary;             // the next slot lacks only a message from the primary
    bool cooldown;                   // the primary may be idle or slower
    bool has_replica_in_later_view;  // another replica waits in a later view and no longer votes in this one
  };

  explicit PrimaryMonitor(const Config& config)
      : fairness_(config.max_batch_requests), term_(config.view_change_timeout_ticks) {}

  // Call it for each proposal, in slot order. `is_caught_up` means that this backup is not catching up.
  void proposed(const Batch& batch, const RequestQueue& requests, Time time, bool is_caught_up);
  void tick(const Observation& observation, const RequestQueue& requests, Time time);
  // The primary sent something that no correct primary sends, but this backup cannot prove that to others.
  void record_misbehavior() {
    misbehaved_ = true;
    why_ = "its primary lies";
  }
  // Whether the primary has led long enough. This does not mean that it did anything wrong.
  bool is_term_over() const;
  // Whether another replica should lead, provided that f others agree. They may not agree at the same moment, so a
  // suspicion lasts for one timeout. After a lie, it lasts for the whole view.
  bool suspects_primary() const { return blames() || is_term_over(); }
  bool blames() const { return suspicion_ticks_ > 0 || misbehaved_; }
  std::string_view why() const { return blames() ? why_ : term_.why(); }
  // Resets the monitor for the next view.
  void left_view();

 private:
  static constexpr std::uint64_t kFault = 4;  // a tick with a fault weighs as much as this many good ticks

  bool is_overloaded(Time time) const { return time.now < overloaded_until_; }
  static bool has_overdue_request(const RequestQueue& requests, Time time);
  static bool withholds(const Observation& observation, const RequestQueue& requests, Time time);
  std::string_view fault(const Observation& observation, const RequestQueue& requests, Time time);
  std::string_view find_reason(const Observation& observation, const RequestQueue& requests, Time time);
  bool has_changed_queues(ClientId client, const RequestQueue& requests, Time time);
  std::vector<ClientId> waiting(const RequestQueue& requests, Time time, bool large);
  void check_large_fairness(const Batch& batch, const RequestQueue& requests, Time before);

  struct QueueMembership {
    bool has_slow_commands;
    std::uint64_t since;  // 0 if this backup never saw the client change queues
  };

  FairnessMonitor fairness_;
  PrimaryTerm term_;
  std::map<ClientId, QueueMembership> memberships_;  // for the clients that sent requests in this view
  // The accounts that a correct primary must have for the clients in the queue for large requests (RequestQueue).
  FairScheduler<ClientId> large_;
  std::vector<ClientId> large_waiting_;
  bool is_large_unfair_ = false;
  std::uint64_t large_idle_ticks_ = 0;  // for how long that queue had no turn
  std::uint64_t faults_ = 0;
  std::string_view last_fault_;
  std::uint64_t awaiting_primary_ticks_ = 0,
                idle_ticks_ = 0;        // how long the primary has owed a message, or not proposed
  std::uint64_t pauses_ = 0;            // ticks in which it did either, minus the other ticks
  std::uint64_t last_proposal_ = 0;     // when it arrived
  std::uint64_t overloaded_until_ = 0;  // crowded: far more requests wait than many slots can hold
  std::string_view why_;                // the reason for the suspicion, which lasts suspicion_ticks_ more
  std::uint64_t suspicion_ticks_ = 0;
  bool misbehaved_ = false;
};

}  // namespace breakwater::pbft
