// Decides when a view ends, and who leads next (docs/design/timing.md, "Judging the primary"). Deviations from OSDI
// '99, sections 4.4 and 4.5.2: a backup leaves only if f others complain too; it also complains of a primary that is
// slower than usual; and a primary leads only for a limited time, its tenure, as in SmartBFT (Barger et al., 2021).
#pragma once

#include "pbft/liveness/complaint_budget.hpp"
#include "pbft/liveness/latency_monitor.hpp"
#include "pbft/liveness/request_timers.hpp"
#include "pbft/liveness/requests.hpp"
#include "pbft/liveness/state_fetch.hpp"
#include "pbft/state/view_change_log.hpp"

namespace breakwater::pbft {

// Why the replica should leave its view now, and which view it should ask for.
struct Departure {
  ViewChangeReason reason;
  ViewNumber next;                                  // above the current view
  std::optional<SignedStatement> resignation = {};  // the primary's own view-change, to pass on, if that is the reason
};

// Runs the timers, relays waiting requests again, and says when to leave a view. It never changes the view itself.
// Safety does not depend on it, because a replica may leave a view at any time.
class Pacemaker {
 public:
  Pacemaker(const Config& config, const Clock& clock, const Mode& mode, const ViewState& view,
            const Decisions& decisions, const SlotLog& log, const ViewChangeLog& view_change_log,
            const FaultDetector& fault_detector, const Voter& voter, const Peers& peers, Requests& requests,
            const StateFetch& state_fetch)
      : config_(config),
        clock_(clock),
        mode_(mode),
        view_(view),
        decisions_(decisions),
        log_(log),
        view_change_log_(view_change_log),
        fault_detector_(fault_detector),
        voter_(voter),
        peers_(peers),
        requests_(requests),
        state_fetch_(state_fetch),
        timers_(config, clock),
        latency_(config),
        budget_(config.quorums) {}

  // --- events

  // `passed_ticks` is what Clock::tick() has returned.
  void tick(std::uint64_t passed_ticks);
  // Call at the start of each round, when the clock has its new Timing.
  void begin_round();
  // Call when a client itself tells this replica of a request that has not executed, and that the primary should have.
  void time_request(const RequestKey& request);
  void note_execution(const BatchPtr& batch, const Execution& execution);
  // Call when a fetched state is installed. It may include the timed requests.
  void forget_requests() { latency_.forget_requests(); }
  // Call when the current view decides a slot.
  void note_progress() { tenure_.decided_at = clock_.ticks(); }
  // Starts the timer for the new-view, once a quorum asks for the view that this replica is changing to.
  void await_new_view();
  void close_view(ViewChangeReason reason);
  // For fault injection only: lets a Byzantine primary keep leading after the end of its tenure.
  void set_overstays(bool overstays) { overstays_ = overstays; }

  // --- decisions

  std::optional<Departure> departure() const;
  // Whether the view ends because the primary hands over, not because it failed, as far as this replica can tell.
  bool is_hand_over_planned() const;
  // Whether a quarter of the time for the new-view has passed.
  bool is_new_view_late() const;
  // Both go into the status message: whether this replica wants another primary, and whether it would lead badly.
  bool complains() const { return voter_.must_resign() || complaint() != ViewChangeReason::none; }
  bool declines_lead() const { return is_unfit_to_lead() || !peers_.hears_quorum(); }

  ViewChangeReason last_reason() const { return last_reason_; }
  // Whether a view change is disrupting service. A planned hand-over does not count, unless it takes long.
  bool is_interrupted() const;

 private:
  ViewChangeReason own_reason_to_leave() const;
  ViewChangeReason complaint() const;
  bool complains_of_slowness() const;
  bool do_others_complain() const;
  bool is_tenure_over() const;
  std::uint64_t leading_ticks() const;
  bool has_work() const;
  bool is_behind_by(std::uint64_t slots) const;
  ViewNumber next_eligible_view() const;
  bool can_lead(ViewNumber view) const;
  bool wants_to_lead(ReplicaId id) const;
  bool is_barred_from_leading(ReplicaId id) const;
  bool is_unfit_to_lead() const;

  const Config& config_;
  const Clock& clock_;
  const Mode& mode_;
  const ViewState& view_;
  const Decisions& decisions_;
  const SlotLog& log_;
  const ViewChangeLog& view_change_log_;
  const FaultDetector& fault_detector_;
  const Voter& voter_;
  const Peers& peers_;
  Requests& requests_;
  const StateFetch& state_fetch_;
  RequestTimers timers_;    // they run only while this replica votes in a view, and keeps up
  LatencyMonitor latency_;  // likewise, and only at a backup
  ComplaintBudget budget_;
  // The current view's times, in ticks. Reset whenever the view number changes.
  struct Tenure {
    std::uint64_t asked_at = 0;                      // when the view number changed
    std::optional<std::uint64_t> new_view_deadline;  // set once a quorum has asked for this view or a later one
    std::uint64_t working_ticks = 0;                 // how long the view has been running with work to do
    std::optional<std::uint64_t> decided_at;         // when the view last decided a slot
  } tenure_;
  SequenceNumber stable_at_last_tick_;                               // the low watermark at the last tick
  ViewChangeReason last_reason_ = ViewChangeReason::before_restart;  // why the view number last changed
  bool overstays_ = false;                                           // false in a correct replica
};

}  // namespace breakwater::pbft
