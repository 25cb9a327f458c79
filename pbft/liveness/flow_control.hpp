// Flow control: limits how many slots a primary proposes at once, and how far ahead a backup votes.
#pragma once

#include <map>

#include "pbft/liveness/requests.hpp"
#include "pbft/normal_case.hpp"

namespace breakwater::pbft {

// Decides when a primary opens its next slot, and with which requests.
class Proposer {
 public:
  Proposer(const Config& config, const Clock& clock, const Decisions& decisions, const SlotLog& log, const Voter& voter,
           NormalCase& normal_case, Requests& requests)
      : config_(config),
        clock_(clock),
        decisions_(decisions),
        log_(log),
        voter_(voter),
        normal_case_(normal_case),
        requests_(requests),
        batcher_(config.max_batch_requests, config.pipeline, config.tick_us) {}

  // Proposes as many slots as are due, if this replica may propose.
  void propose_batches();
  // Call when a view begins.
  void forget_proposals() { batcher_.forget_proposals(); }
  std::uint64_t wake_time_us() const { return batcher_.wake_time_us(clock_.timing()); }

 private:
  std::optional<SequenceNumber> next_slot() const;

  const Config& config_;
  const Clock& clock_;
  const Decisions& decisions_;
  const SlotLog& log_;
  const Voter& voter_;
  NormalCase& normal_case_;
  Requests& requests_;
  Batcher batcher_;  // its open slots are those of the current view
};

// Holds the proposals that a backup may not vote on yet.
//
// A correct primary runs only a few slots ahead of what it has delivered, and is seldom further ahead of a backup. A
// Byzantine primary could skip one slot and get all other slots in the window prepared, each with as much work as it
// can hold. The next primary would have to get them all executed, and the group would stall for minutes.
class EarlyProposals {
 public:
  EarlyProposals(const Config& config, const Clock& clock, const Decisions& decisions, const SlotLog& log,
                 FaultDetector& fault_detector, Outbox& outbox)
      : config_(config),
        clock_(clock),
        decisions_(decisions),
        log_(log),
        fault_detector_(fault_detector),
        outbox_(outbox) {}

  bool may_vote_on(SequenceNumber n) const;
  // Returns why an otherwise valid proposal cannot be held, or nothing.
  std::optional<RejectReason> refusal(const PrePrepare& m) const;
  // Keeps a proposal for later. Returns false, and reports the primary, if another one is held for that slot.
  bool hold(const PrePrepare& m);
  // Removes and returns the held proposal with the lowest slot, if this replica may vote on it now; otherwise null.
  std::shared_ptr<const PrePrepare> take_due();
  void clear() { held_.clear(); }
  ResourceUsage resource_usage() const;

 private:
  std::size_t bytes_ahead() const;

  const Config& config_;
  const Clock& clock_;
  const Decisions& decisions_;
  const SlotLog& log_;
  FaultDetector& fault_detector_;
  Outbox& outbox_;
  // Proposals of the current view, at most a checkpoint interval above the high watermark, and within kMaxBytesAhead.
  std::map<SequenceNumber, std::shared_ptr<const PrePrepare>> held_;
};

}  // namespace breakwater::pbft
