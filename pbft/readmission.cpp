// Which incarnation signs for this replica, and whose statements still count in a view change. See docs/protocol.md,
// "Readmission".
#include <algorithm>
#include <utility>

#include "pbft/engine.hpp"
#include "replication/mutant.hpp"

namespace breakwater::pbft {

// The earliest incarnation that this store remembers counts from this stable checkpoint on.
SequenceNumber PbftEngine::silent_until() const {
  return config_.incarnations->effective_from(config_.self, config_.remembered);
}

// Until that checkpoint, a replica that lost its store does not vote, ask for views or answer. By then its earlier
// promises are below the checkpoint, or no longer count.
bool PbftEngine::is_silent() const {
  return recollects_ || (stable_ < silent_until() && !mutant(Mutant::speaks_at_once));
}

// Whether this replica has the promises and the key of the incarnation that votes on `n`.
bool PbftEngine::speaks_on(SequenceNumber n) const {
  if (mutant(Mutant::speaks_at_once)) return true;
  const Incarnation own = config_.incarnations->at(config_.self, n);
  return !is_silent() && own >= config_.remembered && own <= signer_.identity().incarnation;
}

// A vote is missing if this replica was silent, or signed a fetched state before it knew of its own new key. The second
// vote has the same root as the first, so they contradict nothing.
void PbftEngine::sign_missing_checkpoints() {
  for (auto& [n, vote] : own_checkpoints_) {
    const bool counts = !vote.signature.is_zero() && config_.votes_on(vote.statement.signer, n);
    if (counts || !speaks_on(n) || quarantined_) continue;
    vote = sign(StatementKind::checkpoint, ViewNumber(0), n, vote.statement.digest);
    journal_own_checkpoint(vote);
    send_after_persist(std::make_shared<Checkpoint>(vote));
    if (n > stable_ && in_window(n)) checkpoint_votes_[n][config_.self] = vote;
  }
}

// Votes on what this replica received while it was silent.
void PbftEngine::speak_up() {
  if (is_silent()) {
    was_silent_ = true;
    return;
  }
  if (!std::exchange(was_silent_, false) || quarantined_) return;
  sign_missing_checkpoints();
  if (view_changing_) return renew_view_change();  // the new view brings the rest
  // The silent replica could not judge the primary, so waiting requests get a full timeout. Otherwise a replica that
  // has just rejoined would doubt the primary.
  requests_.disarm_all();
  requests_.arm_all(request_clock_.now());
  resume_slots();
}

// Signed by this replica, in an incarnation whose promises this store holds.
bool PbftEngine::is_mine(const SignedStatement& own) const {
  return own.statement.signer.incarnation >= config_.remembered && !own.signature.is_zero();
}

Statement PbftEngine::unsigned_checkpoint(SequenceNumber n, const Digest& root) const {
  return {StatementKind::checkpoint, config_.cluster, config_.signatory(config_.self, n), ViewNumber(0), n, root};
}

std::optional<Incarnation> PbftEngine::own_incarnation_asking_from(SequenceNumber low) const {
  const std::optional<Incarnation> incarnation = config_.incarnations->asking_from(config_.self, low);
  const bool is_own =
      incarnation && *incarnation >= config_.remembered && *incarnation <= signer_.identity().incarnation;
  return is_own ? incarnation : std::nullopt;
}

bool PbftEngine::may_ask_for_views() const {
  return !quarantined_ && !is_silent() && own_incarnation_asking_from(stable_).has_value();
}

// Whether the view-change would count together with this replica's own.
bool PbftEngine::still_asks(const SignedStatement& view_change) const {
  const SequenceNumber low = view_change.statement.sequence;
  return config_.asks(view_change.statement.signer, low, std::max(low, stable_));
}

// Reject a new-view that is built on an old incarnation's view-change, if this replica prepared a slot beyond E, where
// the new incarnation votes. That view-change may be older than the slot, and nobody else in V need have seen the slot.
bool PbftEngine::undermines_own_vote(const NewView& m) const {
  if (mutant(Mutant::any_incarnation)) return false;
  const auto prepared = std::ranges::find_if(log_.rbegin(), log_.rend(),
                                             [](const auto& entry) { return entry.second.prepared.has_value(); });
  if (prepared == log_.rend()) return false;
  return std::ranges::any_of(m.body.view_changes, [&](const ViewChangePtr& view_change) {
    const Signatory& signer = view_change->header.statement.signer;
    if (view_change->sender() == config_.self && is_mine(view_change->header)) return false;
    return signer.incarnation < config_.incarnations->at(view_change->sender(), prepared->first);
  });
}

// Asks again if this replica's view-change is from an incarnation that stopped counting during the view change.
void PbftEngine::renew_view_change() {
  const auto own = view_changes_.find(config_.self);
  if (!view_changing_ || own == view_changes_.end() || !may_ask_for_views()) return;
  // Never go back to an earlier incarnation, whatever a fetched state says: each incarnation asks for a view once.
  if (own->second->header.statement.signer.incarnation >= *own_incarnation_asking_from(stable_)) return;
  ask_for_view();
}

// A replica that lags does not know the latest readmissions, so it may accept a liar's vote under a replaced key. The
// checkpoint is still right, but peers refuse every view-change that carries this certificate.
bool PbftEngine::is_stable_certificate_outdated() const {
  return stable_certificate_ && !signers_vote_there(*stable_certificate_, config_);
}

// Builds a valid certificate for the same checkpoint, from `other` and the votes that are held here. Each correct
// replica signs the checkpoint or holds a certificate, and send_status() asks for both. So enough votes will come.
void PbftEngine::renew_stable_certificate(const Certificate& other) {
  Slot::Votes votes;
  const auto take = [&](const SignedStatement& vote) {
    if (config_.votes_on(vote.statement.signer, stable_)) votes.emplace(ReplicaId(vote.statement.signer.id), vote);
  };
  for (const Certificate::Entry& entry : other.entries) take(other.signed_by(entry));
  for (const auto& [signer, vote] : checkpoint_votes_[stable_]) take(vote);
  const auto own = own_checkpoints_.find(stable_);
  if (own != own_checkpoints_.end() && is_mine(own->second)) take(own->second);
  std::vector<Certificate::Entry> entries = matching(votes, ViewNumber(0), stable_certificate_->statement.digest);
  if (entries.size() < config_.quorums.quorum) return;
  entries.resize(config_.quorums.quorum);
  stable_certificate_->entries = std::move(entries);
  journal_stable();
}

// Adopts the proposals of the O set that were too far beyond the last slot executed here.
void PbftEngine::adopt_late_proposals() {
  if (new_view_ == nullptr || view_changing_) return;
  for (const SignedStatement& pre_prepare : new_view_->body.pre_prepares) {
    const SequenceNumber n = pre_prepare.statement.sequence;
    if (in_window(n) && n > delivered_ && !log_[n].pre_prepare) adopt_proposal(pre_prepare);
  }
}

}  // namespace breakwater::pbft
