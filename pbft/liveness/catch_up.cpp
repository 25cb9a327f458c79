// A replica that lacks decided slots, batches or a new-view asks one peer at a time, its donor, to send them.
#include "pbft/liveness/catch_up.hpp"

#include <algorithm>
#include <ranges>
#include <set>

#include "core/mutant.hpp"
#include "pbft/limits.hpp"
#include "pbft/validation.hpp"

namespace breakwater::pbft {

// --- asking

// Some peer is nearly always a little ahead. So a replica asks only if votes have decided no slot, or it is far behind.
std::optional<ReplicaId> CatchUp::tick() {
  constexpr std::uint64_t kFarBehindSlots = 32;
  pull_.tick();
  const SequenceNumber delivered = decisions_.delivered();
  const auto is_far_ahead = [&](ReplicaId id) {
    const Peers::Peer* const peer = peers_.find(id);
    return peer != nullptr && peer->decided > delivered.plus(kFarBehindSlots + clock_.max_open_slots());
  };
  const bool has_votes = std::exchange(accounted_for_, delivered) < delivered;

  // Finding candidates takes a pass over the log. A replica that keeps up needs none.
  const bool keeps_up = has_votes && std::ranges::none_of(peers_.all() | std::views::keys, is_far_ahead);
  const std::vector<ReplicaId> candidates = keeps_up ? std::vector<ReplicaId>() : donor_candidates();
  const std::uint64_t later = clock_.ticks() + kProposalTicks + clock_.round_trip_ticks();
  if (candidates.empty() || (has_votes && std::ranges::none_of(candidates, is_far_ahead))) next_pull_at_ = later;

  const std::optional<ReplicaId> donor = clock_.ticks() >= next_pull_at_ ? pull_.choose(candidates) : std::nullopt;
  if (donor) next_pull_at_ = later;
  return donor;
}

// Returns the peers that may have something that this replica lacks.
std::vector<ReplicaId> CatchUp::donor_candidates() const {
  std::set<ReplicaId> ids;
  bool lacks_repeated_body = false;
  for (const auto& [n, slot] : log_.slots()) {
    if (slot.without_body() == nullptr) continue;
    lacks_repeated_body |= slot.pre_prepare.has_value();
    if (!is_withheld(n, slot)) continue;
    for (const auto& [voter, vote] : slot.prepares) ids.insert(voter);
  }

  const SequenceNumber delivered = decisions_.delivered();
  const bool wants_slots = delivered < decisions_.last() && state_fetch_.wants_slots();
  for (const auto& [id, peer] : peers_.all()) {
    const bool has_new_view = !mode_.needs_repair() && peer.entered && view_.has_yet_to_enter(*peer.entered);
    const bool has_more = (wants_slots && peer.decided > delivered) || has_new_view || lacks_repeated_body;
    if (has_more && peers_.is_recent(peer, 3)) ids.insert(id);
  }
  ids.erase(config_.self);
  return {ids.begin(), ids.end()};
}

// Whether others vote on a proposal that has not arrived here. A Byzantine primary may send a proposal to only some
// backups. Then neither set of backups can decide anything alone, or be sure that the primary lies. So backups share
// what they have.
bool CatchUp::is_withheld(SequenceNumber n, const Slot& slot) const {
  if (view_.is_primary() || mode_.needs_repair() || mutant(Mutant::proposal_not_forwarded)) return false;
  const SequenceNumber delivered = decisions_.delivered();
  const bool is_due = n > delivered && n <= delivered.plus(clock_.max_open_slots());
  return is_due && slot.claimed && !slot.pre_prepare && !slot.decided;
}

std::vector<Digest> CatchUp::wanted_batches() const {
  std::vector<Digest> wanted;
  for (const auto& [n, slot] : log_.slots()) {
    const SignedStatement* const lacking = slot.without_body();
    if (lacking != nullptr && (slot.pre_prepare || is_withheld(n, slot))) wanted.push_back(lacking->statement.digest);
  }
  return wanted;
}

// --- answers

// Whether `batch` is the missing body of an accepted proposal. Only proposals from a new-view are accepted without one.
bool CatchUp::repeats_without_body(const Slot& slot, const BatchPtr& batch) {
  return batch != nullptr && slot.pre_prepare && !slot.has_body() &&
         slot.pre_prepare->statement.digest == batch->digest;
}

std::optional<RejectReason> CatchUp::refusal(const BatchBody& m) const {
  const auto wants_it = [&](const auto& entry) { return repeats_without_body(entry.second, m.batch); };
  return std::ranges::any_of(log_.slots(), wants_it) ? std::nullopt : std::optional(RejectReason::unwanted_batch);
}

// A proposal known only from a vote gets its batch only when its slot is due. Otherwise two Byzantine replicas could
// use votes to bypass the limit on the bytes of early proposals.
MessagePtr CatchUp::as_proposal(const BatchBody& m) const {
  if (m.batch == nullptr || !refusal(m)) return nullptr;
  for (const auto& [n, slot] : log_.slots()) {
    const SignedStatement* const lacking = slot.without_body();
    if (lacking != nullptr && lacking->statement.digest == m.batch->digest && early_.may_vote_on(n))
      return std::make_shared<PrePrepare>(*lacking, m.batch);
  }
  return nullptr;
}

void CatchUp::on_batch_body(const BatchBody& m) {
  pull_.received(m.sender(), m.batch->encoded.size());
  for (const auto& [n, slot] : log_.slots()) {
    if (repeats_without_body(slot, m.batch)) normal_case_.add_body(n, m.batch);
  }
}

std::optional<RejectReason> CatchUp::refusal(const DecidedSlot& m) const {
  if (decisions_.has(m.sequence())) return RejectReason::already_decided;
  if (m.sequence() > decisions_.delivered().plus(kMaxCatchUpSlots)) return RejectReason::unwanted_slot;
  if (!is_commit_certificate(m.commits, config_)) return RejectReason::bad_certificate;
  return std::nullopt;
}

void CatchUp::on_decided_slot(const DecidedSlot& m) {
  const std::size_t batch_bytes = m.batch == nullptr ? 0 : m.batch->encoded.size();
  pull_.received(m.sender(), batch_bytes + m.commits.entries.size() * Signature::kSize);
  normal_case_.decide({m.commits, m.batch});

  while (decisions_.has(accounted_for_.next()))
    accounted_for_ = std::max(accounted_for_.next(), decisions_.delivered());
  next_pull_at_ = clock_.ticks();  // the donors may have more
}

}  // namespace breakwater::pbft
