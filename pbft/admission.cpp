// Cheap checks before any signature is checked: sender, view, window, duplicate. Each returns why a message is
// dropped, or nothing; step() asks again, since the state may move between gate and engine.
#include "core/mutant.hpp"
#include "pbft/engine.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

namespace {

constexpr ViewNumber kMaxView{UINT64_MAX / 2};  // the views after it must not overflow

bool names_kind(const StatementMessage& m, StatementKind kind) { return m.header.statement.kind == kind; }

bool reads_bodies_only_when_needed() { return !mutant(Mutant::bodies_unasked); }

// Every message comes this way, and a cast that fails costs hundreds of instructions.
template <class Class>
const Class* as(const Message& message, MessageKind kind) {
  return message.kind() == kind ? dynamic_cast<const Class*>(&message) : nullptr;
}

}  // namespace

std::optional<RejectReason> PbftEngine::admit(const RequestHead& request) const { return requests_.refusal(request); }

std::expected<MessagePtr, RejectReason> PbftEngine::admit(MessagePtr message, std::optional<ReplicaId> from) const {
  const bool is_direct = from == message->sender();
  message = part_to_verify(std::move(message));
  if (const std::optional<RejectReason> reason = refusal_of(*message)) return std::unexpected(*reason);
  // Replicas pass resignations on, so a retracted one could circulate for ever, and end every view of its signer.
  const auto* header = is_direct ? nullptr : as<ViewChangeHeader>(*message, MessageKind::view_change_header);
  if (header != nullptr && retracted_.contains(header->sender()) && header->view() > furthest_view_of(header->sender()))
    return std::unexpected(RejectReason::superseded);
  return is_direct && from == message->sender() ? defer_verification(std::move(message)) : message;
}

std::optional<RejectReason> PbftEngine::refusal_of(const Message& message) const {
  const auto* m = dynamic_cast<const PbftMessage*>(&message);
  if (m == nullptr) return RejectReason::unexpected_message;
  if (m->sender() == config_.self) return admit_own(*m);
  if (!config_.quorums.has(m->sender())) return RejectReason::unknown_sender;
  if (const auto* s = dynamic_cast<const StatementMessage*>(m)) {
    if (s->header.statement.cluster != config_.cluster) return RejectReason::wrong_cluster;
    if (!config_.knows(s->header.statement.signer)) return RejectReason::unknown_sender;
  }
  switch (m->kind()) {
    case MessageKind::pre_prepare: return admit_pre_prepare(static_cast<const PrePrepare&>(*m));
    case MessageKind::prepare: return admit_prepare(static_cast<const Prepare&>(*m));
    case MessageKind::commit: return admit_commit(static_cast<const Commit&>(*m));
    case MessageKind::checkpoint: return admit_checkpoint(static_cast<const Checkpoint&>(*m));
    case MessageKind::view_change:
    case MessageKind::view_change_header: return admit_view_change(static_cast<const StatementMessage&>(*m));
    case MessageKind::new_view: return admit_new_view(static_cast<const NewView&>(*m));
    default: return admit_channel(*m);
  }
}

// A message that changed the state is refused when it comes again. One that left no trace could be repeated for ever.
bool PbftEngine::is_single_use(const Message& message) const {
  if (!refusal_of(message)) return false;
  const auto* proposal = dynamic_cast<const PrePrepare*>(&message);
  if (proposal != nullptr && proposal->header.statement == last_deferred_verification_) return false;
  // A liar can make any number of different messages of these kinds.
  const MessageKind kind = message.kind();
  return kind != MessageKind::checkpoint && kind != MessageKind::view_change_header && kind != MessageKind::proof;
}

std::optional<RejectReason> PbftEngine::current_view_only(ViewNumber view) const {
  if (view < view_) return RejectReason::stale_view;
  if (view > view_) return RejectReason::future_view;
  if (view_changing_) return RejectReason::view_changing;
  return std::nullopt;
}

std::optional<RejectReason> PbftEngine::voting_view_only(ViewNumber view) const {
  if (view_changing_ && !has_stopped_voting() && view.next() == view_) return std::nullopt;
  return current_view_only(view);
}

std::optional<RejectReason> PbftEngine::admit_pre_prepare(const PrePrepare& m) const {
  if (!names_kind(m, StatementKind::pre_prepare)) return RejectReason::wrong_kind;
  // A backup that finds a bad signature passes the proposal on.
  if (m.batch != nullptr && is_deferred_verification(m)) return std::nullopt;
  if (const auto reason = current_view_only(m.view())) return reason;
  if (m.sender() != config_.primary_of(view_)) return RejectReason::not_primary;
  // Null requests come with a new-view's O set only.
  if (m.batch == nullptr) return RejectReason::empty_batch;
  const SequenceNumber n = m.sequence();
  if (n <= stable_) return RejectReason::outside_watermarks;
  if (n > high_watermark().plus(config_.checkpoint_interval)) return RejectReason::outside_watermarks;
  if (early_.contains(n) || is_repeated(m.header)) return RejectReason::duplicate;
  if (!has_capacity_ahead(m)) return RejectReason::throttled;
  if (const auto fault = may_vote_on(n) ? std::nullopt : proposal_fault(*m.batch)) return fault;
  const Slot* slot = find_slot(n);
  if (slot != nullptr && slot->pre_prepare) {
    if (slot->pre_prepare->statement.digest == m.digest()) return RejectReason::duplicate;
    if (evidence_.is_known(EvidenceKind::conflicting_pre_prepares, m.header)) return RejectReason::known_evidence;
  }
  return std::nullopt;
}

// Rejects what changes nothing: an agreeing vote of a decided slot, a repeated vote, a contradiction that is proved.
std::optional<RejectReason> PbftEngine::admit_vote(const StatementMessage& m, const Slot::Votes Slot::* votes) const {
  if (const auto reason = voting_view_only(m.view())) return reason;
  if (!in_window(m.sequence())) return RejectReason::outside_watermarks;
  const Slot* slot = find_slot(m.sequence());
  if (slot == nullptr) return std::nullopt;
  if (slot->decided && *slot->decided == m.digest()) return RejectReason::already_decided;
  if (!has_voted(slot->*votes, m)) return std::nullopt;
  if ((slot->*votes).at(m.sender()).statement.digest == m.digest()) return RejectReason::duplicate;
  const bool is_prepare = m.header.statement.kind == StatementKind::prepare;
  const EvidenceKind kind = is_prepare ? EvidenceKind::conflicting_prepares : EvidenceKind::conflicting_commits;
  if (evidence_.is_known(kind, m.header)) return RejectReason::known_evidence;
  return std::nullopt;
}

std::optional<RejectReason> PbftEngine::admit_prepare(const Prepare& m) const {
  if (!names_kind(m, StatementKind::prepare)) return RejectReason::wrong_kind;
  if (const auto reason = admit_vote(m, &Slot::prepares)) return reason;
  // The slot is already prepared here. One more matching vote proves nothing new and is not worth a signature check.
  const Slot* slot = find_slot(m.sequence());
  if (slot != nullptr && slot->prepared_in(m.view()) && slot->prepared->digest() == m.digest()) {
    return RejectReason::already_prepared;
  }
  const ReplicaId primary = config_.primary_of(m.view());
  if (!may_prepare(m.sender(), m.view(), config_)) return RejectReason::bad_structure;
  if (m.primary != config_.signatory(primary)) return RejectReason::bad_structure;
  return std::nullopt;
}

std::optional<RejectReason> PbftEngine::admit_commit(const Commit& m) const {
  if (!names_kind(m, StatementKind::commit)) return RejectReason::wrong_kind;
  return admit_vote(m, &Slot::commits);
}

std::optional<RejectReason> PbftEngine::admit_checkpoint(const Checkpoint& m) const {
  if (!names_kind(m, StatementKind::checkpoint)) return RejectReason::wrong_kind;
  if (m.view() != ViewNumber(0)) return RejectReason::bad_structure;
  if (!config_.is_checkpoint(m.sequence())) return RejectReason::not_a_checkpoint;
  if (m.sequence() < stable_) return RejectReason::outside_watermarks;
  const auto votes = checkpoint_votes_.find(m.sequence());
  if (votes != checkpoint_votes_.end()) {
    const auto held = votes->second.find(m.sender());
    if (held != votes->second.end() && held->second.statement.digest == m.digest()) return RejectReason::duplicate;
  }
  const auto far = far_checkpoints_.find(m.sender());
  if (m.sequence() != stable_ && !is_between_watermarks(m.sequence()) && far != far_checkpoints_.end()) {
    if (far->second.statement.sequence > m.sequence()) return RejectReason::superseded;
    if (far->second.statement == m.header.statement) return RejectReason::duplicate;
  }
  return std::nullopt;
}

// A liar may send a view-change for every view, each with thousands of genuine old certificates. One signature check is
// enough to learn that a replica asks for a view. The body matters only if this replica is in that view or is changing
// to it. So it checks one body per signer and view, and only after f+1 others or its own timer brought it to that view.
MessagePtr PbftEngine::part_to_verify(MessagePtr message) const {
  if (const auto* body = as<BatchBody>(*message, MessageKind::batch_body)) {
    const MessagePtr proposal = as_proposal(*body);
    return proposal != nullptr ? proposal : message;
  }
  const auto* proposal = as<PrePrepare>(*message, MessageKind::pre_prepare);
  if (proposal != nullptr &&
      !proposal->deferred_signatures.empty())  // only in a simulation, where messages are not encoded
    return std::make_shared<PrePrepare>(proposal->header, proposal->batch);
  const auto* m = as<ViewChange>(*message, MessageKind::view_change);
  if (m == nullptr || !reads_bodies_only_when_needed()) return message;
  const bool hands_over_to_this_replica = !view_changing_ && may_ask_for_views() && m->view() > view_ &&
                                          m->sender() == config_.primary_of(view_) &&
                                          config_.primary_of(m->view()) == config_.self;
  if ((m->view() == view_ || hands_over_to_this_replica) && !has_sent_bad_body(m->sender())) return message;
  return std::make_shared<ViewChangeHeader>(m->header);
}

// A prepared certificate vouches for the body of a repeated proposal. Any other body is checked as its proposal, which
// this replica knows from a vote. Returns null for the first kind, and for a body that nobody wants.
MessagePtr PbftEngine::as_proposal(const BatchBody& m) const {
  MessagePtr proposal;
  for (const auto& [n, slot] : log_) {
    if (m.batch == nullptr || !wants_body(n, slot, *m.batch)) continue;
    if (slot.pre_prepare) return nullptr;
    if (proposal == nullptr) proposal = std::make_shared<PrePrepare>(*slot.claimed, m.batch);
  }
  return proposal;
}

MessagePtr PbftEngine::defer_verification(MessagePtr message) const {
  const auto* m = as<PrePrepare>(*message, MessageKind::pre_prepare);
  if (m == nullptr || m->batch == nullptr) return message;
  auto lighter = std::make_shared<PrePrepare>(*m);
  lighter->deferred_signatures.clear();
  for (const RequestPtr& request : m->batch->requests)
    lighter->deferred_signatures.push_back(request_auths_.covers(*request));
  return std::ranges::find(lighter->deferred_signatures, true) == lighter->deferred_signatures.end() ? message
                                                                                                     : lighter;
}

// Whether this replica holds the proposal, and may not have checked all its signatures.
bool PbftEngine::was_accepted_unverified(const SignedStatement& proposal) const {
  const Statement& it = proposal.statement;
  const Slot* const slot = find_slot(it.sequence);
  const auto early = early_.find(it.sequence);
  return deferred_verification_.contains(proposal) ||
         (slot != nullptr && slot->is_unchecked && slot->pre_prepare && slot->pre_prepare->statement == it) ||
         (early != early_.end() && !early->second->deferred_signatures.empty() &&
          early->second->header.statement == it);
}

// The caller guarantees that all its signatures hold.
void PbftEngine::note_checked(const PrePrepare& m) {
  deferred_verification_.forget(m.header);
  Slot* const slot = find_slot(m.sequence());
  if (slot != nullptr && slot->pre_prepare && slot->pre_prepare->statement == m.header.statement)
    slot->is_unchecked = false;
  const auto early = early_.find(m.sequence());
  if (early != early_.end() && early->second->header.statement == m.header.statement)
    early->second = std::make_shared<PrePrepare>(m.header, m.batch);
}

// A busy replica checks one request every f ticks, so the correct backups together check at least two in each tick. An
// idle one catches up.
void PbftEngine::tick_deferred_verification() {
  const bool is_idle = ticks_ - last_proposal_tick_ >= kIdleTicks + 3 * round_trip_ticks();
  if (!is_idle && ticks_ % std::max<std::uint64_t>(1, config_.quorums.f) != 0) return;
  outbox_.ready().verify = deferred_verification_.take(is_idle ? config_.max_batch_requests : 1);
}

// Handles a view-change with or without its body.
std::optional<RejectReason> PbftEngine::admit_view_change(const StatementMessage& m) const {
  if (!names_kind(m, StatementKind::view_change)) return RejectReason::wrong_kind;
  if (m.view() == ViewNumber(0) || m.view() > kMaxView) return RejectReason::bad_structure;
  const bool has_body = m.kind() == MessageKind::view_change;
  const auto asked = asked_.find(m.sender());
  if (asked == asked_.end()) return std::nullopt;
  const Statement& held = asked->second.statement;
  if (held.view > m.view()) return RejectReason::superseded;
  if (held.view < m.view()) return std::nullopt;
  if (held != m.header.statement) {
    const SignedStatement& first = std::min(asked->second, m.header);  // evidence is filed under this one
    if (evidence_.is_known(EvidenceKind::conflicting_view_changes, first)) return RejectReason::known_evidence;
    return std::nullopt;
  }
  const auto checked = view_changes_.find(m.sender());
  const bool is_checked = checked != view_changes_.end() && checked->second->header.statement == held;
  return has_body && !is_checked ? std::nullopt : std::optional(RejectReason::duplicate);
}

std::optional<RejectReason> PbftEngine::admit_new_view(const NewView& m) const {
  if (!names_kind(m, StatementKind::new_view)) return RejectReason::wrong_kind;
  if (m.view() == ViewNumber(0) || m.view() > kMaxView) return RejectReason::bad_structure;
  if (m.sender() != config_.primary_of(m.view())) return RejectReason::not_primary;
  if (m.view() < view_) return RejectReason::stale_view;
  // Even a known liar's new-view may be valid. If it is, other replicas have entered its view.
  if (has_sent_bad_body(m.sender()) && !have_others_entered(m.view())) return RejectReason::known_evidence;
  if (m.view() == view_ && !view_changing_) {
    if (new_view_ == nullptr || new_view_->header.statement == m.header.statement) return RejectReason::duplicate;
    const SignedStatement& first = std::min(new_view_->header, m.header);
    if (evidence_.is_known(EvidenceKind::conflicting_new_views, first)) return RejectReason::known_evidence;
  }
  return std::nullopt;
}

std::optional<RejectReason> PbftEngine::admit_channel(const PbftMessage& m) const {
  switch (m.kind()) {
    case MessageKind::status: return std::nullopt;
    case MessageKind::relayed_request: return admit(*static_cast<const RelayedRequest&>(m).request);
    case MessageKind::batch_body: {
      const BatchPtr& batch = static_cast<const BatchBody&>(m).batch;
      for (const auto& [n, slot] : log_) {
        if (batch != nullptr && slot.pre_prepare && wants_body(n, slot, *batch)) return std::nullopt;
      }
      return RejectReason::unwanted_batch;
    }
    case MessageKind::decided_slot: {
      const auto& decided = static_cast<const DecidedSlot&>(m);
      const SequenceNumber n = decided.sequence();
      if (n <= delivered_ || decided_.contains(n)) return RejectReason::already_decided;
      if (n.value - delivered_.value > kMaxCatchUpSlots) return RejectReason::unwanted_slot;
      if (!is_commit_certificate(decided.commits, config_)) return RejectReason::bad_certificate;
      return std::nullopt;
    }
    case MessageKind::stable_checkpoint: {
      const Certificate& votes = static_cast<const StableCheckpoint&>(m).votes;
      if (votes.statement.sequence <= stable_) return RejectReason::outside_watermarks;
      if (!is_stable_certificate(votes, config_)) return RejectReason::bad_certificate;
      return std::nullopt;
    }
    case MessageKind::proof: {
      const auto& proof = static_cast<const Proof&>(m);
      const std::optional<Evidence> evidence = contradiction(proof.first, proof.second, proof.body);
      if (!evidence || !config_.knows(evidence->first.statement.signer)) return RejectReason::bad_evidence;
      if (evidence_.is_known(evidence->kind, evidence->first)) return RejectReason::known_evidence;
      return std::nullopt;
    }
    default: return RejectReason::unexpected_message;
  }
}

}  // namespace breakwater::pbft
