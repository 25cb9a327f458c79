// Sends this replica's status messages, which tell peers what it has and lacks. Each status repeats (echoes) the number
// of the last status from its receiver, so the receiver can tell a lost message from one that is still in transit.
#pragma once

#include "pbft/liveness/catch_up.hpp"
#include "pbft/liveness/pacemaker.hpp"

namespace breakwater::pbft {

class StatusExchange {
 public:
  // For one slot, the number of the first status that this replica sent after each of its votes in the current view. A
  // peer that echoes that number has either received the vote or lost it.
  struct SlotMarks {
    std::uint64_t after_prepare = UINT64_MAX;  // for the primary: after its proposal
    std::uint64_t after_commit = UINT64_MAX;
  };

  StatusExchange(const Config& config, const Clock& clock, const Mode& mode, const ViewState& view,
                 const Decisions& decisions, const SlotLog& log, const ViewChangeLog& view_change_log,
                 const Peers& peers, const Requests& requests, const StateFetch& state_fetch, CatchUp& catch_up,
                 const Pacemaker& pacemaker, Outbox& outbox)
      : config_(config),
        clock_(clock),
        mode_(mode),
        view_(view),
        decisions_(decisions),
        log_(log),
        view_change_log_(view_change_log),
        peers_(peers),
        requests_(requests),
        state_fetch_(state_fetch),
        catch_up_(catch_up),
        pacemaker_(pacemaker),
        outbox_(outbox) {}

  void tick();
  void on_status(const Status& m);
  // Sends a status now: to `to`, or else to all peers.
  void send(std::optional<ReplicaId> to = std::nullopt) { send(make_status(), to); }
  void send_at_next_tick() { next_at_ = clock_.ticks(); }
  // Sends the peer a status as soon as one status interval has passed since the last one to it.
  void send_soon(ReplicaId to) { sent_[to].is_due = true; }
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
  const ViewChangeLog& view_change_log_;
  const Peers& peers_;
  const Requests& requests_;
  const StateFetch& state_fetch_;
  CatchUp& catch_up_;
  const Pacemaker& pacemaker_;
  Outbox& outbox_;
  std::uint64_t number_ = 0;   // the number of the last status; it only grows
  std::uint64_t next_at_ = 0;  // the tick of the next status to all
  struct Sent {
    std::uint64_t number = 0, at = 0;  // the last status to one peer, and its tick
    bool is_due = false;               // the peer gets its next status early
  };
  std::map<ReplicaId, Sent> sent_;  // for the other members
  struct InView {
    std::uint64_t first = UINT64_MAX;           // see first_in_view()
    std::map<SequenceNumber, SlotMarks> slots;  // only slots that the log held at the last status
    bool has_complained = false;                // whether this replica wanted another primary at the last tick
  } in_view_;                                   // reset whenever the view number changes
};

}  // namespace breakwater::pbft
