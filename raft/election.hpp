// Leader election: the term, the vote and the role. Dissertation 3.4, with the pre-vote of 9.6.
#pragma once

#include <set>

#include "raft/clocks.hpp"
#include "raft/election_timer.hpp"
#include "raft/messages.hpp"
#include "raft/replicated_log.hpp"

namespace breakwater::raft {

// Only change_role() changes the term, the role or the leader. The term and the vote go to the journal in the same
// round, and the messages that show them wait for the sync.
class Election {
 public:
  enum class Role { follower, pre_candidate, candidate, leader };

  Election(const Config& config, ViewNumber term, std::optional<ReplicaId> voted_for, const TickClock& clock,
           WallClocks& clocks, const ReplicatedLog& log, Outbox& outbox);

  ViewNumber term() const { return term_; }
  std::optional<ReplicaId> voted_for() const { return voted_for_; }
  std::optional<ReplicaId> leader() const { return leader_; }
  bool follows() const { return role_ == Role::follower; }
  bool leads() const { return role_ == Role::leader; }
  bool campaigns() const { return !follows() && !leads(); }
  std::size_t votes() const { return votes_.size(); }
  bool began_by_transfer() const { return transfer_term_ == term_; }
  // Whether `id` is the last leader that this replica followed in this term. Unlike leader(), it outlasts a pre-vote.
  bool has_followed(ReplicaId id) const { return timer_.was_last_leader(term_, id); }

  void on_request_vote(const RequestVote& m);
  void on_request_vote_result(const RequestVoteResult& m);
  void on_timeout_now(const TimeoutNow& m);
  // Call when the leader of this term has sent a message: follows that leader, and restarts the election timer.
  void follow(ReplicaId leader);
  // Becomes a follower without a leader. The caller guarantees that `term` is not below term().
  void step_down(ViewNumber term);
  void watch_links() { timer_.watch_links(leader_.has_value()); }  // call it at each tick
  void campaign_if_due();

 private:
  void change_role(Role next, ViewNumber term, std::optional<ReplicaId> leader);
  void campaign(Role role);
  void count_votes();
  std::optional<RejectReason> refusal_of_term(const RequestVote& m) const;
  std::optional<RejectReason> refusal_of_candidate(const RequestVote& m) const;

  const Config& config_;
  const TickClock& clock_;
  WallClocks& clocks_;
  const ReplicatedLog& log_;
  Outbox& outbox_;

  ViewNumber term_;                     // never decreases; no entry of the log has a higher term
  std::optional<ReplicaId> voted_for_;  // once set, it stays until the term changes
  Role role_ = Role::follower;
  std::optional<ReplicaId> leader_;  // of `term_`; this replica exactly if it leads, and absent while it campaigns
  std::set<ReplicaId> votes_;        // the voters in the current campaign, itself included; empty outside a campaign
  std::optional<ViewNumber> transfer_term_;  // the last term that a leadership transfer began
  ElectionTimer timer_{config_, clock_};
};

}  // namespace breakwater::raft
