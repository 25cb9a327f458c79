#include "app/node/monitoring/metrics.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace breakwater {

std::string Histogram::bucket_name(std::string_view name, std::size_t bucket) {
  if (bucket >= kBoundsUs.size()) return fmt::format("{}_longer", name);
  return fmt::format("{}_to_{}_us", name, kBoundsUs[bucket]);
}

void Histogram::add(std::chrono::nanoseconds duration) {
  const auto us = static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(duration).count());
  ++counts_[std::ranges::lower_bound(kBoundsUs, us) - kBoundsUs.begin()];
  latest_us_[count_++ % latest_us_.size()] = us;
  sum_us_ += us;
}

void Histogram::report(std::string_view name, NamedCounts& out) const {
  for (std::size_t bucket = 0; bucket < counts_.size(); ++bucket) {
    if (counts_[bucket] > 0) out.emplace_back(bucket_name(name, bucket), counts_[bucket]);
  }
  auto sorted = latest_us_;
  std::ranges::sort(sorted);
  out.emplace_back(fmt::format("{}_sum_us", name), sum_us_);
  out.emplace_back(fmt::format("{}_lately_us", name), sorted[sorted.size() / 2]);
}

void Metrics::begin_configuration(std::vector<ReplicaId> peers, SequenceNumber executed) {
  std::erase_if(peers_, [&](const auto& peer) { return std::ranges::count(peers, peer.first) == 0; });
  for (const ReplicaId id : peers) peers_[id].voted = executed;
  executed_ = counted_ = due_ = executed;
  proposals_.clear();
  view_.reset();
}

void Metrics::note_proposal(const Message& message) {
  const std::optional<Step> step = message.step();
  if (!step || step->kind != Step::Kind::proposal || proposals_.size() >= kMaxProposals) return;
  const SequenceNumber newest = proposals_.empty() ? executed_ : proposals_.back().first;
  if (step->slot > newest) proposals_.emplace_back(step->slot, clocks_.steady());
}

void Metrics::note_vote(ReplicaId from, const Message& message) {
  const std::optional<Step> step = message.step();
  if (!step || step->kind != Step::Kind::last_vote) return;
  const auto peer = peers_.find(from);
  if (peer != peers_.end() && step->slot <= executed_.plus(kMaxProposals))
    peer->second.voted = std::max(peer->second.voted, step->slot);
}

// One proposal may name several slots; the last of them stands for all.
void Metrics::executed(SequenceNumber slot) {
  executed_ = slot;
  for (; !proposals_.empty() && proposals_.front().first <= slot; proposals_.pop_front()) {
    if (proposals_.front().first == slot) commits_.add(clocks_.steady() - proposals_.front().second);
  }
}

void Metrics::observe(const EngineStatus& status) {
  if (view_ && status.view > *view_) {
    const ViewChangeReason reason = status.view_change_reason;
    ++view_changes_[reason == ViewChangeReason::none ? "it missed the view change" : name_of(reason)];
  }
  view_ = status.view;
  // A replica that catches up has not seen the votes on those slots.
  if (!status.answers || status.silent || status.fetches_state) counted_ = due_ = status.chosen;
  const Clock::time_point now = clocks_.steady();
  if (now < next_count_) return;
  next_count_ = now + kVoteTimeout;
  std::shift_left(chosen_lately_.begin(), chosen_lately_.end(), 1);
  chosen_lately_.back() = status.chosen;
  for (auto& [id, peer] : peers_) peer.missed += due_.value - std::clamp(peer.voted, counted_, due_).value;
  counted_ = std::exchange(due_, std::max(due_, executed_));
}

void Metrics::report(NamedCounts& out) const {
  commits_.report("commit", out);
  syncs_.report("store_sync", out);
  out.emplace_back("slow_disk", disk_.is_slow());
  for (const auto& [id, peer] : peers_) out.emplace_back(fmt::format("missed_votes_of_{}", id.value), peer.missed);
  for (const auto& [cause, count] : view_changes_) out.emplace_back(fmt::format("view_changes: {}", cause), count);
}

}  // namespace breakwater
