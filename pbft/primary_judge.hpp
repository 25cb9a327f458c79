// What a backup holds against its primary.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "pbft/config.hpp"
#include "pbft/turn_monitor.hpp"
#include "pbft/turn_to_lead.hpp"
#include "replication/engine.hpp"
#include "replication/fair_order.hpp"
#include "replication/request_queue.hpp"

namespace breakwater::pbft {

// A primary may keep clients waiting and yet never be late. So a backup keeps one account of whatever no correct
// primary does, and doubts it when that was too much (docs/protocol.md, "View change"). One thread.
class PrimaryJudge {
 public:
  // By the clock of requests, in ticks.
  struct Time {
    std::uint64_t now, timeout;

    // How long it may take, at most, until the primary has answered what it was sent, if nothing stands before it.
    std::uint64_t longest_way() const { return timeout / 16; }
  };
  // What a backup sees of it in one tick.
  struct Sight {
    std::uint64_t passed;  // ticks since the last one: more than one where this backup had no time for them
    bool counts;           // the clock of requests runs
    bool follows;          // this backup does not catch up
    bool may_propose;      // the window has room
    bool in_flight;        // the next slot is
    bool owes_word;        // nothing but the primary's own is missing to decide the next slot
    bool recess;           // it may be idle, and slower
    bool has_lost_one;     // another replica waits in a later view, and votes in this one no more
  };

  explicit PrimaryJudge(const Config& config)
      : turns_(config.max_batch_requests), lead_(config.view_change_timeout_ticks) {}

  // On each proposal, in the order of their slots. `can_tell`: this backup follows.
  void proposed(const Batch& batch, const RequestQueue& requests, Time time, bool can_tell);
  void tick(const Sight& sight, const RequestQueue& requests, Time time);
  // It said what no correct primary says, with nothing that would prove it to others.
  void lied() {
    lied_ = true;
    why_ = "its primary lies";
  }
  // Nothing is wrong with it.
  bool is_turn_over() const;
  // Another one should lead, if f others find so too: they need not find it in the same moment, so it holds for one
  // timeout; a lie for the whole view.
  bool doubts() const { return blames() || is_turn_over(); }
  bool blames() const { return doubt_ticks_ > 0 || lied_; }
  std::string_view why() const { return blames() ? why_ : lead_.why(); }
  // Of the view that follows nothing is known yet.
  void left_view();

 private:
  static constexpr std::uint64_t kFault = 4;  // a tick with a fault, in ticks without

  bool is_crowded(Time time) const { return time.now < crowded_until_; }
  static bool somebody_waits(const RequestQueue& requests, Time time);
  static bool withholds(const Sight& sight, const RequestQueue& requests, Time time);
  std::string_view fault(const Sight& sight, const RequestQueue& requests, Time time);
  std::string_view find_reason(const Sight& sight, const RequestQueue& requests, Time time);
  bool has_changed_lines(ClientId client, const RequestQueue& requests, Time time);
  std::vector<ClientId> waiting(const RequestQueue& requests, Time time, bool great);
  void judge_great(const Batch& batch, const RequestQueue& requests, Time before);

  struct Line {
    bool takes_long;
    std::uint64_t since;  // 0: as long as this backup has seen it
  };

  TurnMonitor turns_;
  TurnToLead lead_;
  std::map<ClientId, Line> lines_;  // of those that asked in this view
  // Of the great ones' line (RequestQueue) the primary's accounts, as they must be: of those that wait.
  FairOrder<ClientId> great_;
  std::vector<ClientId> great_waiting_;
  bool is_great_unfair_ = false;
  std::uint64_t great_idle_ticks_ = 0;  // for how long that line had no turn
  std::uint64_t faults_ = 0;
  std::string_view last_fault_;
  std::uint64_t unsaid_ticks_ = 0, idle_ticks_ = 0;  // for how long it has owed its word, and withheld proposals
  std::uint64_t pauses_ = 0;                         // ticks in which it did, less those in which it did not
  std::uint64_t last_proposal_ = 0;                  // when
  std::uint64_t crowded_until_ = 0;                  // far more waits than fits into many slots
  std::string_view why_;                             // it doubts, for so many more ticks
  std::uint64_t doubt_ticks_ = 0;
  bool lied_ = false;
};

}  // namespace breakwater::pbft
