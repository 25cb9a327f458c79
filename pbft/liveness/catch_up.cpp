// A replica that lacks decided slots, batches or a new-view asks one donor at a time for them (core/engine/pull.hpp).
// The request is a status with a window. The donor's next status ends the answer.
#include <algorithm>
#include <ranges>
#include <set>

#include "core/mutant.hpp"
#include "pbft/engine.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

// Some peer is nearly always a little ahead. So a replica asks only when votes decide nothing, or too little.
void PbftEngine::tick_catch_up() {
  constexpr std::uint64_t kFarBehindSlots = 32;
  pull_.tick();
  const auto is_far_ahead = [&](ReplicaId id) {
    return peers_.contains(id) && peers_.at(id).decided > delivered_.plus(kFarBehindSlots + max_open());
  };
  const bool has_votes = std::exchange(pulled_, delivered_) < delivered_;
  // Finding candidates takes a pass over the log. A replica that keeps up needs none.
  const bool keeps_up = has_votes && std::ranges::none_of(peers_ | std::views::keys, is_far_ahead);
  const std::vector<ReplicaId> candidates = keeps_up ? std::vector<ReplicaId>() : donor_candidates();
  const std::uint64_t later = ticks_ + kProposalTicks + round_trip_ticks();
  if (candidates.empty() || (has_votes && std::ranges::none_of(candidates, is_far_ahead))) next_pull_tick_ = later;
  const std::optional<ReplicaId> donor = ticks_ >= next_pull_tick_ ? pull_.choose(candidates) : std::nullopt;
  if (!donor) return;
  send_status(donor, true);
  next_pull_tick_ = later;
}

// Returns the peers that may have something that this replica lacks.
std::vector<ReplicaId> PbftEngine::donor_candidates() const {
  std::set<ReplicaId> ids;
  bool lacks_repeated_body = false;
  for (const auto& [n, slot] : log_) {
    if (slot.without_body() == nullptr) continue;
    lacks_repeated_body |= slot.pre_prepare.has_value();
    if (!is_withheld(n, slot)) continue;
    for (const auto& [voter, vote] : slot.prepares) ids.insert(voter);
  }
  // Slots would slow a fetch. But if one has failed, they may be the only way.
  const bool wants_slots = delivered_ < last_ && (!fetching_ || without_donor_ > delivered_);
  for (const auto& [id, peer] : peers_) {
    const bool has_new_view = !quarantined_ && (peer.entered > view_ || (peer.entered == view_ && view_changing_));
    const bool has_more = (wants_slots && peer.decided > delivered_) || has_new_view || lacks_repeated_body;
    if (has_more && ticks_ - peer.heard <= 3 * config_.idle_status_interval_ticks) ids.insert(id);
  }
  ids.erase(config_.self);
  return {ids.begin(), ids.end()};
}

// Whether others vote on a proposal that has not arrived here. A lying primary may send a proposal to only some
// backups. Then neither set of backups can decide anything alone, or be sure that the primary lies. So backups share
// what they have.
bool PbftEngine::is_withheld(SequenceNumber n, const Slot& slot) const {
  return active() && !is_primary() && slot.claimed && !slot.pre_prepare && !slot.decided && n > delivered_ &&
         n <= delivered_.plus(max_open()) && !mutant(Mutant::proposal_not_forwarded);
}

// Answers a status with a window.
void PbftEngine::donate(const Status& m) {
  const bool lacks_view = m.view < view_ || (m.view == view_ && m.view_changing);
  if (lacks_view && new_view_ != nullptr) send_now(new_view_, m.sender());
  const std::uint32_t window = std::min(m.window, kMaxWindowBytes);
  const bool has_slots = m.decided >= config_.base && m.decided < executed_ && m.decided.next() >= archived_from_;
  if (has_slots) {
    outbox_.ready().serve.push_back({m.sender(), m.decided.next(), executed_, window});
    quota_.charge(m.sender(), std::size_t{2} * window);  // a slot is checked and decoded before it is sent
  }
  std::set<Digest> wanted(m.wanted_batches.begin(), m.wanted_batches.end());
  std::size_t bytes = 0;
  for (auto it = log_.begin(); it != log_.end() && !wanted.empty() && bytes < window; ++it) {
    if (has_slots && it->first > m.decided && it->first <= executed_) continue;  // the slot brings its batch
    for (const BatchPtr& body : it->second.all_bodies()) {
      if (body == nullptr || wanted.erase(body->digest) == 0) continue;
      send_now(std::make_shared<BatchBody>(config_.self, body), m.sender());
      bytes += body->encoded.size();
    }
  }
}

// A proposal that is known only from a vote gets its body when its turn has come. Otherwise two liars could use votes
// to bypass the limit on the bytes of early proposals.
bool PbftEngine::wants_body(SequenceNumber n, const Slot& slot, const Batch& batch) const {
  const SignedStatement* const lacking = slot.without_body();
  return lacking != nullptr && lacking->statement.digest == batch.digest && (slot.pre_prepare || may_vote_on(n));
}

void PbftEngine::on_batch_body(const BatchBody& m) {
  pull_.received(m.sender(), m.batch->encoded.size());
  for (auto& [n, slot] : log_) {
    if (!slot.pre_prepare || !wants_body(n, slot, *m.batch)) continue;
    const SignedStatement pre_prepare = *slot.pre_prepare;
    // Accept the adopted proposal again, now with its body.
    slot.pre_prepare.reset();
    accept_pre_prepare(slot, pre_prepare, m.batch);
    check_decided(slot);
  }
}

// A commit certificate of any view decides its slot, even during a view change. A signed view-change stays as it is.
void PbftEngine::on_decided_slot(const DecidedSlot& m) {
  const std::size_t batch_bytes = m.batch == nullptr ? 0 : m.batch->encoded.size();
  pull_.received(m.sender(), batch_bytes + m.commits.entries.size() * Signature::kSize);
  decide(m.commits, m.batch);
  pulled_ = delivered_;
  next_pull_tick_ = ticks_;  // the donors may have more
}

}  // namespace breakwater::pbft
