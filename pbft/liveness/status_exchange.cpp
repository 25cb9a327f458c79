#include "pbft/liveness/status_exchange.hpp"

#include <algorithm>

namespace breakwater::pbft {

// --- when to send a status

void StatusExchange::tick() {
  const std::uint64_t now = clock_.ticks();
  if (const std::optional<ReplicaId> donor = catch_up_.tick()) {
    Status request = make_status();
    request.window = catch_up_.ask(*donor, request.number);
    send(std::move(request), donor);
  }

  const bool complains = pacemaker_.complains();
  const bool is_new_complaint = !std::exchange(in_view_.has_complained, complains) && complains;
  if (now >= next_at_ || is_new_complaint) {
    send();
    next_at_ = now + config_.idle_status_interval_ticks;
  }
  if (is_busy()) next_at_ = std::min(next_at_, now + config_.status_interval_ticks);

  for (const auto& [id, last] : sent_) {
    if (last.is_due && now >= last.at + config_.status_interval_ticks) send(id);
  }
}

// Whether something is outstanding that a peer could help with. Votes are no help during a fetch.
bool StatusExchange::is_busy() const {
  if (mode_.state() == Mode::State::rollback_check) return true;
  if (state_fetch_.is_fetching()) return false;
  const auto is_open = [](const auto& entry) { return entry.second.claimed && !entry.second.decided; };
  return view_.is_changing() || requests_.queue().size() > 0 || decisions_.delivered() < log_.highest_decided() ||
         std::ranges::any_of(log_.slots(), is_open);
}

// A peer that lags gets a status soon. The peer's reply repeats that status's number, and so shows what it has lost.
void StatusExchange::on_status(const Status& m) {
  const bool lags =
      m.decided < decisions_.delivered() || m.view < view_.number() || m.stable_checkpoint < log_.low_watermark();
  if (m.echo == 0 || (lags && !m.fetching && m.echo >= sent_[m.sender()].number)) send_soon(m.sender());
}

// --- what a status says

Status StatusExchange::make_status() {
  Status status(config_.self);
  status.number = ++number_;
  mark_slots();

  status.view = view_.number();
  status.view_changing = view_.is_changing();
  for (const ViewChangePtr& held : view_change_log_.all_checked_for(view_.number()))
    status.view_changes.push_back(held->sender());
  status.suspects_primary = pacemaker_.complains();
  status.declines_lead = pacemaker_.declines_lead();
  status.clock = clock_.now();

  status.stable_checkpoint = log_.low_watermark();
  status.decided = decisions_.delivered();
  status.fetching = state_fetch_.is_fetching();
  status.wanted_batches = catch_up_.wanted_batches();
  for (auto it = log_.slots().upper_bound(status.decided); it != log_.slots().end(); ++it) {
    const auto& [n, slot] = *it;
    const int has = (slot.has_body() ? Status::kHasPrePrepare : 0) |
                    (slot.prepared_in(status.view) ? Status::kPrepared : 0) | (slot.decided ? Status::kDecided : 0);
    status.slots.push_back({n, static_cast<std::uint8_t>(has)});
  }
  return status;
}

void StatusExchange::mark_slots() {
  in_view_.first = std::min(in_view_.first, number_);
  in_view_.slots.erase(in_view_.slots.begin(), in_view_.slots.upper_bound(log_.low_watermark()));
  for (const auto& [n, slot] : log_.slots()) {
    if (!slot.has_body()) continue;
    SlotMarks& marks = in_view_.slots[n];
    marks.after_prepare = std::min(marks.after_prepare, number_);
    if (slot.own_commit != nullptr) marks.after_commit = std::min(marks.after_commit, number_);
  }
}

// A status waits for the last transaction, so that it never overtakes a vote.
void StatusExchange::send(Status status, std::optional<ReplicaId> to) {
  for (const ReplicaId id : config_.quorums.ids()) {
    if (id == config_.self || to.value_or(id) != id) continue;
    sent_[id] = {status.number, clock_.ticks()};
    const Peers::Peer* const peer = peers_.find(id);
    status.echo = peer == nullptr ? 0 : peer->number;
    outbox_.send_after_persist(std::make_shared<Status>(status), id);
  }
}

}  // namespace breakwater::pbft
