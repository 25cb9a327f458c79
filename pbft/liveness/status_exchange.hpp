// Sends this replica's statuses: what it has and lacks. A status echoes the last one of its receiver, so the receiver
// can tell what is lost from what is still under way.
#pragma once

#include "pbft/liveness/catch_up.hpp"
#include "pbft/liveness/pacemaker.hpp"

namespace breakwater::pbft {

class StatusExchange {
 public:
  // The numbers of the first statuses that followed this replica's messages for one slot in the current view. A peer
  // that echoes such a number has that message, or has lost it.
  struct SlotMarks {
    std::uint64_t after_prepare = UINT64_MAX;  // or after the primary's proposal
    std::uint64_t after_commit = UINT64_MAX;
  };

  StatusExchange(const Config& config, const Clock& clock, const Mode& mode, const ViewState& view,
                 const Decisions& decisions, const SlotLog& log, const ViewChanges& view_changes, const Peers& peers,
                 const Requests& requests, const StateFetch& state_fetch, CatchUp& catch_up, const Pacemaker& pacemaker,
                 Outbox& outbox)
      : config_(config),
        clock_(clock),
        mode_(mode),
        view_(view),
        decisions_(decisions),
        log_(log),
        view_changes_(view_changes),
        peers_(peers),
        requests_(requests),
        state_fetch_(state_fetch),
        catch_up_(catch_up),
        pacemaker_(pacemaker),
        outbox_(outbox) {}

  void tick();
  void on_status(const Status& m);
  // Without `to`, to all peers.
  void send(std::optional<ReplicaId> to = std::nullopt) { send(make_status(), to); }
  void send_at_next_tick() { next_at_ = clock_.ticks(); }
  // Sends it when a status interval has passed since the last one to that peer.
  void send_soon(ReplicaId to) { sent_[to].is_due = true; }
  // The replica is about to move to another view.
  void close_view() { in_view_ = {}; }

  std::uint64_t last_number() const { return number_; }
  // The number of the first status that named the current view; UINT64_MAX before it is sent.
  std::uint64_t first_in_view() const { return in_view_.first; }
  SlotMarks marks_of(SequenceNumber n) const { return in_view_.slots.contains(n) ? in_view_.slots.at(n) : SlotMarks{}; }

 private:
  bool is_busy() const;
  Status make_status();
  void mark_slots();
  void send(Status status, std::optional<ReplicaId> to);

  const Config& config_;
  const Clock& clock_;
  const Mode& mode_;
  const ViewState& view_;
  const Decisions& decisions_;
  const SlotLog& log_;
  const ViewChanges& view_changes_;
  const Peers& peers_;
  const Requests& requests_;
  const StateFetch& state_fetch_;
  CatchUp& catch_up_;
  const Pacemaker& pacemaker_;
  Outbox& outbox_;
  std::uint64_t number_ = 0;   // of the last status; it only grows
  std::uint64_t next_at_ = 0;  // the tick of the next status to all
  struct Sent {
    std::uint64_t number = 0, at = 0;  // the last status to one peer, and its tick
    bool is_due = false;               // the peer gets the next one early
  };
  std::map<ReplicaId, Sent> sent_;  // for the other members
  struct InView {
    std::uint64_t first = UINT64_MAX;           // see first_in_view()
    std::map<SequenceNumber, SlotMarks> slots;  // at most those that the log held at the last status
    bool has_complained = false;                // at the last tick
  } in_view_;                                   // since the view number last changed
};

}  // namespace breakwater::pbft
