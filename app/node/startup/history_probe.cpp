#include "app/node/startup/history_probe.hpp"

#include <algorithm>

#include "core/assert.hpp"
#include "core/mutant.hpp"

namespace breakwater {

namespace {
bool begins_only_with_joined_peers() { return !mutant(Mutant::begins_among_strangers); }
}  // namespace

HistoryProbe::HistoryProbe(ReplicaId self, Quorums quorums, std::optional<std::uint64_t> grace_ticks,
                           std::uint64_t interval_ticks)
    : self_(self), quorums_(quorums), grace_ticks_(grace_ticks), interval_ticks_(interval_ticks) {
  BW_ASSERT(quorums.has(self) && interval_ticks > 0);
}

void HistoryProbe::heard(const PeerReport& report) {
  if (report.peer == self_ || !quorums_.has(report.peer)) return;
  // A peer seen fresh while this store was empty still counts as fresh: it may since have begun without this replica.
  const auto known = known_.find(report.peer);
  const bool was_fresh = known != known_.end() && !known->second.has_history;
  known_.insert_or_assign(report.peer, Known{!was_fresh && report.has_history, report.has_joined});
}

bool HistoryProbe::tick() {
  const bool due = ticks_ % interval_ticks_ == 0;
  ++ticks_;
  if (has_joined_ && members_joined() >= quorums_.quorum) ++ticks_with_quorum_;
  return due;
}

std::size_t HistoryProbe::count(bool Known::* what) const {
  return static_cast<std::size_t>(
      std::ranges::count(known_, true, [&](const auto& entry) { return entry.second.*what; }));
}

std::size_t HistoryProbe::members_joined() const {
  return 1 + (begins_only_with_joined_peers() ? peers_joined() : peers_heard());
}

HistoryProbe::Verdict HistoryProbe::verdict() const {
  if (has_joined_) {
    // Hearing the last peer is not enough: it is refused if our answer reaches it after the first request.
    const bool may_wait = grace_ticks_ && members_joined() < quorums_.n && ticks_with_quorum_ < *grace_ticks_;
    return members_joined() >= quorums_.quorum && !may_wait ? Verdict::may_begin : Verdict::undecided;
  }
  const std::size_t with = peers_with_history();
  if (with >= quorums_.weak) return Verdict::has_history;
  const bool all_heard = peers_heard() == quorums_.n - 1;
  const bool is_vouched_for = peers_heard() - with + 1 >= quorums_.quorum;
  return is_vouched_for && (all_heard || grace_ticks_) ? Verdict::may_join : Verdict::undecided;
}

}  // namespace breakwater
