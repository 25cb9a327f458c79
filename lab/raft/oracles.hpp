// The simulator's checks of Raft's safety properties (Ongaro's dissertation, figure 3.2).
#pragma once

#include "lab/sim/oracles/oracles.hpp"

namespace breakwater::sim {

// Checks election safety, log matching and leader completeness on what correct replicas send and write. State-machine
// safety is checked for every engine, as `agreement`. One thread.
class RaftOracles final : public Oracles {
 public:
  void sent_message(ReplicaId id, std::optional<ReplicaId> to, const Message& message) override;
  void wrote(ReplicaId id, const Record& record) override;
  void rolled_back(ReplicaId id, const Disk& disk) override;
  void executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) override;
  void ticked(ReplicaId id, const Replica& replica) override;
  // A client accepts one replica's answer. So an answer may arrive before any correct replica has executed the slot.
  void answered(const Request& request, SequenceNumber sequence, const Results& results,
                std::size_t asked_after) override;

 private:
  struct LogEntry {
    ViewNumber term;
    Digest digest;
  };
  struct EarlyAnswer {
    Request request;
    Results results;
    std::size_t asked_after;
  };
  void leads(ReplicaId id, ViewNumber term);
  void check_leader(ReplicaId id, ViewNumber term);
  void note_loss(ReplicaId id, SequenceNumber n);
  void check_entry(ReplicaId id, SequenceNumber n, const LogEntry& entry);

  std::map<ViewNumber, ReplicaId> leaders_;                  // includes liars that correct replicas follow
  std::set<std::pair<ReplicaId, ViewNumber>> led_;           // correct leaders that were already checked
  std::map<ReplicaId, ViewNumber> terms_;                    // the term of each replica's last message
  std::map<SequenceNumber, ViewNumber> committed_by_;        // by index: the term of its commit, or a later term
  std::map<SequenceNumber, ViewNumber> committed_terms_;     // the terms of committed entries
  std::set<std::pair<ReplicaId, SequenceNumber>> given_up_;  // committed entries that left a log since the last tick
  std::map<ReplicaId, std::map<SequenceNumber, LogEntry>> logs_;  // what each journal holds
  // By (index, term): the entry's digest, and the term of the previous entry if it was seen.
  std::map<std::pair<SequenceNumber, ViewNumber>, Digest> entries_;
  std::map<std::pair<SequenceNumber, ViewNumber>, ViewNumber> before_;
  std::multimap<SequenceNumber, EarlyAnswer> early_answers_;  // answers of slots that no correct replica has executed
};

}  // namespace breakwater::sim
