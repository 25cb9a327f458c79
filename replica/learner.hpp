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

// It believes a slot if its certificate holds, and otherwise only if a weak quorum sent it. It believes a checkpoint if
// the chain names it, or a weak quorum does. It works in one configuration; its owner replaces it at a reconfiguration.
// One thread.
class Learner final : public Engine {
 public:
  static constexpr std::uint64_t kStuckTicks = 100;  // without a slot, until it takes a checkpoint instead
  // For Parts::max_lag: it takes a checkpoint only when members have answered without the slots that it needs.
  static constexpr std::uint64_t kNever = UINT64_MAX / 2;

  // What it refers to must outlive the learner, and the chain must not grow while the learner gets input.
  struct Parts {
    ReplicaId self;
    const Chain& chain;
    MembershipRecord membership;
    const EngineFactory& archive;                 // of the configuration in `membership`
    std::function<bool(ByteView record)> proves;  // checks a slot's certificate; empty if that configuration has none
    std::vector<ReplicaId> sources;               // members, and those who just left; empty if this replica has left
    bool joins_latest;  // it will vote in the latest configuration, so it must not execute that configuration's slots
    std::uint64_t max_lag;          // in slots; beyond this it takes a checkpoint, and doubles the limit
    bool wants_every_slot = false;  // a reader: it takes slots however slowly they come
    // A reader's own history digests. With these, it ignores the members whose history differs from its own.
    std::function<HistoryDigest(SequenceNumber)> history_digest = {};
  };
  Learner(Parts parts, const Recovered& recovered);

  // Differs from Parts::membership after a checkpoint of a later configuration was installed. The learner then does
  // nothing more.
  const MembershipRecord& membership() const { return parts_.membership; }
  struct Sources {
    std::size_t heard = 0, not_ahead = 0;          // those that answer, and those of them that claim no later slot
    std::size_t recent = 0;                        // those that have answered lately
    std::optional<SequenceNumber> quorum_at_most;  // a quorum of those has executed no later slot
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
    std::optional<std::uint64_t> heard;  // the tick
    bool leads = false;
    bool contradicts = false;          // its last history digest differed from this reader's
    bool lacks_next_slot = false;      // it is ahead, and has answered without the next slot
    bool has_left = false;             // it is outside the latest fault budget, so it is never part of a weak quorum
    std::deque<Snapshot> checkpoints;  // the last few that it named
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
  std::uint64_t requests_ = 0;  // sent so far
  std::uint64_t ticks_ = 0, answered_at_ = 0, next_request_at_ = 0, next_fetch_at_ = 0;
  std::uint64_t stuck_ticks_ = 0;
  std::optional<Snapshot> fetching_;
  bool has_moved_ = false;
  bool has_run_ = false;  // its owner has had the chance to replace it
};

}  // namespace breakwater
