// The messages of Raft, named as in Ongaro's dissertation (2014, figures 3.1 and 5.3). They are unsigned: the
// authenticated channel identifies the sender, and every member is trusted.
#pragma once

#include <memory>

#include "core/engine/message.hpp"
#include "raft/entry.hpp"

namespace breakwater::raft {

inline constexpr std::size_t kMaxEntriesPerAppend = 64;
inline constexpr std::size_t kMaxAppendBytes = 2 * 1024 * 1024;  // of the batches in one append; the largest batch fits

using breakwater::MessageKind;

class RaftMessage : public Message {
 public:
  RaftMessage(ReplicaId from, ViewNumber t) : sender_(from), term(t) {}
  ReplicaId sender() const override { return sender_; }

 private:
  ReplicaId sender_;

 public:
  ViewNumber term;
};
using RaftMessagePtr = std::shared_ptr<const RaftMessage>;

// A `pre_vote` (dissertation 9.6) asks: would you vote for me in `term`, which I have not begun? It changes no state.
class RequestVote final : public RaftMessage {
 public:
  RequestVote(ReplicaId from, ViewNumber t, bool pre, SequenceNumber index, ViewNumber index_term,
              bool transfer = false)
      : RaftMessage(from, t), pre_vote(pre), is_transfer(transfer), last_index(index), last_term(index_term) {}
  bool pre_vote;
  bool is_transfer;  // the leader has asked for this election, so a voter that hears the leader votes all the same
  SequenceNumber last_index;
  ViewNumber last_term;
  MessageKind kind() const override { return pre_vote ? MessageKind::pre_vote : MessageKind::request_vote; }
};

// A granted pre-vote carries the term that was asked about. Every other result carries the sender's own term.
class RequestVoteResult final : public RaftMessage {
 public:
  RequestVoteResult(ReplicaId from, ViewNumber t, bool pre, bool grant, AgreedTime now)
      : RaftMessage(from, t), pre_vote(pre), granted(grant), clock(now) {}
  bool pre_vote;
  bool granted;
  AgreedTime clock;  // what the sender's wall clock reads
  MessageKind kind() const override { return MessageKind::request_vote_result; }
};

// Carries the entries that follow `previous_index`; none for a heartbeat. The answer repeats `round`, the number of the
// round of heartbeats, so the leader can count who still follows it (read-index, dissertation 6.4).
class AppendEntries final : public RaftMessage {
 public:
  AppendEntries(ReplicaId from, ViewNumber t, SequenceNumber index, ViewNumber index_term, SequenceNumber commit,
                std::uint64_t r, AgreedTime now, std::vector<Entry> e)
      : RaftMessage(from, t),
        previous_index(index),
        previous_term(index_term),
        leader_commit(commit),
        round(r),
        clock(now),
        entries(std::move(e)) {}
  SequenceNumber previous_index;
  ViewNumber previous_term;
  SequenceNumber leader_commit;
  std::uint64_t round;
  AgreedTime clock;  // what the leader's wall clock reads
  std::vector<Entry> entries;
  SequenceNumber acknowledged;  // the receiver has told this leader, in this term, that it holds the log up to here
  MessageKind kind() const override { return MessageKind::append_entries; }
  std::optional<SlotPhase> phase() const override {
    if (entries.empty()) return std::nullopt;
    return SlotPhase{SlotPhase::Kind::proposal, SequenceNumber(previous_index.value + entries.size())};
  }
};

// On success, the sender's log equals the leader's up to `index`. On failure, `index` is an entry that may match, where
// the leader should look next.
class AppendEntriesResult final : public RaftMessage {
 public:
  AppendEntriesResult(ReplicaId from, ViewNumber t, bool ok, SequenceNumber i, SequenceNumber commit,
                      SequenceNumber previous, std::uint64_t r, AgreedTime now)
      : RaftMessage(from, t),
        success(ok),
        index(i),
        committed(commit),
        previous_index(previous),
        round(r),
        clock(now) {}
  bool success;
  SequenceNumber index;
  SequenceNumber committed;       // the sender's commit index: all logs are equal up to there
  SequenceNumber previous_index;  // repeated from the append that this answers
  std::uint64_t round;            // repeated from the same append
  AgreedTime clock;               // what the sender's wall clock reads
  bool is_fetching = false;       // the sender is fetching the state of a snapshot
  MessageKind kind() const override { return MessageKind::append_entries_result; }
  std::optional<SlotPhase> phase() const override {
    return success ? std::optional(SlotPhase{SlotPhase::Kind::last_vote, index}) : std::nullopt;
  }
};

// Offers a snapshot to a follower that needs entries which the leader's log no longer holds. Deviation: the message has
// only the state's Merkle root. The state itself comes by state transfer (core/engine/transfer_messages.hpp), from all
// members and not only from the leader.
class InstallSnapshot final : public RaftMessage {
 public:
  InstallSnapshot(ReplicaId from, ViewNumber t, SequenceNumber s, Bytes record, Digest r)
      : RaftMessage(from, t), sequence(s), slot(std::move(record)), root(r) {}
  SequenceNumber sequence;
  Bytes slot;  // the archive's record of slot `sequence`, which gives its term
  Digest root;
  MessageKind kind() const override { return MessageKind::install_snapshot; }
};

// Answers InstallSnapshot: the sender has every committed entry up to `sequence`.
class InstallSnapshotResult final : public RaftMessage {
 public:
  InstallSnapshotResult(ReplicaId from, ViewNumber t, SequenceNumber s) : RaftMessage(from, t), sequence(s) {}
  SequenceNumber sequence;
  MessageKind kind() const override { return MessageKind::install_snapshot_result; }
};

// The leader asks a follower that has all its entries to campaign at once (dissertation 3.10).
class TimeoutNow final : public RaftMessage {
 public:
  using RaftMessage::RaftMessage;
  MessageKind kind() const override { return MessageKind::timeout_now; }
};

// A follower passes a client's request on to the leader (dissertation 6.2).
class RelayedRequest final : public RaftMessage {
 public:
  RelayedRequest(ReplicaId from, ViewNumber t, RequestPtr r) : RaftMessage(from, t), request(std::move(r)) {}
  RequestPtr request;
  MessageKind kind() const override { return MessageKind::relayed_request; }
  RequestPtr relayed_client_request() const override { return request; }
};

// The leader lets a follower answer a relayed read, once that follower has executed `index` (dissertation 6.4).
class ReadIndex final : public RaftMessage {
 public:
  ReadIndex(ReplicaId from, ViewNumber t, RequestKey r, Digest d, SequenceNumber i)
      : RaftMessage(from, t), request(r), digest(d), index(i) {}
  RequestKey request;
  Digest digest;  // of the request's body
  SequenceNumber index;
  MessageKind kind() const override { return MessageKind::read_index; }
};

// A committed slot from the sender's archive, for a follower far behind. A commit is final, so it is valid in any term.
class CommittedSlot final : public RaftMessage {
 public:
  CommittedSlot(ReplicaId from, ArchivedEntry slot) : RaftMessage(from, ViewNumber(0)), archived(std::move(slot)) {}
  ArchivedEntry archived;
  MessageKind kind() const override { return MessageKind::committed_slot; }
};

}  // namespace breakwater::raft
