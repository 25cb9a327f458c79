// The crash-fault engine: Raft with pre-vote, check-quorum, read-index and snapshots (Ongaro, "Consensus: bridging
// theory and practice", 2014). It trusts every message of a member.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/admission/batcher.hpp"
#include "core/engine/engine.hpp"
#include "core/engine/outbox.hpp"
#include "raft/config.hpp"
#include "raft/invariants.hpp"
#include "raft/log.hpp"
#include "raft/messages.hpp"

namespace breakwater::raft {

// Bounds the entries beyond the known commit index: a leader's pipeline, entries whose commit was forgotten in a
// restart, and one entry for each leader that was replaced before it could commit. No correct leader sends more.
constexpr std::uint64_t max_uncommitted_entries(ViewNumber term) {
  return 4096 + std::min<std::uint64_t>(term.value, UINT32_MAX);
}
inline constexpr std::size_t kMaxWaitingReads = 4096;
// Clients do not take turns for reads. So a client's reads beyond this limit go through the log, where they do.
// The limit applies to each replica that the client asks.
inline constexpr std::size_t kMaxReadsOfClient = 8;

// One thread. Parts: engine.cpp (dispatch, effects), election.cpp (dissertation 3.4, 6.2, 9.6), clocks.cpp,
// replication.cpp (3.5, 3.6), reads.cpp (6.4), relay.cpp (6.2), snapshots.cpp (5), recovery.cpp (3.8).
class RaftEngine final : public Engine {
 public:
  // The error names the journal record that does not decode.
  static std::expected<std::unique_ptr<RaftEngine>, std::string> create(const Config& config,
                                                                        const Recovered& recovered);

  std::expected<MessagePtr, RejectReason> admit(MessagePtr message, std::optional<ReplicaId> from) const override;
  std::optional<RejectReason> admit(const RequestHead& request) const override;
  bool step(Verified<MessagePtr> message) override;
  bool step_read(Verified<MessagePtr> relayed) override;
  void submit(Verified<RequestPtr> request, bool is_read) override;
  void tick(AgreedTime wall_clock) override;
  std::uint64_t wake_time_us() const override { return batcher_.wake_time_us(timing_); }
  void set_timing(const Timing& timing) override { timing_ = timing; }
  void persisted(const Persisted& transaction) override;
  void executed(const Committed& slot, const Execution& execution) override;
  void end_at(SequenceNumber last) override;
  void snapshot_loaded(SnapshotPtr snapshot) override;
  void fetched(SequenceNumber sequence, bool whole) override;
  void installed(bool installed) override;
  Ready finish_round() override;
  EngineStatus status(Detail detail = Detail::brief) const override;
  bool has_relayed(const RequestKey& request) const override;

 private:
  enum class Role { follower, pre_candidate, candidate, leader };
  // What a leader knows of one follower.
  struct Progress {
    enum class State { probe, replicate, archive, snapshot };
    State state = State::probe;
    SequenceNumber match;  // its log equals the leader's up to here
    SequenceNumber next;   // the next slot to send, from log or archive; those between match and next are in flight
    std::optional<SequenceNumber> committed;  // as it reported; absent until it answers in this term
    std::uint64_t heard_tick = 0;             // when it last answered
    std::uint64_t round = 0;                  // the last round that it answered
    std::uint64_t next_probe_tick = 0;
    std::uint64_t relays_until_tick = 0;  // until then, clients may wait for its answers
    std::uint64_t awaited_round = 0;      // its answer to this round shows that no slots or snapshot are under way
    bool is_fetching = false;             // as it reported

    bool is_far_behind() const { return state == State::archive || state == State::snapshot; }
  };

  explicit RaftEngine(const Config& config)
      : config_(config), batcher_(config.max_batch_requests, config.pipeline, config.tick_us) {}

  // --- election.cpp
  void on_request_vote(const RequestVote& m);
  void on_request_vote_result(const RequestVoteResult& m);
  void become_follower(ViewNumber term, std::optional<ReplicaId> leader);
  void follow(ReplicaId leader);  // on a message from this term's leader
  void set_leader(std::optional<ReplicaId> leader);
  void count_votes();
  void campaign(bool pre_vote);
  void become_leader();
  void check_quorum();
  void set_election_deadline();
  bool is_up_to_date(const RequestVote& m) const;
  bool leader_is_alive() const;

  // --- leadership_transfer.cpp
  bool hand_over_if_slow();  // returns whether the leader must not propose now
  void on_timeout_now(const TimeoutNow& m);

  // --- clocks.cpp
  void note_clock(ReplicaId whose, AgreedTime reading);
  void note_round();
  void note_answer(const AppendEntriesResult& m);
  bool agrees_with(ReplicaId other) const;
  void read_own_clock(AgreedTime reading);
  bool exceeds_max_skew(std::int64_t us) const;
  bool agrees_with_majority() const;
  std::string clock_skew_warning() const;

  // --- replication.cpp
  void on_append_entries(const AppendEntries& m);
  void on_append_entries_result(const AppendEntriesResult& m);
  void on_committed_slot(const CommittedSlot& m);
  void send_append_result(ReplicaId to, bool success, SequenceNumber index, SequenceNumber previous,
                          std::uint64_t round);
  std::optional<RejectReason> append_all(const AppendEntries& m);
  void truncate(SequenceNumber n);
  SequenceNumber conflict_hint(SequenceNumber previous) const;
  void enqueue(RequestPtr request);
  void propose_batches();
  // An election takes two round trips.
  std::uint64_t election_timeout() const {
    return std::max(config_.election_timeout_ticks, 4 * timing_.round_trip_ticks(config_.tick_us));
  }
  void append_own(Entry entry);
  void replicate();
  void send_entries(ReplicaId to, Progress& progress);
  void send_append(ReplicaId to, const Progress& progress, std::vector<Entry> entries);
  void send_probe(ReplicaId to, Progress& progress);
  void send_heartbeats();
  void await_answer(ReplicaId to, Progress& progress);
  void tick_replication();
  void catch_up(ReplicaId to, Progress& progress);
  void advance_commit();
  void commit_up_to(SequenceNumber n);
  void deliver();

  // --- reads.cpp
  bool take_read(const RequestPtr& request, ReplicaId asked);
  void begin_reads();
  void confirm_reads();
  void drop_reads();

  // --- relay.cpp
  void on_relayed_request(const RelayedRequest& m);
  void on_read_index(const ReadIndex& m);
  void answer_relayed_reads();
  void expire_relayed_requests();
  void announce_commit();

  // --- snapshots.cpp
  void on_install_snapshot(const InstallSnapshot& m);
  void on_install_snapshot_result(const InstallSnapshotResult& m);
  void report_installed(SequenceNumber sequence);
  void cancel_install();
  void compact();

  // --- recovery.cpp: the journal's keys
  std::optional<std::string> recover(const Recovered& recovered);
  bool recover_record(ByteView key, ByteView value);
  static Bytes entry_key(SequenceNumber n);
  static Record base_record(SequenceNumber base, ViewNumber term);
  void journal_vote();
  void journal_entry(SequenceNumber n);
  void forget_entry(SequenceNumber n);

  // --- engine.cpp: effects
  std::optional<RejectReason> refusal_of(const Message& message) const;
  void reject(RejectReason reason, const Message& message) { outbox_.reject(reason, message); }
  std::optional<OpenSlot> open_slot() const;
  std::vector<ResourceUsage> held() const;
  void dispatch(const MessagePtr& verified);
  void check_invariants();
  void persist_deferred();
  std::vector<ReplicaId> peers() const;

  Config config_;
  Outbox outbox_;
  Invariants invariants_;
  std::vector<Record> deferred_;  // archive records; the journal holds the same entries
  bool archive_is_due_ = false;

  // Durable.
  ViewNumber term_;
  std::optional<ReplicaId> voted_for_;
  Log log_;

  // State of the current term.
  Role role_ = Role::follower;
  std::optional<ReplicaId> leader_;
  RequestQueue requests_;  // the leader proposes them; a follower has relayed them to `leader_`
  std::set<ReplicaId> votes_;
  std::uint64_t elections_ = 0;             // begun by this replica since it started
  std::optional<ViewNumber> planned_term_;  // the last one that a leadership transfer began

  // Time.
  AgreedTime wall_clock_;
  // How far ahead the others' clocks were when they last answered this replica. A follower tracks only the leader.
  std::map<ReplicaId, std::int64_t> clock_offsets_;  // in microseconds
  std::uint64_t ticks_ = 0;
  std::uint64_t election_deadline_ = 0;
  std::optional<std::uint64_t> leader_heard_tick_;
  std::uint64_t next_heartbeat_tick_ = 0;

  // Commitment and execution.
  SequenceNumber commit_;
  SequenceNumber delivered_;
  SequenceNumber executed_;
  SequenceNumber may_end_;              // nothing more is delivered until this slot has executed
  std::optional<SequenceNumber> last_;  // of the configuration, once that is known
  SequenceNumber checkpoint_;
  SequenceNumber archived_from_;
  SequenceNumber oldest_archived_;  // may be earlier: a learner keeps the slots before a state that it installs
  SequenceNumber archived_;         // every slot up to here is in the archive, or in a transaction under way

  // Leader state.
  Batcher batcher_;
  Timing timing_;
  std::map<ReplicaId, Progress> progress_;
  SequenceNumber durable_;           // its own log is on disk up to here
  SequenceNumber pending_durable_;   // the same, once the current transaction is synced
  SequenceNumber term_start_index_;  // its first entry of this term
  SequenceNumber sent_commit_;       // the commit index in the last heartbeats
  bool append_is_due_ = false;       // entries to send
  struct HandOver {
    SequenceNumber began_after;
    std::uint64_t deadline;  // in ticks
    bool has_asked = false;
  };
  std::optional<HandOver> hand_over_;  // the last attempt in this term
  std::uint64_t hand_overs_ = 0;
  struct PendingRead {
    RequestPtr request;
    ReplicaId asked;  // the replica that the client asked, and that answers
    SequenceNumber index = {};
    std::uint64_t round = 0;
  };
  std::deque<PendingRead> reads_;  // by round
  std::vector<PendingRead> new_reads_;
  std::multiset<std::pair<ClientId, ReplicaId>> readers_;  // who asked whom, in reads_ and new_reads_
  std::uint64_t round_ = 0;
  // The first round of each recent tick, and this replica's clock at that time (clocks.cpp).
  std::map<std::uint64_t, AgreedTime> rounds_begun_;

  // Follower state.
  std::multimap<SequenceNumber, std::weak_ptr<const Request>> relayed_reads_;  // by their read index
  std::vector<std::weak_ptr<const Request>> expiring_;  // these leave `requests_` at `next_expiry_tick_`
  std::uint64_t next_expiry_tick_ = 0;
  bool catch_up_answer_is_due_ = false;
  std::optional<std::pair<ViewNumber, ReplicaId>> last_leader_;  // a pre-vote does not clear it
  std::optional<SequenceNumber> lost_entry_;                     // it acknowledged this one, and the store lacks it
  struct Fetching {
    Snapshot snapshot;
    ViewNumber term;  // of its slot
  };
  std::optional<Fetching> fetching_;
  struct Installing {
    SequenceNumber sequence;
    ViewNumber term;
  };
  std::optional<Installing> installing_;
};

}  // namespace breakwater::raft
