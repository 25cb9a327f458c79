// When a replica leaves its view. Deviation from OSDI '99, section 4.4: a backup leaves only if f others suspect the
// primary too.
#include <algorithm>

#include "core/mutant.hpp"
#include "pbft/engine.hpp"

namespace breakwater::pbft {

namespace {

bool remembers_who_left() { return !mutant(Mutant::left_while_silent); }

}  // namespace

// `passed_ticks`: since the last call. It is more than one if this replica was too busy to tick.
void PbftEngine::tick_view(std::uint64_t passed_ticks) {
  if (must_resign_) leave_view_unless_silent(view_.next(), "it restarted while it led");
  // Others may have left the view while this replica was silent. They do not say it again.
  if (remembers_who_left()) {
    join_if_weak_quorum_left();
    follow_resignation();
    consider_view_changes();
  }
  if (view_changing_) {
    const bool is_late = new_view_deadline_ && ticks_ >= *new_view_deadline_;
    if (is_late) leave_view_unless_silent(view_.next(), "its new-view did not come in time");
  } else if (!is_primary() && may_ask_for_views()) {
    const bool suspected = monitor_.suspects_primary();
    monitor_.tick(observe_primary(passed_ticks), requests_, monitor_time());
    if (monitor_.suspects_primary() && !suspected)
      next_status_tick_ = ticks_;  // the others are waiting to hear of this suspicion
    leave_if_others_suspect();
  }
  if (active()) back_off_.tick_in_view(requests_, request_clock_.now());
}

// Only the next slot counts: a primary that proposes one far ahead, and nothing before it, keeps everybody waiting.
bool PbftEngine::is_next_in_flight() const {
  if (executed_ < delivered_) return true;
  const Slot* const next = find_slot(delivered_.next());
  return next != nullptr && (next->claimed || next->pre_prepare || next->decided);
}

// Monitors slots in sequence, not in order of arrival: a request that seems left out may be in a slot still on its way.
void PbftEngine::monitor_proposals() {
  for (last_monitored_ = std::max(last_monitored_, stable_);; last_monitored_ = last_monitored_.next()) {
    const Slot* const slot = find_slot(last_monitored_.next());
    if (slot == nullptr) return;
    const BatchPtr batch = slot->decided ? slot->decided_batch : slot->batch;
    if (batch != nullptr) monitor_.proposed(*batch, requests_, monitor_time(), !request_clock_.is_catching_up());
    else if (!slot->decided && !slot->proposes_null()) return;
  }
}

// Whether the next slot lacks only a message from the primary. That is either its commit, or its proposal when another
// backup has already voted on it or later proposals are here. A proposal whose time this replica refused counts as
// missing. Otherwise a lying primary could look busy to one backup and send to the others late.
bool PbftEngine::awaits_primary_message() const {
  const Slot* const next = find_slot(delivered_.next());
  if (next != nullptr && next->decided) return false;
  if (next == nullptr || !next->claimed) {
    return std::any_of(log_.upper_bound(delivered_), log_.end(),
                       [](const auto& later) { return later.second.claimed.has_value(); });
  }
  if (!next->pre_prepare || next->is_untimely) return true;
  // Backups that share a site commit at once, and the primary's commit comes a round trip later. While slots overlap,
  // some commit is always on its way.
  if (2 * (ticks_ - next->accepted_at) < 3 * round_trip_ticks()) return false;
  const ReplicaId primary = config_.primary_of(view_);
  const auto votes = matching(next->commits, view_, next->pre_prepare->statement.digest);
  const bool has_committed = std::ranges::find(votes, primary, &Certificate::Entry::signer) != votes.end();
  return !has_committed && votes.size() + 1 >= config_.quorums.quorum;
}

// After a pause or a partition, a replica receives outdated messages. It knows that it is behind when f+1 others report
// being far ahead, because one of them is correct. A lying primary cannot keep a backup in this state: the backup gets
// the decided slots from the others.
bool PbftEngine::is_far_behind() const {
  const auto is_ahead = [&](const auto& peer) { return peer.second.decided > delivered_.plus(far_behind_slots()); };
  return std::ranges::count_if(peers_, is_ahead) >= config_.quorums.weak && !mutant(Mutant::blames_from_memory);
}

// Returns the replicas that wait in a later view.
std::vector<Signatory> PbftEngine::others_ahead() const {
  std::vector<Signatory> others;
  for (const auto& [id, asked] : asked_) {
    if (id != config_.self && asked.statement.view > view_) others.push_back(asked.statement.signer);
  }
  return others;
}

// Ticks in which this replica catches up, or has much to execute, do not count against the primary.
PrimaryMonitor::Observation PbftEngine::observe_primary(std::uint64_t passed_ticks) const {
  const bool follows = !request_clock_.is_catching_up() && !is_far_behind();
  const bool is_one_ahead =
      std::ranges::any_of(others_ahead(), [&](const Signatory& other) { return !evidence_.convicts(other); });
  return {.passed = passed_ticks,
          .counts = request_clock_.runs() && follows,
          .follows = follows && !back_off_.is_in_grace_period(request_clock_.now()),
          .may_propose = delivered_ < last_to_propose(),
          .in_flight = is_next_in_flight(),
          .awaits_primary = awaits_primary_message(),
          .cooldown = cooldown_.lasts(ticks_),
          .has_replica_in_later_view = has_decided_ && is_one_ahead};
}

// Whether f others suspect the primary too, or have left the view. The primary does not count. Clients or its own
// machine sometimes mislead a single backup. If that backup left alone, it would stay away until enough others were
// misled too.
bool PbftEngine::is_suspicion_shared() const {
  std::set<ReplicaId> others;
  for (const Signatory& other : others_ahead()) others.insert(ReplicaId(other.id));
  for (const auto& [id, peer] : peers_) {
    if (peer.suspected == view_ || peer.entered > view_) others.insert(id);
  }
  others.erase(config_.primary_of(view_));
  return others.size() >= config_.quorums.f || mutant(Mutant::leaves_alone);
}

// Skips views whose primary has long been silent. Otherwise clients would wait for a timeout on each of its turns. A
// replica that hears fewer than f backups may be the one that was cut off, so it skips nobody.
ViewNumber PbftEngine::next_led_view() const {
  const std::uint64_t long_time = std::max(config_.view_change_timeout_ticks, config_.idle_status_interval_ticks);
  const std::uint64_t since = ticks_ - std::min(ticks_, 5 * long_time);
  const auto is_heard = [&](const auto& peer) {
    return peer.first != config_.primary_of(view_) && peer.second.heard >= since;
  };
  if (std::ranges::count_if(peers_, is_heard) < config_.quorums.f) return view_.next();
  for (ViewNumber view = view_.next(); view.value <= view_.value + config_.quorums.f + 1; view = view.next()) {
    const ReplicaId primary = config_.primary_of(view);
    const auto peer = peers_.find(primary);
    const std::uint64_t heard = peer == peers_.end() ? 0 : peer->second.heard;
    if (primary == config_.self || heard >= since) return view;
  }
  return view_.next();
}

void PbftEngine::leave_if_others_suspect() {
  if (!monitor_.suspects_primary() || !may_ask_for_views() || !is_suspicion_shared()) return;
  leave_view_unless_silent(next_led_view(), monitor_.why());
}

}  // namespace breakwater::pbft
