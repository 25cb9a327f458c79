// The engine of a replica that has no vote. It asks the members of the latest configuration for decided slots, or for
// a checkpoint if it is far behind. Newcomers and members that missed a reconfiguration catch up this way. Under PBFT
// it also subscribes to proposals and commits, so that it need not ask while it keeps up.
#pragma once

#include <deque>
#include <functional>

#include "core/engine/engine.hpp"
#include "core/engine/outbox.hpp"
#include "core/engine/pull.hpp"
#include "core/engine/slot_assembler.hpp"
#include "replica/reconfig/membership/membership_record.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater {

// A learner accepts a slot that has a valid certificate or, under an engine without certificates, that a weak quorum
// sent. It accepts a checkpoint from the chain of configurations, or one that a weak quorum reports. It works in one
// configuration; its owner replaces it at a reconfiguration. A reader is a learner that is no member. One thread.
class Learner final : public Engine {
 public:
  static constexpr std::uint64_t kStuckTicks = 100;  // after so long without a slot, it fetches a checkpoint instead
  // A value for Parts::max_lag: fetch a checkpoint only if members have answered that they lack the needed slots.
  static constexpr std::uint64_t kNever = UINT64_MAX / 2;

  // Whatever Parts refers to must outlive the learner, and the chain must not grow while the learner gets input.
  struct Parts {
    ReplicaId self;
    const Chain& chain;
    MembershipRecord membership;
    const EngineFactory& archive;                 // decodes the slots of the configuration in `membership`
    std::function<bool(ByteView record)> proves;  // checks a slot's certificate; empty if that configuration has none
    std::vector<ReplicaId> sources;  // whom to ask: members and recent leavers; empty if this replica has left
    bool joins_latest;  // it will vote in the latest configuration, so it must not execute that configuration's slots
    std::uint64_t max_lag;          // if more slots behind, it fetches a checkpoint, and doubles this limit
    bool wants_every_slot = false;  // set for a reader, which takes slots however slowly they come
    // For a reader: returns a digest of its own log up to a slot. The reader ignores members whose digest differs.
    std::function<HistoryDigest(SequenceNumber)> history_digest = {};
  };
  Learner(Parts parts, const Recovered& recovered);

  // Differs from Parts::membership once a later configuration's checkpoint is installed. The learner is idle then.
  const MembershipRecord& membership() const { return parts_.membership; }
  struct Sources {
    std::size_t heard = 0, not_ahead = 0;          // how many members answer; how many of them are not ahead
    std::size_t recent = 0;                        // how many have answered within kStuckTicks
    std::optional<SequenceNumber> quorum_at_most;  // a quorum of the recent ones has executed no slot above this
    bool contradict = false;                       // most members have another history than this reader
  };
  Sources sources() const;
  bool subscribes() const { return assembler_ != nullptr && wants_slots(); }

  std::expected<MessagePtr, RejectReason> admit(MessagePtr message, std::optional<ReplicaId> from) const override;
  std::optional<RejectReason> admit(const RequestHead&) const override { return RejectReason::not_leader; }
  bool step(Verified<MessagePtr> message) override;
  void submit(Verified<RequestPtr>, bool) override {}
  void tick(AgreedTime wall_clock) override;
  void executed(const Committed& slot, const Execution& execution) override;
  void end_at(SequenceNumber last) override { last_ = std::min(last_, last); }
  void fetched(SequenceNumber sequence, bool whole) override;
  void installed(bool ok) override;
  Ready finish_round() override;
  EngineStatus status(Detail detail = Detail::brief) const override;

 private:
  struct Source {
    SequenceNumber executed;
    std::optional<std::uint64_t> heard;  // the tick of its last answer
    bool leads = false;
    bool contradicts = false;          // its last history digest differed from this reader's
    bool lacks_next_slot = false;      // it is ahead, and has answered without the next slot
    bool has_left = false;             // it is not in the latest configuration, so it is never part of a weak quorum
    std::deque<Snapshot> checkpoints;  // the last few that this member has reported
  };
  struct Taken {
    Committed slot;
    Bytes record;
  };

  SequenceNumber taken() const { return delivered_.plus(waiting_.size()); }
  bool has_capacity() const { return wants_slots() && waiting_.size() < kMaxSlotsPerAnswer; }
  bool wants_slots() const { return taken() < last_ && !fetching_ && !has_moved_; }
  void ask(ReplicaId source, std::uint32_t window);
  void ask_for_slots();
  bool is_worth_asking(ReplicaId source) const;
  std::size_t witnesses_of(SequenceNumber n, const Digest& digest) const;
  bool are_slots_gone() const;
  std::uint64_t stuck_limit() const { return parts_.max_lag == kNever ? 3 * kStuckTicks : kStuckTicks; }
  bool is_far_behind() const { return group_executed() > taken().plus(parts_.max_lag); }
  bool needs_checkpoint() const;
  bool on_response(ReplicaId from, const CatchUpResponse& m);
  void take_slots(ReplicaId from, const CatchUpResponse& m);
  void take_pushed_slots();
  bool take_next(const Bytes& record);
  bool is_witnessed(ReplicaId from, SequenceNumber n, ByteView record);
  void deliver();
  SequenceNumber first_kept_at(SequenceNumber last) const;
  SequenceNumber group_executed() const;
  std::optional<Snapshot> best_checkpoint() const;
  bool has_diverged() const;
  void consider_fetch();

  Parts parts_;
  const ChainEntry& chain_entry_;
  const std::uint32_t weak_;                        // of the latest configuration
  const std::shared_ptr<SlotAssembler> assembler_;  // only in the latest configuration; may be null
  Outbox outbox_;
  std::map<ReplicaId, Source> sources_;
  SequenceNumber last_;  // it takes no slot beyond this one
  SequenceNumber delivered_, executed_, oldest_archived_;
  SequenceNumber may_end_;     // nothing more is delivered until this slot has executed
  std::deque<Taken> waiting_;  // the slots after delivered_
  std::map<SequenceNumber, std::map<ReplicaId, Digest>> witnesses_;
  Pull pull_;
  std::uint64_t requests_ = 0;  // how many requests were sent so far
  std::uint64_t ticks_ = 0, answered_at_ = 0, next_request_at_ = 0, next_fetch_at_ = 0;
  std::uint64_t stuck_ticks_ = 0;
  std::optional<Snapshot> fetching_;
  bool has_moved_ = false;
  bool has_run_ = false;  // a round has ended, so the owner has had a chance to replace this learner
};

}  // namespace breakwater
