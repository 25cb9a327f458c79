// PBFT's checkpoints: replicas vote on the root of their state, and then discard their log (OSDI '99, section 4.3).
#include "pbft/checkpoints.hpp"

#include <fmt/format.h>

#include "pbft/validation.hpp"

namespace breakwater::pbft {

// --- votes

// When a replica produces a checkpoint, it sends the root of its state to all.
void Checkpoints::take_checkpoint(SequenceNumber n, const Digest& root) {
  archive_.join_next_transaction();
  const SignedStatement* const earlier = own_checkpoints_.find(n);
  if (earlier != nullptr && is_signed(*earlier) && earlier->statement.digest != root)
    return mode_.quarantine(fmt::format("executing slot {} again gave another state", n.value), n);

  voter_.checkpoint(n, root);
  if (n == log_.low_watermark()) reconcile_with_stable();
  else make_stable_if_certified(n);
}

void Checkpoints::resume_voting() {
  // Skips checkpoints above the executed slot: they belong to a state that has since been replaced.
  for (const auto& [n, vote] : OwnCheckpoints::Votes(own_checkpoints_.votes())) {
    if (mode_.may_sign() && !is_signed(vote) && n <= decisions_.executed()) take_checkpoint(n, vote.statement.digest);
  }
}

std::optional<RejectReason> Checkpoints::refusal(const Checkpoint& m) const {
  if (m.view() != ViewNumber(0)) return RejectReason::bad_structure;
  if (!config_.is_checkpoint(m.sequence())) return RejectReason::not_a_checkpoint;
  if (m.sequence() < log_.low_watermark()) return RejectReason::outside_watermarks;

  const auto near = near_votes_.find(m.sequence());
  if (is_near(m.sequence()) && near == near_votes_.end()) return std::nullopt;
  const Slot::Votes& votes = is_near(m.sequence()) ? near->second : far_votes_;
  const auto held = votes.find(m.sender());
  if (held == votes.end()) return std::nullopt;
  if (held->second.statement == m.header.statement) return RejectReason::duplicate;
  if (held->second.statement.sequence > m.sequence()) return RejectReason::superseded;
  return std::nullopt;
}

void Checkpoints::on_checkpoint(const Checkpoint& m) {
  Slot::Votes& votes = is_near(m.sequence()) ? near_votes_[m.sequence()] : far_votes_;
  const auto held = votes.find(m.sender());
  if (held != votes.end() && held->second.statement.sequence == m.sequence()) {
    fault_detector_.report(held->second, m.header);
    outbox_.reject(RejectReason::contradicts_vote, m);
  }

  votes[m.sender()] = m.header;  // view changes never clear checkpoint votes, so the later vote replaces the earlier
  make_stable_if_certified(m.sequence());
}

Slot::Votes Checkpoints::votes_on(SequenceNumber n) const {
  Slot::Votes votes = near_votes_.contains(n) ? near_votes_.at(n) : Slot::Votes{};
  for (const auto& [signer, vote] : far_votes_) {
    if (vote.statement.sequence == n) votes.emplace(signer, vote);
  }
  if (const SignedStatement* own = own_checkpoints_.find(n); own != nullptr && is_signed(*own))
    votes.emplace(config_.self, *own);
  return votes;
}

std::optional<Certificate> Checkpoints::certificate_of(SequenceNumber n, std::size_t signers) const {
  const Slot::Votes votes = votes_on(n);
  for (const auto& [signer, vote] : votes) {
    if (auto certificate = collect(votes, vote.statement, signers)) return certificate;
  }
  return std::nullopt;
}

// --- stable checkpoints

// A checkpoint is stable when a quorum has signed one root for it.
void Checkpoints::make_stable_if_certified(SequenceNumber n) {
  if (n <= log_.low_watermark()) return;
  if (const auto certificate = certificate_of(n, checkpoints_needed(config_))) make_stable(*certificate);
}

std::optional<RejectReason> Checkpoints::refusal(const StableCheckpoint& m) const {
  if (m.votes.statement.sequence <= log_.low_watermark()) return RejectReason::outside_watermarks;
  if (!is_stable_certificate(m.votes, config_)) return RejectReason::bad_certificate;
  return std::nullopt;
}

void Checkpoints::on_stable_checkpoint(const StableCheckpoint& m) {
  Certificate certificate = m.votes;
  certificate.entries.resize(config_.quorums.quorum);  // a view-change has room for only a quorum of votes
  const Slot::Votes held = votes_on(certificate.statement.sequence);
  for (const Certificate::Entry& entry : certificate.entries) {
    if (held.contains(entry.signer)) fault_detector_.report(held.at(entry.signer), certificate.signed_by(entry));
  }
  make_stable(certificate);
}

// The replica discards all slots up to the checkpoint, and all earlier checkpoints. The watermarks move.
void Checkpoints::make_stable(const Certificate& certificate) {
  const SequenceNumber n = certificate.statement.sequence;
  log_.discard_up_to(certificate);
  archive_.join_next_transaction();

  near_votes_.erase(near_votes_.begin(), near_votes_.lower_bound(n));
  std::erase_if(far_votes_, [&](const auto& far) {
    const SequenceNumber voted_on = far.second.statement.sequence;
    if (is_near(voted_on)) near_votes_[voted_on].insert(far);
    return voted_on <= log_.high_watermark();
  });
  reconcile_with_stable();
}

// If its root differs from the certified one, the replica's state is wrong. It stops voting, and fetches the state.
void Checkpoints::reconcile_with_stable() {
  const SequenceNumber n = log_.low_watermark();
  const SignedStatement* const own = own_checkpoints_.find(n);
  if (own == nullptr || !log_.stable_certificate()) return;

  if (own->statement.digest != log_.stable_certificate()->statement.digest)
    mode_.quarantine(fmt::format("its state at checkpoint {} differs from the certified one", n.value), n);
  own_checkpoints_.forget_below(n);
}

// --- for other parts

std::optional<Statement> Checkpoints::weakly_certified_above(SequenceNumber n) const {
  for (auto it = near_votes_.upper_bound(std::max(n, log_.low_watermark())); it != near_votes_.end(); ++it) {
    if (const auto certificate = certificate_of(it->first, config_.quorums.weak)) return certificate->statement;
  }
  return std::nullopt;
}

std::vector<SignedStatement> Checkpoints::votes_of(ReplicaId peer, SequenceNumber above) const {
  std::vector<SignedStatement> found;
  const auto look_in = [&](const Slot::Votes& votes) {
    const auto vote = votes.find(peer);
    if (vote != votes.end() && vote->second.statement.sequence > above) found.push_back(vote->second);
  };
  look_in(far_votes_);
  for (const auto& [n, votes] : near_votes_) look_in(votes);
  return found;
}

std::vector<ResourceUsage> Checkpoints::resource_usage() const {
  return {{"checkpoints voted on", near_votes_.size(), own_checkpoints_.capacity()},
          {"checkpoints far ahead", far_votes_.size(), config_.quorums.n},
          {"own checkpoints", own_checkpoints_.votes().size(), own_checkpoints_.capacity()}};
}

}  // namespace breakwater::pbft
