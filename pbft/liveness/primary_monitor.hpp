// How a backup judges its primary.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "core/admission/fair_order.hpp"
#include "core/admission/request_queue.hpp"
#include "core/engine.hpp"
#include "pbft/config.hpp"
#include "pbft/liveness/fairness_monitor.hpp"
#include "pbft/liveness/primary_term.hpp"

namespace breakwater::pbft {

// A primary may keep clients waiting and yet never miss a timeout. So a backup keeps one total of all behaviour that no
// correct primary shows, and doubts the primary when the total is too high (docs/protocol.md, "View change"). One
// thread.
class PrimaryMonitor {
 public:
  // In ticks of the request clock.
  struct Time {
    std::uint64_t now, timeout, round_trip = 0;

    // The longest time that the primary may take to answer a message when nothing is queued before it.
    std::uint64_t longest_way() const { return timeout / 16 + round_trip; }
  };
  // What a backup sees of its primary in one tick.
  struct Sight {
    std::uint64_t passed;  // ticks since the last call; more than one if this backup was too busy to tick
    bool counts;           // the request clock is running
    bool follows;          // this backup is not catching up
    bool may_propose;      // the window has room
    bool in_flight;        // the next slot is in progress
    bool owes_word;        // the next slot lacks only a message from the primary
    bool cooldown;         // the primary may be idle or slower
    bool has_lost_one;     // another replica waits in a later view and no longer votes in this one
  };

  explicit PrimaryMonitor(const Config& config)
      : turns_(config.max_batch_requests), lead_(config.view_change_timeout_ticks) {}

  // Call it for each proposal, in slot order. `can_tell` means that this backup is not catching up.
  void proposed(const Batch& batch, const RequestQueue& requests, Time time, bool can_tell);
  void tick(const Sight& sight, const RequestQueue& requests, Time time);
  // The primary sent something that no correct primary sends, but this backup cannot prove that to others.
  void lied() {
    lied_ = true;
    why_ = "its primary lies";
  }
  // Whether the primary has led long enough. This does not mean that it did anything wrong.
  bool is_turn_over() const;
  // Whether another replica should lead, provided that f others agree. They may not agree at the same moment, so a
  // doubt lasts for one timeout. After a lie, it lasts for the whole view.
  bool doubts() const { return blames() || is_turn_over(); }
  bool blames() const { return doubt_ticks_ > 0 || lied_; }
  std::string_view why() const { return blames() ? why_ : lead_.why(); }
  // Resets the judgement for the next view.
  void left_view();

 private:
  static constexpr std::uint64_t kFault = 4;  // a tick with a fault weighs as much as this many good ticks

  bool is_crowded(Time time) const { return time.now < crowded_until_; }
  static bool somebody_waits(const RequestQueue& requests, Time time);
  static bool withholds(const Sight& sight, const RequestQueue& requests, Time time);
  std::string_view fault(const Sight& sight, const RequestQueue& requests, Time time);
  std::string_view find_reason(const Sight& sight, const RequestQueue& requests, Time time);
  bool has_changed_lines(ClientId client, const RequestQueue& requests, Time time);
  std::vector<ClientId> waiting(const RequestQueue& requests, Time time, bool large);
  void judge_large(const Batch& batch, const RequestQueue& requests, Time before);

  struct Line {
    bool takes_long;
    std::uint64_t since;  // 0 if this backup never saw the client change lines
  };

  FairnessMonitor turns_;
  PrimaryTerm lead_;
  std::map<ClientId, Line> lines_;  // for the clients that sent requests in this view
  // The accounts that a correct primary must have for the clients in the line for large requests (RequestQueue).
  FairOrder<ClientId> large_;
  std::vector<ClientId> large_waiting_;
  bool is_large_unfair_ = false;
  std::uint64_t large_idle_ticks_ = 0;  // for how long that line had no turn
  std::uint64_t faults_ = 0;
  std::string_view last_fault_;
  std::uint64_t unsaid_ticks_ = 0, idle_ticks_ = 0;  // how long the primary has owed a message, or not proposed
  std::uint64_t pauses_ = 0;                         // ticks in which it did either, minus the other ticks
  std::uint64_t last_proposal_ = 0;                  // when it arrived
  std::uint64_t crowded_until_ = 0;                  // crowded: far more requests wait than many slots can hold
  std::string_view why_;                             // the reason for the doubt, which lasts doubt_ticks_ more
  std::uint64_t doubt_ticks_ = 0;
  bool lied_ = false;
};

}  // namespace breakwater::pbft
