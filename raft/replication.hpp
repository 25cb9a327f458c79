// The leader's half of replication: it brings each follower's log up to its own, and commits what a majority holds.
// Dissertation 3.5, 3.6 and 5.1.
#pragma once

#include <set>

#include "raft/clocks.hpp"
#include "raft/messages.hpp"
#include "raft/replicated_log.hpp"

namespace breakwater::raft {

// It exists for one term, while this replica leads. The caller passes only messages of that term, from other members.
class Replication {
 public:
  // Appends the term's first entry. `round` counts the rounds of heartbeats, and goes on counting in later terms.
  Replication(const Config& config, ViewNumber term, std::uint64_t& round, const TickClock& clock, WallClocks& clocks,
              ReplicatedLog& log, Outbox& outbox);

  // Appends an entry of this term. send_new_entries() then sends all entries of a round together.
  void append(BatchPtr batch);
  void send_new_entries();
  // Begins a round of heartbeats, and returns its number.
  std::uint64_t send_heartbeats();
  void tick();
  void advance_commit();
  void offer_snapshot(const Snapshot& snapshot);

  // Call both for each answer to an append. note_round() returns whether the answer is to a newer round of heartbeats.
  bool note_round(const AppendEntriesResult& m);
  void on_append_entries_result(const AppendEntriesResult& m);
  void on_install_snapshot_result(const InstallSnapshotResult& m);
  void note_relayed_request(ReplicaId from);

  ViewNumber term() const { return term_; }
  SequenceNumber first_index() const { return first_index_; }  // the index of this term's first entry
  bool hears_majority() const;
  std::uint64_t confirmed_round() const;  // the last round of heartbeats that a majority has answered
  std::set<ReplicaId> followers_without(SequenceNumber n) const;
  std::vector<ReplicaId> possible_successors() const;  // the followers that answer, and have every entry

 private:
  // What the leader knows of one follower.
  struct Progress {
    enum class State {
      probe,      // the leader looks for the last entry that both logs share, one append at a time
      replicate,  // the logs match, and the leader sends entries without waiting for answers
      archive,    // the follower lacks entries that have left the leader's memory, and gets committed slots
      snapshot,   // the archive lacks those slots or would take too long, so the follower gets a snapshot
    };
    State state = State::probe;
    SequenceNumber match;                     // its log equals the leader's up to here
    SequenceNumber next;                      // the next entry to send; those between match and next are under way
    std::optional<SequenceNumber> committed;  // the commit index that it reported; absent until it answers in this term
    std::uint64_t heard_tick = 0;             // when it last answered
    std::uint64_t round = 0;                  // the last round that it answered
    std::uint64_t next_probe_tick = 0;        // one heartbeat interval after the last probe
    std::uint64_t relays_until_tick = 0;      // until then, clients may be waiting for requests that it has relayed
    std::uint64_t awaited_round = 0;          // once it answers this round, no slots or snapshot are on their way to it
    bool is_fetching = false;                 // it has reported that it is fetching a snapshot

    bool is_far_behind() const { return state == State::archive || state == State::snapshot; }
    bool owes_answer() const { return round < awaited_round; }
  };
  using State = Progress::State;

  void send_entries(ReplicaId to, Progress& progress);
  void send_probe(ReplicaId to, Progress& progress);
  void send_append(ReplicaId to, const Progress& progress, std::vector<Entry> entries);
  void catch_up(ReplicaId to, Progress& progress);
  void await_answer(ReplicaId to, Progress& progress);
  bool is_heard(const Progress& progress) const {
    return clock_.now() - progress.heard_tick < clock_.election_timeout();
  }
  template <class T>
  T reached_by(std::size_t replicas, T own, T Progress::* field) const;

  const Config& config_;
  const TickClock& clock_;
  WallClocks& clocks_;
  ReplicatedLog& log_;
  Outbox& outbox_;

  const ViewNumber term_;
  std::uint64_t& round_;  // the latest round of heartbeats; no Progress::round is higher
  const SequenceNumber first_index_ = log_.last().next();
  std::map<ReplicaId, Progress> progress_;  // of every other member
  SequenceNumber sent_commit_;              // the commit index in the last heartbeats
  std::uint64_t next_heartbeat_tick_ = 0;   // at most one heartbeat interval away
  bool has_new_entries_ = false;            // whether entries were appended since the last send_new_entries()
};

}  // namespace breakwater::raft
