// The crash-fault engine: Raft with pre-vote, check-quorum, read-index and snapshots (Ongaro, "Consensus: bridging
// theory and practice", 2014). It trusts every message of a member.
#pragma once

#include "raft/follower.hpp"
#include "raft/invariants.hpp"
#include "raft/journal_records.hpp"
#include "raft/leader.hpp"
#include "raft/relay.hpp"

namespace breakwater::raft {

// One replica's engine. It has no state but its parts (raft/README.md), and hands each input to one of them. When the
// handler has returned, adopt_role() makes the parts fit the role that the Election now has. One thread.
class RaftEngine final : public Engine {
 public:
  // The error names the journal record that does not decode.
  static std::expected<std::unique_ptr<RaftEngine>, std::string> create(const Config& config,
                                                                        const Recovered& recovered);
  RaftEngine(const RaftEngine&) = delete;

  std::expected<MessagePtr, RejectReason> admit(MessagePtr message, std::optional<ReplicaId> from) const override;
  std::optional<RejectReason> admit(const RequestHead& request) const override;
  bool step(Verified<MessagePtr> message) override;
  bool step_read(Verified<MessagePtr> relayed) override;
  void submit(Verified<RequestPtr> request, bool is_read) override;
  void tick(AgreedTime wall_clock) override;
  void set_timing(const Timing& timing) override { clock_.set_timing(timing); }
  void end_at(SequenceNumber last) override;
  Ready finish_round() override;
  void persisted(const Persisted& transaction) override;
  void executed(const Committed& slot, const Execution& execution) override;
  void snapshot_loaded(SnapshotPtr snapshot) override;
  void fetched(SequenceNumber sequence, bool whole) override { follower_.on_fetched(sequence, whole); }
  void installed(bool ok) override { follower_.on_installed(ok); }
  EngineStatus status(Detail detail = Detail::brief) const override;
  bool has_relayed(const RequestKey& request) const override { return relay_.requests().holds(request); }
  std::uint64_t wake_time_us() const override { return leader_history_.batcher.wake_time_us(clock_.timing()); }

 private:
  RaftEngine(const Config& config, const Recovered& recovered, PersistentState state);

  std::optional<RejectReason> refusal_of(const Message& message) const;
  void dispatch(const Message& message);
  void dispatch_in_term(const RaftMessage& m);
  void adopt_role();
  void check_invariants();
  const RequestQueue& requests() const { return leader_ ? leader_->requests() : relay_.requests(); }
  std::vector<ResourceUsage> resource_usage() const;

  // Each part refers only to parts that are listed before it.
  const Config config_;
  Outbox outbox_;
  TickClock clock_{config_};
  WallClocks clocks_{config_};
  IncomingSnapshot incoming_;
  ReplicatedLog log_;
  Election election_;
  Follower follower_{config_, clocks_, incoming_, log_, election_, outbox_};
  Relay relay_{config_, clock_, log_, election_, outbox_};
  Leader::History leader_history_{Batcher(config_.max_batch_requests, config_.pipeline, config_.tick_us)};
  std::optional<Leader> leader_;  // set exactly while `election_` says that this replica leads
  Invariants invariants_;
};

}  // namespace breakwater::raft
