// View changes. OSDI '99, section 4.4: certificates instead of the MAC variant's Q set and acknowledgements.
#include <algorithm>
#include <utility>

#include "pbft/engine.hpp"
#include "pbft/limits.hpp"
#include "replication/assert.hpp"
#include "replication/mutant.hpp"

namespace breakwater::pbft {

// Only the next slot counts: a primary that proposes one far ahead, and nothing before it, keeps everybody waiting.
bool PbftEngine::is_next_in_flight() const {
  if (executed_ < delivered_) return true;
  const Slot* const next = find_slot(delivered_.next());
  return next != nullptr && (next->claimed || next->pre_prepare || next->decided);
}

// Slot after slot, whatever the order in which they came: what seems to be left out may be in one that is to come.
void PbftEngine::judge_turns() {
  for (judged_ = std::max(judged_, stable_);; judged_ = judged_.next()) {
    const Slot* const slot = find_slot(judged_.next());
    if (slot == nullptr) return;
    const BatchPtr batch = slot->decided ? slot->decided_batch : slot->batch;
    if (batch != nullptr) judge_.proposed(*batch, requests_, judged_time(), !is_catching_up_);
    else if (!slot->decided && !slot->proposes_null()) return;
  }
}

// The next slot lacks nothing but the primary's own word: its proposal, though another backup has answered it or later
// ones are here; or its commit. A proposal whose time is refused here is none: else a lying primary could make it look
// busy to one backup, and tell the others late.
bool PbftEngine::owes_word_of_primary() const {
  const Slot* const next = find_slot(delivered_.next());
  if (next != nullptr && next->decided) return false;
  if (next == nullptr || !next->claimed) {
    return std::any_of(log_.upper_bound(delivered_), log_.end(),
                       [](const auto& later) { return later.second.claimed.has_value(); });
  }
  if (!next->pre_prepare || next->is_untimely) return true;
  const ReplicaId primary = config_.primary_of(view_);
  const auto votes = matching(next->commits, view_, next->pre_prepare->statement.digest);
  const bool has_voted = std::ranges::find(votes, primary, &Certificate::Entry::signer) != votes.end();
  return !has_voted && votes.size() + 1 >= config_.quorums.quorum;
}

// After it stood still, or was cut off, a replica hears what is long past. f+1 others tell of it, so a correct one
// does. A lying primary cannot keep a backup in that state: it gets from the others what they have decided.
bool PbftEngine::is_far_behind() const {
  const auto is_ahead = [&](const auto& peer) { return peer.second.decided > delivered_.plus(kFarBehindSlots); };
  return std::ranges::count_if(peers_, is_ahead) >= config_.quorums.weak && !mutant(Mutant::blames_from_memory);
}

// This view or a later one. One peer is enough: a lying primary may give its new-view to a single correct replica,
// which must then be able to bring in all the others.
bool PbftEngine::have_others_entered(ViewNumber view) const {
  return std::ranges::any_of(
      peers_, [&](const auto& peer) { return peer.first != config_.primary_of(view) && peer.second.entered >= view; });
}

// They wait in a later view.
std::vector<Signatory> PbftEngine::others_ahead() const {
  std::vector<Signatory> others;
  for (const auto& [id, asked] : asked_) {
    if (id != config_.self && asked.statement.view > view_) others.push_back(asked.statement.signer);
  }
  return others;
}

// Ticks in which this replica catches up, or has much to execute, say nothing.
PrimaryJudge::Sight PbftEngine::look_at_primary() const {
  const bool follows = !is_catching_up_ && !is_far_behind();
  const bool is_one_ahead =
      std::ranges::any_of(others_ahead(), [&](const Signatory& other) { return !evidence_.contains(other); });
  return {.passed = passed_ticks_,
          .counts = clock_runs_ && follows,
          .follows = follows && !back_off_.shields_view(request_ticks_),
          .may_propose = delivered_ < last_to_propose(),
          .in_flight = is_next_in_flight(),
          .owes_word = owes_word_of_primary(),
          .recess = recess_.lasts(ticks_),
          .has_lost_one = has_decided_ && is_one_ahead};
}

// f others do as well, or have left it; the primary does not count. One backup alone is misled now and then, by clients
// or by its own machine; and if it left alone, it would stay away until enough others had been misled in their turn.
bool PbftEngine::is_doubt_shared() const {
  std::set<ReplicaId> others;
  for (const Signatory& other : others_ahead()) others.insert(ReplicaId(other.id));
  for (const auto& [id, peer] : peers_) {
    if (peer.doubted == view_ || peer.entered > view_) others.insert(id);
  }
  others.erase(config_.primary_of(view_));
  return others.size() >= config_.quorums.f || mutant(Mutant::leaves_alone);
}

// Not one whose primary has said nothing for long: its clients would wait for a timeout each time that it has its turn.
ViewNumber PbftEngine::next_led_view() const {
  const std::uint64_t long_time = std::max(config_.view_change_timeout_ticks, config_.idle_status_interval_ticks);
  const std::uint64_t since = ticks_ - std::min(ticks_, 5 * long_time);
  for (ViewNumber view = view_.next(); view.value <= view_.value + config_.quorums.f + 1; view = view.next()) {
    const ReplicaId primary = config_.primary_of(view);
    const auto peer = peers_.find(primary);
    const std::uint64_t heard = peer == peers_.end() ? 0 : peer->second.heard;
    if (primary == config_.self || heard >= since) return view;
  }
  return view_.next();
}

void PbftEngine::leave_if_others_doubt() {
  if (!judge_.doubts() || !may_ask_for_views() || !is_doubt_shared()) return;
  start_view_change(next_led_view(), judge_.why());
}

// Every way out of a view passes through here.
void PbftEngine::close_view() {
  back_off_.leave_view(view_changing_ || judge_.blames(), request_ticks_);
  judge_.left_view();
}

// Leaves the current view for `next`: from here on this replica votes in no view below it.
void PbftEngine::start_view_change(ViewNumber next, std::string_view why) {
  BW_ASSERT(next > view_);
  if (!may_ask_for_views()) return;
  close_view();
  why_left_ = why;
  view_ = next;
  view_changing_ = true;
  new_view_ = nullptr;
  new_view_deadline_.reset();
  requests_.disarm_all();
  early_.clear();
  for (auto& [n, slot] : log_) {
    if (!mutant(Mutant::votes_after_asking) || !slot.has_body()) slot.leave_view();
  }
  ask_for_view();
}

// Signs and sends this replica's view-change for view_.
void PbftEngine::ask_for_view() {
  ViewChange::Body body;
  body.stable_checkpoint = stable_certificate_;
  for (auto& [n, slot] : log_) {
    if (slot.prepared && !mutant(Mutant::drop_p)) body.prepared.push_back(*slot.prepared);
  }
  Bytes encoded = encode_body(body);
  const SignedStatement header = sign(StatementKind::view_change, view_, stable_, view_change_body_digest(encoded));
  auto own = std::make_shared<ViewChange>(header, std::move(body), std::move(encoded));
  asked_[config_.self] = header;
  view_changes_[config_.self] = own;
  journal_view();
  send_after_persist(own);
  // Those who asked before it did were not asked for their reasons: this replica needs them as the view's primary.
  if (is_primary() && asked_.size() > 1) send_status(std::nullopt);
  consider_view_changes();
}

// False when its sender contradicts itself.
bool PbftEngine::note_who_asks(const StatementMessage& m) {
  const auto asked = asked_.find(m.sender());
  if (asked != asked_.end() && asked->second.statement.view == m.view() &&
      !is_of_later_incarnation(m.header, asked->second) && asked->second.statement != m.header.statement) {
    look_for_contradiction(asked->second, m.header);
    reject(RejectReason::contradicts_vote, m.name(), m.sender());
    return false;
  }
  asked_[m.sender()] = m.header;
  return true;
}

void PbftEngine::on_view_change_header(const ViewChangeHeader& m) {
  if (!note_who_asks(m)) return;
  join_if_weak_quorum_left();
  consider_view_changes();
}

void PbftEngine::on_view_change(std::shared_ptr<const ViewChange> m) {
  if (!note_who_asks(*m)) return;
  if (!is_valid(*m, config_)) {
    if (is_sound(*m, config_)) return reject(RejectReason::wrong_incarnation, m->name(), m->sender());
    // Signed by its sender, and no correct replica signs it.
    if (keep_evidence({EvidenceKind::bad_view_change, m->header, std::nullopt, m->encoded_body})) send_now(m);
    return reject(RejectReason::bad_view_change, m->name(), m->sender());
  }
  look_for_hidden_prepared(*m);
  view_changes_[m->sender()] = m;
  join_if_weak_quorum_left();
  consider_view_changes();
}

// Joins the highest view that f+1 others ask for or exceed: one replica's huge number moves nobody, and one low
// number drags nobody down.
void PbftEngine::join_if_weak_quorum_left() {
  std::vector<ViewNumber> asked;
  for (const auto& [signer, view_change] : asked_) {
    if (signer != config_.self) asked.push_back(view_change.statement.view);
  }
  if (asked.size() < config_.quorums.weak || mutant(Mutant::no_join)) return;
  std::ranges::sort(asked, std::greater{});
  const ViewNumber supported = asked[config_.quorums.weak - 1];
  if (supported > view_) start_view_change(supported, "others left it");
}

// With a quorum asking for view_ or beyond: the timer runs, and the view's primary proposes the new view.
void PbftEngine::consider_view_changes() {
  if (!view_changing_ || quarantined_) return;
  // A peer that has entered the view counts too: it may never have asked for it.
  std::set<ReplicaId> there;
  for (const auto& [id, asked] : asked_) {
    if (asked.statement.view >= view_) there.insert(id);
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
  keep_those_that_count(for_this_view, config_);
  if (auto quorum = choose_quorum(std::move(for_this_view)); !quorum.empty()) send_new_view(std::move(quorum));
}

// A correct replica has the body of each batch that it prepared. A liar can show a certificate so
// old that all voters have dropped the body, and a view that is built on it decides nothing. Noted on
// entering the view: the liar could give the body just before the view is left.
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
  const NewViewPlan plan = plan_new_view(view_changes);
  // Between readmission and effect it is the next primary's turn.
  if (is_silent() || !own_incarnation_asking_from(plan.min_s)) return;
  NewView::Body body;
  body.view_changes = std::move(view_changes);
  for (const Statement& statement : pre_prepares_of(plan, view_, config_)) {
    if (!speaks_on(statement.sequence)) return;  // not this replica's slots to propose
    body.pre_prepares.push_back({statement, signer_.sign(statement)});
  }
  Bytes encoded = encode_body(body);
  const SignedStatement header = sign(StatementKind::new_view, view_, plan.min_s, new_view_body_digest(encoded));
  auto new_view = std::make_shared<NewView>(header, std::move(body), std::move(encoded));
  enter_view(new_view);
  send_after_persist(new_view);
}

void PbftEngine::on_new_view(std::shared_ptr<const NewView> m) {
  if (new_view_ != nullptr && m->view() == view_) look_for_contradiction(new_view_->header, m->header);
  if (m->view() < view_ || (m->view() == view_ && !view_changing_)) {
    return reject(RejectReason::contradicts_vote, m->name(), m->sender());
  }
  if (!is_valid(*m, config_) || undermines_own_vote(*m)) {
    // Whose word counts no more is judged by what was executed here: that convicts nobody.
    if (is_sound(*m, config_)) return reject(RejectReason::wrong_incarnation, m->name(), m->sender());
    reject(RejectReason::bad_new_view, m->name(), m->sender());
    if (!keep_evidence({EvidenceKind::bad_new_view, m->header, std::nullopt, m->encoded_body})) return;
    send_now(m);
    return skip_view_of(*m);
  }
  enter_view(m);
  judge_view_changes_in(*m);
}

// A liar may have told the new primary another view-change than this replica, or one that hides what it voted for.
void PbftEngine::judge_view_changes_in(const NewView& m) {
  for (const ViewChangePtr& told : m.body.view_changes) {
    if (told->sender() == config_.self) continue;
    const auto asked = asked_.find(told->sender());
    if (asked != asked_.end() && asked->second.statement.view == told->view()) {
      look_for_contradiction(asked->second, told->header);
    }
    look_for_hidden_prepared(*told);
  }
}

// Valid and at or beyond view_: the group works in its view.
void PbftEngine::enter_view(std::shared_ptr<const NewView> m) {
  if (quarantined_) return;
  for (auto& [n, slot] : log_) slot.leave_view();
  if (m->view() > view_) close_view();
  back_off_.enter_view(requests_, request_ticks_);
  view_ = m->view();
  view_changing_ = false;
  new_view_ = m;
  new_view_deadline_.reset();
  early_.clear();
  requests_.disarm_all();
  held_ticks_ = 0;
  has_decided_ = false;
  requests_.forget_proposals();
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
  resume_requests();
  next_status_tick_ = ticks_;  // tell the others at once what is missing here
}

// One pre-prepare of the O set. Its time is not judged again, and its body may have to be fetched by digest first.
void PbftEngine::adopt_proposal(const SignedStatement& pre_prepare) {
  Slot& slot = log_[pre_prepare.statement.sequence];
  const Digest& digest = pre_prepare.statement.digest;
  if (slot.decided && *slot.decided != digest) {
    return quarantine("a new view proposes another batch for decided slot " +
                      std::to_string(pre_prepare.statement.sequence.value) + ": more than f replicas lie");
  }
  accept_pre_prepare(slot, pre_prepare, slot.find_body(digest), true);
}

// What still waits goes to the new primary, each with a fresh timer.
void PbftEngine::resume_requests() {
  if (is_primary()) return;
  requests_.relay_all();
  relay();
}

}  // namespace breakwater::pbft
