#include "node/monitoring/metrics.hpp"

#include <algorithm>
#include <utility>

namespace breakwater {

void Histogram::add(std::chrono::nanoseconds duration) {
  const auto us = static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(duration).count());
  ++counts_[std::ranges::lower_bound(kBoundsUs, us) - kBoundsUs.begin()];
  latest_us_[count_++ % latest_us_.size()] = us;
  sum_us_ += us;
}

Durations Histogram::report() const {
  auto sorted = latest_us_;
  std::ranges::sort(sorted);
  Durations out{{}, sum_us_, sorted[sorted.size() / 2]};
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    if (counts_[i] > 0) out.counts[i < kBoundsUs.size() ? kBoundsUs[i] : Durations::kUnbounded] = counts_[i];
  }
  return out;
}

void Metrics::begin_configuration(std::vector<ReplicaId> peers, SequenceNumber executed) {
  std::erase_if(peers_, [&](const auto& peer) { return std::ranges::count(peers, peer.first) == 0; });
  for (const ReplicaId id : peers) peers_[id].voted = executed;
  executed_ = counted_ = due_ = executed;
  proposals_.clear();
  view_.reset();
}

void Metrics::note_proposal(const Message& message) {
  const std::optional<SlotPhase> phase = message.phase();
  if (!phase || phase->kind != SlotPhase::Kind::proposal || proposals_.size() >= kMaxProposals) return;
  const SequenceNumber newest = proposals_.empty() ? executed_ : proposals_.back().first;
  if (phase->slot > newest) proposals_.emplace_back(phase->slot, clocks_.steady());
}

void Metrics::note_vote(ReplicaId from, const Message& message) {
  const std::optional<SlotPhase> phase = message.phase();
  if (!phase || phase->kind != SlotPhase::Kind::last_vote) return;
  const auto peer = peers_.find(from);
  if (peer != peers_.end() && phase->slot <= executed_.plus(kMaxProposals))
    peer->second.voted = std::max(peer->second.voted, phase->slot);
}

// Records a slot's latency. A proposal that names several slots is timed once, by its last slot.
void Metrics::executed(SequenceNumber slot) {
  executed_ = slot;
  stalled_since_.reset();
  for (; !proposals_.empty() && proposals_.front().first <= slot; proposals_.pop_front()) {
    if (proposals_.front().first == slot) commits_.add(clocks_.steady() - proposals_.front().second);
  }
}

void Metrics::observe(const EngineStatus& status) {
  if (view_ && status.view > *view_) ++view_changes_[status.view_change_reason];
  view_ = status.view;
  // A replica that is catching up has not seen the votes on those slots, so it must not count them as missed.
  if (!status.answers || status.withholds_replies || status.fetches_state) counted_ = due_ = status.chosen;
  const Clock::time_point now = clocks_.steady();
  const bool waits = status.cause == WaitCause::requests || status.cause == WaitCause::decided_slot ||
                     status.cause == WaitCause::leader || status.role == ReplicaRole::candidate;
  stalled_since_ = waits ? std::optional(stalled_since_.value_or(now)) : std::nullopt;
  if (now < next_count_) return;
  next_count_ = now + kVoteTimeout;
  std::shift_left(recently_chosen_.begin(), recently_chosen_.end(), 1);
  recently_chosen_.back() = status.chosen;
  for (auto& [id, peer] : peers_) peer.missed += due_.value - std::clamp(peer.voted, counted_, due_).value;
  counted_ = std::exchange(due_, std::max(due_, executed_));
}

void Metrics::report(StatusReport& out) const {
  out.commits = commits_.report();
  out.syncs = syncs_.report();
  out.has_slow_disk = disk_.is_slow();
  out.view_changes = view_changes_;
  if (stalled_since_) out.stalled_ms = (clocks_.steady() - *stalled_since_) / std::chrono::milliseconds(1);
  for (const auto& [id, peer] : peers_) out.missed_votes[id] = peer.missed;
}

}  // namespace breakwater
