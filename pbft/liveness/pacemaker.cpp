// Decides when a PBFT replica leaves its view, and which view it asks for. A primary's time to lead is its tenure.
#include "pbft/liveness/pacemaker.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater::pbft {

// --- timers

// The tenure also counts the ticks that this replica missed because it was busy, since a Byzantine primary could keep
// its backups busy. The request timers count only the calls of tick().
void Pacemaker::tick(std::uint64_t passed_ticks) {
  stable_at_last_tick_ = log_.low_watermark();
  if (view_.is_changing()) return;
  const std::uint64_t quarter_timeout = timers_.timeout() / 4 + 1;
  if (has_work()) tenure_.working_ticks += std::min(passed_ticks, quarter_timeout);
  if (!mode_.may_sign() || is_behind_by(config_.pipeline + clock_.max_open_slots())) return latency_.forget_requests();

  // A relayed request may be lost or refused, so it is relayed again at every quarter of the timeout.
  std::vector<ClientId> clients = requests_.queue().waiting_clients();
  timers_.tick(clients);
  std::erase_if(clients, [&](ClientId client) { return timers_.waited(client) % quarter_timeout != 0; });
  requests_.relay_all_of(clients);
}

void Pacemaker::begin_round() {
  const Slot* const next = log_.find(decisions_.delivered().next());
  latency_.advance(clock_.timing().now_us, next != nullptr && next->has_body());
}

void Pacemaker::time_request(const RequestKey& request) {
  if (!view_.is_changing() && !view_.is_primary()) latency_.time(request);
}

void Pacemaker::note_execution(const BatchPtr& batch, const Execution& execution) {
  latency_.note_execution(batch, execution);
  if (mutant(Mutant::timer_reset_by_any)) timers_.tick({});
  if (mutant(Mutant::timer_not_restarted)) return;
  for (const auto& [client, number] : execution.fresh) timers_.served(client);
}

// A peer that has already entered the view counts towards the quorum too: it may never have asked for that view.
void Pacemaker::await_new_view() {
  if (tenure_.new_view_deadline || mode_.needs_repair()) return;
  const auto is_there = [&](ReplicaId id) {
    const SignedStatement* const asked = view_change_log_.highest_of(id);
    const Peers::Peer* const peer = peers_.find(id);
    return (asked != nullptr && asked->statement.view >= view_.number()) ||
           (peer != nullptr && peer->entered >= view_.number());
  };
  if (std::ranges::count_if(config_.quorums.ids(), is_there) >= config_.quorums.quorum)
    tenure_.new_view_deadline = clock_.ticks() + timers_.timeout();
}

bool Pacemaker::is_new_view_late() const {
  const std::optional<std::uint64_t>& deadline = tenure_.new_view_deadline;
  return view_.is_changing() && deadline && *deadline <= clock_.ticks() + timers_.timeout() * 3 / 4;
}

// A short view is marked whatever ended it. One misled backup and f liars can end a view without this replica's help.
void Pacemaker::close_view(ViewChangeReason reason) {
  const bool was_short = tenure_.working_ticks < leading_ticks() * 3 / 4;
  if (!view_.is_changing() && (was_short || latency_.was_tenure_slow())) budget_.mark(view_.number());
  latency_.close_tenure(view_.primary(), was_short);

  timers_.close_view(is_new_view_late() || timers_.has_expired());
  tenure_ = {};
  tenure_.asked_at = clock_.ticks();
  last_reason_ = reason;
}

bool Pacemaker::is_interrupted() const {
  const bool is_handing_over =
      last_reason_ == ViewChangeReason::planned_hand_over && clock_.ticks() - tenure_.asked_at < timers_.timeout() / 2;
  return view_.is_changing() && !is_handing_over;
}

// --- whether to leave

std::optional<Departure> Pacemaker::departure() const {
  using enum ViewChangeReason;
  if (!mode_.may_sign()) return std::nullopt;
  if (voter_.must_resign()) return Departure{restarted_as_primary, next_eligible_view()};

  if (const std::optional<ViewNumber> joined = view_change_log_.view_to_join(view_.number()))
    return Departure{is_hand_over_planned() ? planned_hand_over : others_left, std::max(*joined, next_eligible_view())};

  // The primary has resigned (asked for a later view), so this view can decide nothing. A liar could tell only one
  // backup, so each passes the resignation on. The view asked for is ignored, so a primary cannot choose its successor.
  const bool lacks_quorum_for_view = view_.is_changing() && !tenure_.new_view_deadline;
  if (view_change_log_.has_left(view_.primary(), view_.number()) && !lacks_quorum_for_view) {
    return Departure{is_hand_over_planned() ? planned_hand_over : primary_left, next_eligible_view(),
                     *view_change_log_.highest_of(view_.primary())};
  }

  const ViewChangeReason reason = own_reason_to_leave();
  return reason == none ? std::nullopt : std::optional(Departure{reason, next_eligible_view()});
}

ViewChangeReason Pacemaker::own_reason_to_leave() const {
  using enum ViewChangeReason;
  switch (fault_detector_.primary_fault()) {  // a proof ends the view without a timer, because all replicas get it
    case PrimaryFault::unusable_new_view: return unusable_new_view;
    case PrimaryFault::proved: return primary_lies;
    case PrimaryFault::suspected:
    case PrimaryFault::none: break;
  }
  if (view_.is_changing()) {
    if (!tenure_.new_view_deadline) return none;
    if (clock_.ticks() >= *tenure_.new_view_deadline) return new_view_timeout;
  } else if (view_.is_primary()) {
    return is_tenure_over() || clock_.timing().is_stopping ? planned_hand_over : none;
  }
  return do_others_complain() ? complaint() : none;
}

// Returns why this backup wants another primary, or `none`.
ViewChangeReason Pacemaker::complaint() const {
  using enum ViewChangeReason;
  if (peers_.is_disconnected(view_.primary())) return primary_disconnected;
  if (view_.is_changing() || view_.is_primary()) return none;
  if (fault_detector_.primary_fault() != PrimaryFault::none || is_barred_from_leading(view_.primary()))
    return primary_lies;
  if (timers_.has_expired()) return request_timeout;
  if (complains_of_slowness()) return primary_slow;
  const bool overstays = tenure_.working_ticks >= leading_ticks() + timers_.timeout() / 2;
  return overstays && !mutant(Mutant::term_unenforced) ? primary_overstays : none;
}

// A primary that inherits a waiting client gets the whole timeout to serve it. Otherwise lying clients could end each
// correct tenure before that client's turn.
bool Pacemaker::complains_of_slowness() const {
  if (!latency_.is_primary_slow() || timers_.has_starved_a_client() || mutant(Mutant::slowness_ignored)) return false;
  return budget_.allows_complaint(view_.number()) || mutant(Mutant::complaints_unlimited);
}

// Whether f other replicas complain about the primary. One backup may be misled by clients or by its own machine. If it
// left alone, the group would lack its votes for the rest of the tenure. A backup that has left counts too.
bool Pacemaker::do_others_complain() const {
  std::set<ReplicaId> others;
  for (const auto& [id, record] : view_change_log_.records()) {
    if (record.highest.statement.view > view_.number()) others.insert(id);
  }
  for (const auto& [id, peer] : peers_.all()) {
    if (peer.suspected == view_.number() || peer.entered > view_.number()) others.insert(id);
  }
  others.erase(view_.primary());
  return others.size() >= config_.quorums.f || mutant(Mutant::leaves_alone);
}

// --- the tenure

// The best moment to resign is when a checkpoint has just become stable: the next view then repeats only the slots in
// flight. Under full load, checkpoints are up to three seconds apart.
bool Pacemaker::is_tenure_over() const {
  const std::uint64_t due = is_unfit_to_lead() ? std::min(leading_ticks(), timers_.timeout() / 2) : leading_ticks();
  const bool is_best_moment = log_.low_watermark() > stable_at_last_tick_;
  return !overstays_ && tenure_.working_ticks >= (is_best_moment ? due - due / 5 : due);
}

// Returns how long a primary leads before it must resign. The last timeout of a tenure is for the hand-over, so that
// even a primary that does not resign is replaced in time. But a short tenure keeps up to one timeout for leading. The
// back-off lengthens the tenure too. Otherwise, on a slow network, no tenure might serve any client.
std::uint64_t Pacemaker::leading_ticks() const {
  const std::uint64_t tenure = config_.primary_term_ticks, timeout = config_.view_change_timeout_ticks;
  return std::min(tenure, std::max(tenure, 2 * timeout) - timeout) + timers_.timeout() - timeout;
}

// Whether this tick counts towards the tenure. A backup does not see requests that wait only at the primary, so the
// time just after a decision counts. So does the time in which a peer waits in a later view for the group to get there,
// but only once this view has decided a slot. Otherwise one Byzantine replica could keep an idle group rotating.
bool Pacemaker::has_work() const {
  if (requests_.queue().size() > 0) return true;
  if (!tenure_.decided_at) return false;
  const auto waits_ahead = [&](const auto& entry) {
    const Statement& asked = entry.second.highest.statement;
    return asked.view > view_.number() && !fault_detector_.evidence().convicts(asked.signer);
  };
  return clock_.ticks() - *tenure_.decided_at < config_.view_change_timeout_ticks ||
         std::ranges::any_of(view_change_log_.records(), waits_ahead);
}

// A primary also leaves after a restart, or when f+1 backups have left; earlier status messages show both cases as
// complaints. If the primary's view-change has not arrived yet, a hand-over counts as planned near the tenure's end.
bool Pacemaker::is_hand_over_planned() const {
  if (view_.is_changing() || fault_detector_.primary_fault() != PrimaryFault::none) return false;
  if (timers_.has_expired() || complains_of_slowness()) return false;
  const auto complains = [&](const Peers::Peer& peer) { return peer.suspected == view_.number(); };
  const std::size_t complaints = peers_.count(complains);
  if (!view_change_log_.has_left(view_.primary(), view_.number())) {
    const bool is_nearly_over = tenure_.working_ticks >= leading_ticks() * 3 / 4;
    return complaints == 0 && complaint() == ViewChangeReason::none && is_nearly_over;
  }
  const Peers::Peer* const primary = peers_.find(view_.primary());
  return complaints < config_.quorums.weak && (primary == nullptr || !complains(*primary));
}

// --- who leads next

// Returns the next view whose primary can lead, as far as this replica knows. A replica that hears no quorum may be the
// one that is cut off, so it skips nobody. If replicas choose different views, no harm is done: the lower view succeeds
// or times out, while the others wait in their higher view.
//
// A member that declines is skipped only in favour of another, and not after a view that failed to begin. Otherwise the
// only willing member would always ask for its own view, even if the others do not let it lead and need its vote.
ViewNumber Pacemaker::next_eligible_view() const {
  const ViewNumber current = view_.number();
  if (!peers_.hears_quorum() || mutant(Mutant::nobody_skipped)) return current.next();

  std::optional<ViewNumber> first_declined;
  for (ViewNumber view = current.next(); view < current.plus(config_.quorums.n); view = view.next()) {
    if (!can_lead(view)) continue;
    if (view_.is_changing() || wants_to_lead(config_.primary_of(view))) return view;
    if (!first_declined) first_declined = view;
  }
  return first_declined.value_or(current.next());
}

bool Pacemaker::can_lead(ViewNumber view) const {
  const ReplicaId id = config_.primary_of(view);
  if (is_barred_from_leading(id)) return false;
  return id == config_.self ||
         (peers_.is_heard(id) && !peers_.is_disconnected(id) && !view_change_log_.has_left(id, view));
}

bool Pacemaker::wants_to_lead(ReplicaId id) const {
  if (id == config_.self) return !is_unfit_to_lead();
  const Peers::Peer* const peer = peers_.find(id);
  return peer == nullptr || !peer->declines_lead;
}

// A convicted member may not lead, unless more than f members are convicted or unheard. In that case replicas may know
// of different convictions, would skip different views, and would never meet in one.
bool Pacemaker::is_barred_from_leading(ReplicaId id) const {
  const auto is_convicted = [&](ReplicaId member) {
    return config_.convicted.contains(member) || fault_detector_.evidence().convicts(config_.signatory(member));
  };
  const auto is_faulty = [&](ReplicaId member) { return is_convicted(member) || !peers_.is_heard(member); };
  return is_convicted(id) && std::ranges::count_if(config_.quorums.ids(), is_faulty) <= config_.quorums.f;
}

// The last condition: if the clocks of f+1 peers differ from this one, too few backups would accept its proposals.
bool Pacemaker::is_unfit_to_lead() const {
  return clock_.timing().is_stopping || mode_.needs_repair() || state_fetch_.is_fetching() ||
         is_behind_by(config_.log_window) || peers_.contradict_own_clock();
}

// A stable checkpoint proves that this replica is behind. So do the reports of f+1 peers, as one of them is correct.
bool Pacemaker::is_behind_by(std::uint64_t slots) const {
  const SequenceNumber limit = decisions_.delivered().plus(slots);
  const auto is_ahead = [&](const Peers::Peer& peer) { return peer.decided > limit; };
  const bool is_behind = log_.low_watermark() > limit || peers_.count(is_ahead) >= config_.quorums.weak;
  return is_behind && !mutant(Mutant::laggard_complains);
}

}  // namespace breakwater::pbft
