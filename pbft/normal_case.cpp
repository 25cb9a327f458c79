// The normal case: pre-prepare, prepare, commit, delivery. OSDI '99, section 4.2.
#include <algorithm>

#include <fmt/format.h>
#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "pbft/engine.hpp"
#include "pbft/limits.hpp"
#include "pbft/validation.hpp"

namespace breakwater::pbft {

// Deviation from the paper: a batch stands where the paper has one request (section 5.1.2 of TOCS 2002).
void PbftEngine::propose_batches() {
  if (!active() || is_silent() || !is_primary() || must_resign_ || wall_clock_ == AgreedTime(0)) return;
  const SequenceNumber last = last_to_propose();
  while (next_sequence_ <= last && in_window(next_sequence_)) {
    const SequenceNumber n = next_sequence_;
    const std::uint64_t open = n.value - 1 - std::min(delivered_.value, n.value - 1);
    std::vector<RequestPtr> requests = batcher_.next_requests(requests_, open, timing_);
    if (requests.empty()) return;
    // Propose the clock's reading even if it is below an earlier proposal. Agreed time takes the larger value when the
    // slot is applied, and a clock that was once ahead must not spoil every later proposal.
    const BatchPtr batch = make_batch(wall_clock_, std::move(requests));
    next_sequence_ = n.next();
    const SignedStatement header = sign(StatementKind::pre_prepare, view_, n, batch->digest);
    if (view_record_ == ViewRecord::none) journal_view();
    accept_pre_prepare(log_[n], header, batch);
    send_proposal(std::make_shared<PrePrepare>(header, batch));
  }
}

// A proposal is not durable when it leaves. That is safe, because its primary resigns after a restart.
void PbftEngine::send_proposal(MessagePtr proposal, std::optional<ReplicaId> to) {
  const bool is_lead_saved = view_record_ == ViewRecord::saved || mutant(Mutant::lead_unsaved);
  if (is_lead_saved) outbox_.send_now(std::move(proposal), to);
  else outbox_.send_after_persist(std::move(proposal), to);
}

// Returns what is wrong with a proposal's content, regardless of its sender. The authenticator has already checked the
// client signatures.
std::optional<RejectReason> PbftEngine::proposal_fault(const Batch& batch) const {
  if (batch.requests.empty()) return RejectReason::empty_batch;
  if (batch.requests.size() > config_.max_batch_requests) return RejectReason::oversized;
  std::size_t largest = kMaxProposedBytes;
  for (const RequestPtr& request : batch.requests) largest = std::max(largest, request->body.size());
  if (batch.encoded.size() > kMaxProposedBytes + largest + kMaxProposalFraming) return RejectReason::oversized;
  if (std::ranges::adjacent_find(batch.keys) != batch.keys.end()) return RejectReason::duplicate_request;
  return std::nullopt;
}

// A backup's clock decides only whether it sends a prepare. With a wrong clock it still counts the others' votes. Only
// the proposals of the O set may have any time: a quorum prepared them, so a correct replica has checked that time.
bool PbftEngine::is_timely(const Slot& slot) const {
  if (slot.batch == nullptr || mutant(Mutant::any_time)) return true;
  return is_within_skew(slot.batch->time) || is_repeated(*slot.pre_prepare);
}

bool PbftEngine::is_within_skew(AgreedTime time) const {
  const std::uint64_t now = wall_clock_.value;
  return now != 0 && std::max(now, time.value) - std::min(now, time.value) <= config_.max_clock_skew_us;
}

// Whether the proposal is in the O set of this view.
bool PbftEngine::is_repeated(const SignedStatement& proposal) const {
  if (new_view_ == nullptr) return false;
  const std::vector<SignedStatement>& set = new_view_->body.pre_prepares;
  return !set.empty() && proposal.statement.sequence <= set.back().statement.sequence &&
         std::ranges::find(set, proposal.statement, &SignedStatement::statement) != set.end();
}

// A correct primary runs max_open() slots ahead of what it has delivered, and is seldom further ahead of a backup. A
// lying primary could skip one slot and get all other slots in the window prepared, each with as much work as it can
// hold. The next primary would have to get them all executed, and the group would stall for minutes.
bool PbftEngine::may_vote_on(SequenceNumber n) const {
  return in_window(n) && (n <= delivered_.plus(max_open()) || mutant(Mutant::votes_far_ahead));
}

// A lying primary must not fill the backups' memory either. A backup asks again for a proposal that it had no capacity
// for.
bool PbftEngine::has_capacity_ahead(const PrePrepare& m) const {
  if (may_vote_on(m.sequence())) return true;
  std::size_t bytes = m.batch->encoded.size();
  for (auto it = log_.upper_bound(delivered_); it != log_.end(); ++it) {
    if (it->second.batch != nullptr) bytes += it->second.batch->encoded.size();
  }
  for (const auto& [n, early] : early_) bytes += early->batch->encoded.size();
  return bytes <= kMaxBytesAhead;
}

void PbftEngine::on_pre_prepare(const PrePrepare& m) {
  const SequenceNumber n = m.sequence();
  if (is_deferred_verification(m)) {  // all its signatures hold
    last_deferred_verification_ = m.header.statement;
    return note_checked(m);
  }
  // The new-view has settled every slot up to the last one of its O set, also those that are not adopted here yet.
  if (new_view_ != nullptr && !is_free_to_propose(*new_view_, m.header.statement) &&
      !mutant(Mutant::fresh_in_new_view)) {
    const std::vector<SignedStatement>& set = new_view_->body.pre_prepares;
    const auto settled = std::ranges::find(set, n, [](const SignedStatement& s) { return s.statement.sequence; });
    if (settled != set.end()) check_contradiction(SignedStatement(*settled), m.header);  // it may end the new-view
    return reject(RejectReason::equivocation, m);
  }
  last_proposal_tick_ = ticks_;
  if (!may_vote_on(n)) {
    early_.emplace(n, std::make_shared<PrePrepare>(m));
    return;
  }
  Slot& slot = log_[n];
  if (slot.claimed) check_contradiction(*slot.claimed, m.header);
  if (view_changing_) return;  // the contradiction made this replica leave the view
  if (slot.pre_prepare) return reject(RejectReason::equivocation, m);
  slot.claimed = m.header;
  if (const auto fault = proposal_fault(*m.batch)) return reject(*fault, m);
  if (slot.decided && *slot.decided != m.digest()) {
    return reject(RejectReason::contradicts_vote, m);
  }
  slot.is_unchecked = !m.deferred_signatures.empty();
  deferred_verification_.add(m, new_view_);
  accept_pre_prepare(slot, m.header, m.batch);
}

// Handles proposals that arrived too early to vote on.
void PbftEngine::process_early_proposals() {
  while (!early_.empty() && may_vote_on(early_.begin()->first)) {
    const auto m = early_.extract(early_.begin()).mapped();
    if (!admit_pre_prepare(*m)) on_pre_prepare(*m);
  }
}

// Logs a proposal of the current view: a primary's own, one that a backup accepted, or one from a new-view's O set. The
// body of the last kind may still be missing.
void PbftEngine::accept_pre_prepare(Slot& slot, const SignedStatement& pre_prepare, BatchPtr batch) {
  BW_ASSERT(!slot.pre_prepare && pre_prepare.statement.view == view_);
  slot.pre_prepare = pre_prepare;
  slot.claimed = pre_prepare;
  slot.batch = std::move(batch);
  note_proposals();

  if (!slot.has_body()) return;  // retransmission.cpp fetches it; then adopt_proposal() goes on
  const bool is_saved_with_commit = is_primary() && !is_repeated(pre_prepare);
  if (is_saved_with_commit) return check_prepared(slot);
  journal_body(slot, pre_prepare.statement.sequence, slot.batch);
  slot.is_untimely = !is_timely(slot);
  if (slot.is_untimely) reject(RejectReason::time_skew, PrePrepare(*slot.pre_prepare, nullptr));
  if (!slot.is_untimely && !is_primary() && !quarantined_ && !is_silent()) {
    send_prepare(slot);
  } else {
    journal_proposal(slot);
  }
  check_prepared(slot);
}

// A request counts as proposed only when its slot and all earlier slots are proposed. Otherwise a lying primary could
// make it wait behind a gap.
void PbftEngine::note_proposals() {
  for (proposed_ = std::max(proposed_, delivered_);; proposed_ = proposed_.next()) {
    const Slot* const next = find_slot(proposed_.next());
    if (next == nullptr || (!next->has_body() && !next->decided)) return;
    if (next->batch == nullptr) continue;
    for (const RequestPtr& request : next->batch->requests) requests_.mark_proposed({request->client, request->number});
  }
}

void PbftEngine::send_prepare(Slot& slot) {
  const Statement& proposal = slot.pre_prepare->statement;
  const SignedStatement vote = sign(StatementKind::prepare, view_, proposal.sequence, proposal.digest);
  slot.own_prepare = std::make_shared<Prepare>(vote, proposal.signer, slot.pre_prepare->signature);
  slot.prepares[config_.self] = vote;
  journal_proposal(slot);
  send_after_persist(slot.own_prepare);
}

bool PbftEngine::has_stopped_voting() const { return view_changing_ && !mutant(Mutant::votes_after_asking); }

void PbftEngine::on_prepare(const Prepare& m) {
  Slot& slot = log_[m.sequence()];
  const auto held = slot.prepares.find(m.sender());
  if (held != slot.prepares.end()) check_contradiction(held->second, m.header);
  const auto commit = slot.commits.find(m.sender());
  if (commit != slot.commits.end()) check_contradiction(m.header, commit->second);
  // Check the carried pre-prepare: if two backups got different proposals, the two signatures convict the primary.
  const SignedStatement answered = m.answered();
  if (slot.claimed) check_contradiction(*slot.claimed, answered);
  if (has_stopped_voting()) return;
  if (!slot.claimed) slot.claimed = answered;
  if (has_voted(slot.prepares, m)) {
    return reject(RejectReason::contradicts_vote, m);
  }
  keep_vote(slot.prepares, m.header);
  check_prepared(slot);
}

// prepared(m, v, n): the pre-prepare, its body, and matching prepares of quorum-1 distinct backups.
void PbftEngine::check_prepared(Slot& slot) {
  if (!slot.has_body() || slot.prepared_in(slot.pre_prepare->statement.view) || quarantined_) return;
  const Statement& proposal = slot.pre_prepare->statement;
  if (is_silent()) return;
  const std::size_t needed = prepares_needed(config_);
  std::vector<Certificate::Entry> votes = matching(slot.prepares, proposal.view, proposal.digest);
  std::erase_if(votes, [&](const Certificate::Entry& e) { return !may_prepare(e.signer, proposal.view, config_); });
  if (votes.size() < needed) return;
  votes.resize(needed);

  Statement vote = proposal;
  vote.kind = StatementKind::prepare;
  slot.prepared = PreparedCertificate{*slot.pre_prepare, {without_signer(vote), std::move(votes)}};
  slot.prepared_batch = slot.batch;
  const SignedStatement commit = sign(StatementKind::commit, proposal.view, proposal.sequence, proposal.digest);
  slot.own_commit = std::make_shared<Commit>(commit);
  slot.commits[config_.self] = commit;
  if (is_primary()) {
    journal_body(slot, proposal.sequence, slot.batch);
    journal_proposal(slot);
  }
  save(journal::Prepared{*slot.prepared, commit});
  send_after_persist(slot.own_commit);
  check_decided(slot);
}

void PbftEngine::on_commit(const Commit& m) {
  Slot& slot = log_[m.sequence()];
  const auto prepare = slot.prepares.find(m.sender());
  if (prepare != slot.prepares.end()) check_contradiction(prepare->second, m.header);
  const auto held = slot.commits.find(m.sender());
  if (held != slot.commits.end()) check_contradiction(held->second, m.header);
  if (has_stopped_voting()) return;
  if (has_voted(slot.commits, m)) {
    return reject(RejectReason::contradicts_vote, m);
  }
  keep_vote(slot.commits, m.header);
  check_decided(slot);
}

// committed-local: a quorum of matching commits, and the body. Deviation: the slot need not be prepared here, because
// the commit certificate alone proves the decision. The archive keeps that certificate, and replicas relay it.
void PbftEngine::check_decided(Slot& slot) {
  if (slot.decided || !slot.has_body()) return;
  if (auto commits = commit_certificate(slot.commits, slot.pre_prepare->statement, config_))
    decide(std::move(*commits), slot.batch);
}

// The caller guarantees a valid commit certificate, whose digest is the batch's.
void PbftEngine::decide(Certificate commits, BatchPtr batch) {
  const SequenceNumber n = commits.statement.sequence;
  if (Slot* slot = in_window(n) ? &log_[n] : nullptr) {
    if (slot->decided && *slot->decided != commits.statement.digest) {
      return quarantine(fmt::format("slot {} has two certified decisions: more than f replicas lie", n.value));
    }
    slot->decided = commits.statement.digest;
    slot->decided_in = commits.statement.view;
    slot->decided_batch = batch;
  }
  if (n <= delivered_) return;
  decided_.emplace(n, Decision{std::move(commits), std::move(batch)});
  deliver();
}

// Delivers slots in order, each once and without gaps. Delivers nothing during an installation, because the new state
// determines which slot is next. Execution is never more than one log window behind.
void PbftEngine::deliver() {
  if (installing_) return;
  const auto is_next = [&](SequenceNumber n) {
    return follows_in_order(n, delivered_) && n <= executed_.plus(config_.log_window) && executed_ >= may_end_ &&
           n <= last_;
  };
  for (auto it = decided_.begin(); it != decided_.end() && is_next(it->first); it = decided_.erase(it)) {
    Decision& decision = it->second;
    delivered_ = it->first;
    stuck_ticks_ -= std::min(stuck_ticks_, config_.status_interval_ticks);  // not to 0: a liar may send slots slowly
    archive(decision.commits, decision.batch);
    outbox_.ready().execute.push_back(
        {delivered_, decision.commits.statement.view, decision.batch, config_.is_checkpoint(delivered_)});
    if (decision.batch == nullptr) continue;
    if (may_end_configuration(decision.batch)) may_end_ = delivered_;
    for (const RequestKey& key : decision.batch->keys) requests_.decided(key);
    if (!view_changing_ && decision.commits.statement.view == view_) {
      term_.decided_at = ticks_;
      owed_body_in_.clear();
    }
  }
  if (next_sequence_ <= delivered_) next_sequence_ = delivered_.next();
  note_proposals();
}

}  // namespace breakwater::pbft
