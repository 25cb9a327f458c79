#include "gateway/feed/sync_monitor.hpp"

namespace breakwater::feed {

namespace {
constexpr auto kAnswerTimeout = std::chrono::milliseconds(700), kIsolationTimeout = std::chrono::milliseconds(2000);
constexpr auto kConfirmationTimeout = std::chrono::seconds(10);
}  // namespace

void SyncMonitor::on_recovered(std::uint64_t slot, Clock::time_point now) {
  heard_at_ = advanced_at_ = now;
  recovered_slot_ = slot;
  ahead_mark_ = {slot, now};
}

void SyncMonitor::update(const Observation& seen, Clock::time_point now) {
  const Learner::Sources& members = seen.sources;
  if (members.heard > 0 && !status_.is_connected) connected_at_ = now;
  if (members.heard > 0 || seen.is_paused) heard_at_ = now;
  status_.is_connected = members.heard > 0;
  status_.is_isolated = now - heard_at_ > kIsolationTimeout;
  status_.hears_quorum = members.recent >= seen.quorums.quorum;

  // A learner that stays ahead of a quorum may hold slots that the group has lost.
  const std::uint64_t confirmed = members.quorum_at_most ? members.quorum_at_most->value : UINT64_MAX;
  const bool is_ahead = confirmed < ahead_mark_.slot;
  if (!is_ahead) ahead_mark_ = {seen.executed_slot, now};
  const bool is_confirmed = status_.hears_quorum && now - ahead_mark_.time <= kConfirmationTimeout;
  status_.is_stalled = !is_confirmed && now - advanced_at_ > kIsolationTimeout;

  // A liar can claim any slot. So the learner has caught up when n-f members claim no higher one. If fewer answer, it
  // trusts them once the others have had time to answer, unless they are no quorum and the journal is still empty.
  const bool trusts_few = members.heard > 0 && members.not_ahead == members.heard &&
                          now - connected_at_ > kAnswerTimeout && (status_.hears_quorum || seen.journal_slot > 0);
  const bool has_all_slots = members.not_ahead >= seen.quorums.n - seen.quorums.f || trusts_few;
  status_.has_caught_up |= has_all_slots && confirmed >= recovered_slot_;

  // Under load the learner never has the very latest slot. So it notes the group's slot, and waits until it has that.
  if (!age_mark_ && status_.hears_quorum && !is_ahead) age_mark_ = {seen.group_slot, now};
  if (age_mark_ && seen.journal_slot >= age_mark_->slot) {
    current_at_ = std::exchange(age_mark_, std::nullopt)->time;
    was_current_ = true;
  } else if (!was_current_ && seen.slot_time.value > 0) {
    current_at_ =
        now - std::chrono::microseconds(std::max(seen.wall_time, seen.slot_time).value - seen.slot_time.value);
  }
}

}  // namespace breakwater::feed
