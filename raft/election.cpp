#include "raft/election.hpp"

#include "core/mutant.hpp"
#include "raft/journal_records.hpp"

namespace breakwater::raft {

namespace {
bool keeps_vote_within_term() { return !mutant(Mutant::raft_vote_cleared); }
}  // namespace

Election::Election(const Config& config, ViewNumber term, std::optional<ReplicaId> voted_for, const TickClock& clock,
                   WallClocks& clocks, const ReplicatedLog& log, Outbox& outbox)
    : config_(config), clock_(clock), clocks_(clocks), log_(log), outbox_(outbox), term_(term), voted_for_(voted_for) {
  timer_.restart(term_);
}

// Dissertation, figure 3.3, with the pre-vote of 9.6 and the transfer of 3.10.
void Election::change_role(Role next, ViewNumber term, std::optional<ReplicaId> leader) {
  switch (next) {
    case Role::follower:  // from any role: it has met a leader or a higher term, or has lost its majority
      BW_ASSERT(term >= term_);
      break;
    case Role::pre_candidate:  // its timer has expired
      BW_ASSERT(role_ != Role::leader && term == term_);
      break;
    case Role::candidate:  // it has won the pre-vote, or its leader hands over
      BW_ASSERT((role_ == Role::pre_candidate || role_ == Role::follower) && term == term_.next());
      break;
    case Role::leader:  // it has won the vote
      BW_ASSERT(role_ == Role::candidate && term == term_);
      break;
  }

  if (term != term_ || (next == Role::follower && !keeps_vote_within_term())) {
    term_ = term;
    voted_for_ = next == Role::candidate ? std::optional(config_.self) : std::nullopt;
    outbox_.persist(vote_record(term_, voted_for_));
  }

  role_ = next;
  leader_ = leader;
  votes_.clear();
  if (campaigns()) votes_.insert(config_.self);
}

// --- a follower

void Election::step_down(ViewNumber term) {
  const bool was_leader = leads();
  if (term > term_) timer_.on_term_adopted();
  change_role(Role::follower, term, std::nullopt);
  if (was_leader) timer_.restart(term_);
}

void Election::follow(ReplicaId leader) {
  if (leader_ != leader) {
    change_role(Role::follower, term_, leader);
    clocks_.forget_others();  // from now on, only the leader's readings arrive
  }
  timer_.on_leader_heard(term_, leader);
}

// Dissertation, figure 3.1. A pre-vote passes the same checks, but changes neither the term nor the vote (9.6).
void Election::on_request_vote(const RequestVote& m) {
  std::optional<RejectReason> refusal = refusal_of_term(m);
  if (!refusal) {
    if (m.is_transfer) transfer_term_ = m.term;
    if (!m.pre_vote && m.term > term_) step_down(m.term);
    refusal = refusal_of_candidate(m);
  }

  if (refusal) {
    outbox_.reject(*refusal, m);
  } else if (!m.pre_vote) {
    if (!voted_for_) outbox_.persist(vote_record(term_, m.sender()));
    voted_for_ = m.sender();
    timer_.restart(term_);
  }

  const ViewNumber term = m.pre_vote && !refusal ? m.term : term_;
  outbox_.send_after_persist(
      std::make_shared<RequestVoteResult>(config_.self, term, m.pre_vote, !refusal, clocks_.now()), m.sender());
}

// A replica that still hears a leader does not help to depose it, and does not adopt the candidate's term (4.2.3).
std::optional<RejectReason> Election::refusal_of_term(const RequestVote& m) const {
  if (m.term < term_ || (m.pre_vote && m.term == term_)) return RejectReason::stale_term;
  if (m.term > term_ && !m.is_transfer && (leads() || timer_.hears_leader())) return RejectReason::leader_is_alive;
  return std::nullopt;
}

// The election restriction (3.6.1) ensures that a leader has every committed entry.
std::optional<RejectReason> Election::refusal_of_candidate(const RequestVote& m) const {
  if (std::pair(m.last_term, m.last_index) < std::pair(log_.entries().last_term(), log_.last()))
    return RejectReason::log_behind;
  if (!m.pre_vote && voted_for_ && voted_for_ != m.sender()) return RejectReason::already_voted;
  return std::nullopt;
}

// --- a candidate

void Election::campaign_if_due() {
  if (!timer_.has_expired()) return;
  clocks_.forget_others();  // only the readings of this campaign count
  campaign(Role::pre_candidate);
}

// Dissertation 3.10. The leader itself asks for this election, so it needs no pre-vote.
void Election::on_timeout_now(const TimeoutNow& m) {
  if (leader_ != m.sender()) return outbox_.reject(RejectReason::unexpected_message, m);
  if (clock_.timing().should_not_lead()) return;

  clocks_.forget_others();
  transfer_term_ = term_.next();
  campaign(Role::candidate);
}

// Both kinds of campaign ask about the next term, but only a candidate enters it.
void Election::campaign(Role role) {
  const bool is_pre_vote = role == Role::pre_candidate;
  const ViewNumber next_term = term_.next();
  change_role(role, is_pre_vote ? term_ : next_term, std::nullopt);
  timer_.count_campaign();
  timer_.restart(term_);

  outbox_.send_after_persist(
      std::make_shared<RequestVote>(config_.self, next_term, is_pre_vote, log_.last(), log_.entries().last_term(),
                                    !is_pre_vote && began_by_transfer()),
      std::nullopt);
  count_votes();  // its own vote may be a majority
}

void Election::on_request_vote_result(const RequestVoteResult& m) {
  if (campaigns()) clocks_.note_reading(m.sender(), m.clock);
  const bool is_granted_pre_vote = m.pre_vote && m.granted;  // its term is one that nobody has entered yet
  if (m.term > term_ && !is_granted_pre_vote) return step_down(m.term);

  const bool is_of_this_campaign =
      m.pre_vote ? role_ == Role::pre_candidate && m.term == term_.next() : role_ == Role::candidate && m.term == term_;
  if (!is_of_this_campaign || !m.granted) return outbox_.reject(RejectReason::stale_term, m);
  votes_.insert(m.sender());
  count_votes();
}

// Deviation: the winner's wall clock must also agree with a majority (raft/clocks.hpp).
void Election::count_votes() {
  if (votes_.size() < config_.quorums.quorum || !clocks_.agrees_with_majority()) return;
  if (role_ == Role::pre_candidate) campaign(Role::candidate);
  else change_role(Role::leader, term_, config_.self);
}

}  // namespace breakwater::raft
