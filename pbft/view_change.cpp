// View changes. OSDI '99, section 4.4: certificates instead of the MAC variant's Q set and acknowledgements.
#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "pbft/engine.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

namespace {

bool stops_voting_on(const Slot& slot) { return !mutant(Mutant::votes_after_asking) || !slot.has_body(); }
bool belongs_in_p(const Slot& slot) { return slot.prepared && !mutant(Mutant::drop_p); }
bool are_enough_to_join(std::size_t askers, const Config& config) {
  return askers >= config.quorums.weak && !mutant(Mutant::no_join);
}

}  // namespace

// Whether a peer has entered this view or a later one. One peer is enough: a lying primary may give its new-view to a
// single correct replica, which must then be able to bring in all the others.
bool PbftEngine::have_others_entered(ViewNumber view) const {
  return std::ranges::any_of(
      peers_, [&](const auto& peer) { return peer.first != config_.primary_of(view) && peer.second.entered >= view; });
}

// Every way out of a view passes through here.
void PbftEngine::close_view() {
  timers_.leave_view(is_new_view_late() || timers_.has_expired());
  term_ = {};
  must_resign_ = false;
}

// Leaves the current view for the next one whose primary can lead, or for `at_least` if that is later. From here on
// this replica votes in no view below the new one.
void PbftEngine::leave_view_unless_silent(ViewChangeReason why, ViewNumber at_least) {
  if (!may_ask_for_views()) return;
  close_view();
  view_change_reason_ = why;
  left_at_ = ticks_;
  view_ = std::max(next_eligible_view(), at_least);
  view_changing_ = true;
  new_view_ = nullptr;
  new_view_deadline_.reset();
  early_.clear();
  for (auto& [n, slot] : log_) {
    if (stops_voting_on(slot)) slot.leave_view();
  }
  ask_for_view();
  relay_requests_of(requests_.waiting_clients());
}

// Signs and sends this replica's view-change for view_.
void PbftEngine::ask_for_view() {
  ViewChange::Body body;
  body.stable_checkpoint = stable_certificate_;
  for (auto& [n, slot] : log_) {
    if (belongs_in_p(slot)) body.prepared.push_back(*slot.prepared);
  }
  Bytes encoded = encode_body(body);
  const SignedStatement header = sign(StatementKind::view_change, view_, stable_, view_change_body_digest(encoded));
  auto own = std::make_shared<ViewChange>(header, std::move(body), std::move(encoded));
  asked_[config_.self] = header;
  view_changes_[config_.self] = own;
  journal_view();
  send_after_persist(own);
  // This replica ignored the bodies of view-changes that came before its own. As the view's primary, it needs them now.
  if (is_primary() && asked_.size() > 1) send_status(std::nullopt);
}

// Returns false if the sender contradicts itself.
bool PbftEngine::record_view_change_header(const StatementMessage& m) {
  const auto asked = asked_.find(m.sender());
  if (asked != asked_.end() && asked->second.statement.view == m.view() &&
      asked->second.statement != m.header.statement) {
    check_contradiction(asked->second, m.header);
    reject(RejectReason::contradicts_vote, m);
    return false;
  }
  asked_[m.sender()] = m.header;
  return true;
}

void PbftEngine::on_view_change_header(const ViewChangeHeader& m) {
  if (!record_view_change_header(m)) return;
  follow_others();
}

void PbftEngine::on_view_change(std::shared_ptr<const ViewChange> m) {
  if (!record_view_change_header(*m)) return;
  if (!is_valid(*m, config_)) {
    // The sender signed this view-change, and no correct replica would.
    if (keep_evidence({EvidenceKind::bad_view_change, m->header, std::nullopt, m->encoded_body})) send_now(m);
    return reject(RejectReason::bad_view_change, *m);
  }
  check_hidden_prepared(*m);
  view_changes_[m->sender()] = m;
  follow_others();
}

// A view-change for a far view would supersede all that its signer sends once it stops lying.
void PbftEngine::retract_view_change(const Status& m) {
  const auto asked = asked_.find(m.sender());
  if (asked == asked_.end() || asked->second.statement.view <= std::max(m.view, view_)) return;
  SignedStatement& highest = retracted_.try_emplace(m.sender(), asked->second).first->second;
  if (highest.statement.view < asked->second.statement.view) highest = asked->second;
  asked_.erase(asked);
  // A body that was checked must not be checked again.
  if (const auto checked = view_changes_.find(m.sender());
      checked != view_changes_.end() && checked->second->view() <= view_)
    asked_[m.sender()] = checked->second->header;
}

// There is no way back from a far view. So a view-change counts for at most n views beyond its signer's last status.
ViewNumber PbftEngine::furthest_view_of(ReplicaId id) const {
  return (peers_.contains(id) ? peers_.at(id).view : ViewNumber(0)).plus(config_.quorums.n);
}

void PbftEngine::follow_others() {
  join_if_weak_quorum_left();
  follow_resignation();
  consider_view_changes();
}

// Joins the highest view that f+1 others ask for or exceed: one replica's huge number moves nobody, and one low
// number drags nobody down.
void PbftEngine::join_if_weak_quorum_left() {
  std::vector<ViewNumber> asked;
  for (const auto& [signer, view_change] : asked_) {
    if (signer != config_.self) asked.push_back(std::min(view_change.statement.view, furthest_view_of(signer)));
  }
  if (!are_enough_to_join(asked.size(), config_)) return;
  std::ranges::sort(asked, std::greater{});
  const ViewNumber supported = asked[config_.quorums.weak - 1];
  if (supported > view_)
    leave_view_unless_silent(
        is_resignation_planned() ? ViewChangeReason::planned_hand_over : ViewChangeReason::others_left, supported);
}

// Returns the view-change with which the primary of `view` has left that view, or null.
const SignedStatement* PbftEngine::resignation_from(ViewNumber view) const {
  const auto asked = asked_.find(config_.primary_of(view));
  return asked != asked_.end() && asked->second.statement.view > view ? &asked->second : nullptr;
}

// A view without its primary decides nothing. A liar could resign to one backup only, so each backup tells the others.
// The view that the primary names does not matter, so it cannot choose its successor.
void PbftEngine::follow_resignation() {
  const SignedStatement* const resignation = resignation_from(view_);
  const bool is_alone = view_changing_ && !new_view_deadline_;
  if (resignation == nullptr || is_alone || !may_ask_for_views()) return;
  send_now(std::make_shared<ViewChangeHeader>(*resignation));
  leave_view_unless_silent(is_resignation_planned() ? ViewChangeReason::planned_hand_over
                                                    : ViewChangeReason::primary_left);
}

// Once a quorum asks for view_ or a later view, the timer starts and the view's primary proposes the new view.
void PbftEngine::consider_view_changes() {
  if (!view_changing_ || quarantined_) return;
  // A peer that has entered the view counts too: it may never have asked for it.
  std::set<ReplicaId> there;
  for (const auto& [id, asked] : asked_) {
    if (asked.statement.view == view_ || std::min(asked.statement.view, furthest_view_of(id)) >= view_)
      there.insert(id);
  }
  for (const auto& [id, peer] : peers_) {
    if (peer.entered >= view_) there.insert(id);
  }
  if (there.size() >= config_.quorums.quorum && !new_view_deadline_) {
    new_view_deadline_ = ticks_ + timeout_ticks();
  }
  if (!is_primary()) return;
  std::vector<ViewChangePtr> for_this_view;
  for (const auto& [signer, view_change] : view_changes_) {
    if (view_change->view() == view_) for_this_view.push_back(view_change);
  }
  if (auto quorum = choose_quorum(std::move(for_this_view)); !quorum.empty()) send_new_view(std::move(quorum));
}

// A correct replica has the body of each batch that it prepared. A liar can show a certificate so old that all voters
// have dropped the body, and a view that is built on it decides nothing. This runs on entering the view, because the
// liar could supply the body just before the view ends.
void PbftEngine::note_missing_bodies() {
  for (const ViewChangePtr& view_change : new_view_->body.view_changes) {
    for (const PreparedCertificate& prepared : view_change->body.prepared) {
      const Slot* const slot = find_slot(prepared.sequence());
      const SignedStatement* const lacking = slot == nullptr ? nullptr : slot->without_body();
      if (lacking != nullptr && lacking->statement.digest == prepared.digest()) {
        owed_body_in_[view_change->sender()] = view_;
      }
    }
  }
}

// Any quorum is safe. This one leaves out the replicas that owed a body most recently. Empty: wait for more.
std::vector<ViewChangePtr> PbftEngine::choose_quorum(std::vector<ViewChangePtr> view_changes) const {
  if (view_changes.size() < config_.quorums.quorum) return {};
  const auto owed_in = [&](const ViewChangePtr& view_change) {
    const auto owed = owed_body_in_.find(view_change->sender());
    return owed == owed_body_in_.end() ? ViewNumber(0) : owed->second;
  };
  const bool more_may_come = view_changes.size() < config_.quorums.n && !is_new_view_late();
  std::ranges::sort(view_changes, {}, [&](const ViewChangePtr& m) { return std::pair(owed_in(m), m->sender()); });
  view_changes.resize(config_.quorums.quorum);
  if (more_may_come && owed_in(view_changes.back()) > ViewNumber(0)) return {};
  std::ranges::sort(view_changes, {}, &ViewChange::sender);
  return view_changes;
}

void PbftEngine::send_new_view(std::vector<ViewChangePtr> view_changes) {
  if (is_silent()) return;
  const NewViewPlan plan = plan_new_view(view_changes);
  NewView::Body body;
  body.view_changes = std::move(view_changes);
  for (const Statement& statement : pre_prepares_of(plan, view_, config_)) {
    body.pre_prepares.push_back({statement, signer_.sign(statement)});
  }
  Bytes encoded = encode_body(body);
  const SignedStatement header = sign(StatementKind::new_view, view_, plan.min_s, new_view_body_digest(encoded));
  auto new_view = std::make_shared<NewView>(header, std::move(body), std::move(encoded));
  enter_view(new_view);
  send_after_persist(new_view);
}

void PbftEngine::on_new_view(std::shared_ptr<const NewView> m) {
  if (new_view_ != nullptr && m->view() == view_) check_contradiction(new_view_->header, m->header);
  if (m->view() < view_ || (m->view() == view_ && !view_changing_)) {
    return reject(RejectReason::contradicts_vote, *m);
  }
  if (!is_valid(*m, config_)) {
    reject(RejectReason::bad_new_view, *m);
    if (!keep_evidence({EvidenceKind::bad_new_view, m->header, std::nullopt, m->encoded_body})) return;
    send_now(m);
    return skip_view_of(*m);
  }
  enter_view(m);
  check_view_changes_in(*m);
}

// A liar may have sent different view-changes to the new primary and to this replica, or one that hides its votes.
void PbftEngine::check_view_changes_in(const NewView& m) {
  for (const ViewChangePtr& included : m.body.view_changes) {
    if (included->sender() == config_.self) continue;
    const auto asked = asked_.find(included->sender());
    if (asked != asked_.end() && asked->second.statement.view == included->view()) {
      check_contradiction(asked->second, included->header);
    }
    check_hidden_prepared(*included);
  }
}

// The caller guarantees a valid new-view for view_ or a later view, so the group works in that view.
void PbftEngine::enter_view(std::shared_ptr<const NewView> m) {
  if (quarantined_) return;
  for (auto& [n, slot] : log_) slot.leave_view();
  const bool is_unasked = m->view() > view_;
  if (is_unasked) {
    view_change_reason_ = is_resignation_planned() ? ViewChangeReason::planned_hand_over : ViewChangeReason::none;
    close_view();
  }
  view_ = m->view();
  view_changing_ = false;
  new_view_ = m;
  new_view_deadline_.reset();
  early_.clear();
  requests_.forget_proposals();
  batcher_.forget_proposals();
  proposed_ = delivered_;

  const NewViewPlan plan = plan_new_view(m->body.view_changes);
  if (plan.min_s > stable_) make_stable(*plan.stable_checkpoint);
  journal_view();
  keep_transcript();
  next_sequence_ = std::max({plan.max_s(), stable_, delivered_}).next();
  for (const SignedStatement& pre_prepare : m->body.pre_prepares) {
    if (in_window(pre_prepare.statement.sequence)) adopt_proposal(pre_prepare);
  }
  note_missing_bodies();
  if (is_unasked) relay_requests_of(requests_.waiting_clients());
  next_status_tick_ = ticks_;  // tell the others at once what is missing here
}

// Adopts one pre-prepare of the O set. Its time is not checked again. Its body may have to be fetched by digest first.
void PbftEngine::adopt_proposal(const SignedStatement& pre_prepare) {
  Slot& slot = log_[pre_prepare.statement.sequence];
  const Digest& digest = pre_prepare.statement.digest;
  if (slot.decided && *slot.decided != digest) {
    // A decision binds only later views. This replica may have heard of it before an older new-view arrived, or a lying
    // primary may have made two new-views. The slot needs no vote then.
    if (slot.decided_in >= pre_prepare.statement.view) return;
    return quarantine(fmt::format("a new view proposes another batch for decided slot {}: more than f replicas lie",
                                  pre_prepare.statement.sequence.value));
  }
  accept_pre_prepare(slot, pre_prepare, slot.find_body(digest));
}

// Adopts the proposals of the O set that were outside the window while this replica was behind.
void PbftEngine::adopt_late_proposals() {
  if (new_view_ == nullptr || !active()) return;
  const std::shared_ptr<const NewView> new_view = new_view_;
  const std::vector<SignedStatement>& set = new_view->body.pre_prepares;
  if (set.empty() || set.back().statement.sequence <= delivered_) return;
  for (const SignedStatement& pre_prepare : set) {
    const SequenceNumber n = pre_prepare.statement.sequence;
    if (active() && in_window(n) && n > delivered_ && !log_[n].pre_prepare) adopt_proposal(pre_prepare);
  }
}

}  // namespace breakwater::pbft
