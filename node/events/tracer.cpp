#include "node/events/tracer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sdk/verify/proofs.hpp"

namespace breakwater::events {

namespace {

constexpr std::size_t kMaxTracedSlots = 256, kMaxEventsPerSlot = 16, kMaxReceivedProposals = 64, kMaxDeferred = 64;
constexpr std::size_t kMaxOutcomes = 4;  // the most outcomes shown for a slot of a live replica
constexpr std::size_t kMaxKeptResultBytes = 16 * 1024;

}  // namespace

Tracer::Tracer(ReplicaId self, Slots slots, Clock clock, Sink emit)
    : self_(self),
      slots_(slots),
      clock_(std::move(clock)),
      emit_(std::move(emit)),
      messages_(self, slots == Slots::all, clock_, emit_) {
  if (slots == Slots::all) return;
  messages_.on_trace = [this](Topic topic) {
    if (topic.kind == Topic::Kind::slot) trace_slot(SequenceNumber(topic.number));
  };
}

void Tracer::emit(const std::string& type, std::map<std::string, Value> fields) const {
  emit_({type, clock_(), self_, std::move(fields)});
}

void Tracer::on_arrival(ReplicaId from, const Message& message, std::optional<RejectReason> refusal) {
  if (!refusal && message.sender() == from) note_proposals(message, false);
  messages_.arrived(from, message, refusal);
}

void Tracer::begin_configuration(SequenceNumber executed) {
  messages_.clear();
  executed_ = executed;
  traced_.clear();
  deferred_.clear();
  newest_ = {};
  view_.reset();
  convictions_.clear();
}

void Tracer::sample_slot(SequenceNumber slot, ViewNumber view, const BatchPtr& batch) {
  if (slot <= executed_) return;
  if (slots_ == Slots::sampled) {
    if (view == newest_.first && slot <= newest_.second) return;
    newest_ = {view, slot};
    if (!(batch == nullptr ? sampler_.takes_empty() : sampler_.takes(batch->time.value / 1000, clock_()))) return;
  }
  trace_slot(slot);
  messages_.trace({Topic::Kind::slot, slot.value});
}

void Tracer::trace_slot(SequenceNumber slot) {
  if (!traced_.try_emplace(slot).second) return;
  for (const auto& [its_slot, emit_event] : deferred_) {
    if (its_slot == slot) emit_event();
  }
  if (traced_.size() <= kMaxTracedSlots) return;
  traced_.erase(traced_.begin()->first <= executed_ ? traced_.begin() : std::prev(traced_.end()));
}

// Emits now if the slot is traced, or else keeps the event: a lie that comes to light later makes its slot traced.
void Tracer::when_traced(SequenceNumber slot, std::function<void()> emit_event) {
  if (traced_.contains(slot)) return emit_event();
  deferred_.emplace_back(slot, std::move(emit_event));
  if (deferred_.size() > kMaxDeferred) deferred_.pop_front();
}

bool Tracer::mark_emitted(SequenceNumber slot, std::string what) {
  const auto found = traced_.find(slot);
  if (found == traced_.end() || found->second.size() >= kMaxEventsPerSlot) return false;
  return found->second.insert(std::move(what)).second;
}

// Notes the slots of a proposal that this replica has made, or has received from its author.
void Tracer::note_proposals(const Message& message, bool is_own) {
  const std::optional<SlotPhase> phase = message.phase();
  if (!phase || phase->kind != SlotPhase::Kind::proposal) return;
  const MessageScope scope = scope_of(message);
  const auto batch_at = trace_of(message).batch_at;
  sees_batches_ = batch_at != nullptr && scope.slots;
  if (!sees_batches_) return;
  const ViewNumber view(scope.view.value_or(0));
  for (std::uint64_t i = 0; i <= scope.slots->last - scope.slots->first; ++i) {
    const SequenceNumber slot(scope.slots->first + i);
    const TracedBatch batch = batch_at(message, slot.value);
    if (batch.content == nullptr && batch.digest != kNullDigest) continue;
    sample_slot(slot, view, batch.content);
    if (is_own) when_traced(slot, [=, this] { proposed(slot, view, batch.digest, batch.content); });
    else if (batch.content != nullptr) received_.push_back({clock_(), batch.digest, batch.content});
    if (received_.size() > kMaxReceivedProposals) received_.pop_front();
  }
}

void Tracer::sent(const Message& message) {
  if (message.sender() != self_) return;
  note_proposals(message, true);
  const MessageTrace meaning = trace_of(message);
  if (meaning.vote.empty()) return;
  const MessageScope scope = scope_of(message);
  const ViewNumber view(scope.view.value_or(0));
  const SequenceNumber first(scope.slots.value().first), last(scope.slots->last);
  if (meaning.batch_at == nullptr) {  // the vote is for a range of slots, and names no digests
    for (auto slot = traced_.lower_bound(first); slot != traced_.end() && slot->first <= last; ++slot)
      voted(slot->first, view, std::string(meaning.vote), "");
    return;
  }
  if (slots_ == Slots::all) sample_slot(last, view, nullptr);  // a view change may have proposed it
  when_traced(last, [this, last, view, phase = meaning.vote, digest = meaning.batch_at(message, last.value).digest] {
    voted(last, view, std::string(phase), short_hex(digest));
  });
}

void Tracer::proposed(SequenceNumber slot, ViewNumber view, const Digest& digest, const BatchPtr& batch) {
  if (!mark_emitted(slot, fmt::format("proposed {} {}", view.value, short_hex(digest)))) return;
  std::map<std::string, Value> fields = fields_of(batch);
  fields.insert({{"slot", slot.value}, {"view", view.value}, {"digest", short_hex(digest)}});
  emit("proposed", std::move(fields));
}

void Tracer::voted(SequenceNumber slot, ViewNumber view, const std::string& phase, const std::string& digest) {
  if (!mark_emitted(slot, fmt::format("{} {} {}", phase, view.value, digest))) return;
  emit("voted", {{"slot", slot.value}, {"view", view.value}, {"phase", phase}, {"digest", digest}});
}

void Tracer::decided(SequenceNumber slot) {
  if (mark_emitted(slot, "decided")) emit("decided", {{"slot", slot.value}});
}

void Tracer::on_execute(const Committed& slot, const Answers& answers) {
  if (slots_ == Slots::all || !sees_batches_) sample_slot(slot.sequence, slot.view, slot.batch);
  executed_ = slot.sequence;
  messages_.executed(slot);
  if (traced_.contains(slot.sequence)) return emit_execution(slot, answers, true);
  // Most slots are never traced, so keep only the answers that are needed to describe the first outcomes later.
  std::vector<Application::Answer> first;
  for (const Application::Answer& answer : std::span(answers).first(std::min(answers.size(), kMaxOutcomes))) {
    if (answer.results.encoded().size() <= kMaxKeptResultBytes) first.push_back(answer);
  }
  when_traced(slot.sequence, [this, slot, first = std::move(first)] { emit_execution(slot, first, false); });
}

// Emits a slot's execution. A slot traced late has no `booked` events, because they would undo newer ones in a viewer.
void Tracer::emit_execution(const Committed& slot, std::span<const Application::Answer> answers, bool with_bookings) {
  Texts outcomes, subjects;
  for_each_outcome(answers, [&](const BookingOutcome& outcome) {
    if (outcomes.size() < kMaxOutcomes) {
      outcomes.push_back(describe_outcome(outcome));
      subjects.push_back(subject_of(outcome.command));
    }
    if (with_bookings && outcome.result && outcome.result->accepted)
      emit_outcome(slot.sequence, outcome.command, *outcome.result);
    return slots_ == Slots::all || outcomes.size() < kMaxOutcomes;
  });
  decided(slot.sequence);
  std::map<std::string, Value> fields = fields_of(slot.batch);
  if (!outcomes.empty()) {
    fields["what"] = outcomes;
    fields["subjects"] = subjects;
  }
  fields.insert({{"slot", slot.sequence.value}, {"digest", short_hex(slot.batch ? slot.batch->digest : kNullDigest)}});
  emit("executed", std::move(fields));
}

void Tracer::emit_outcome(SequenceNumber slot, const booking::Command& command, const booking::Result& result) {
  if (const auto* open = std::get_if<booking::Open>(&command)) {
    voyage_ = open->voyage;
    if (slots_ != Slots::all) return;  // a live replica reports its suites when it is asked
    Texts suites = open->names;
    for (std::size_t i = 1; i <= std::min<std::size_t>(open->suites, kMaxSuitesShown); ++i)
      suites.push_back(fmt::format("{}-{}", open->suite_class, i));
    const std::uint64_t more = open->suites - std::min<std::size_t>(open->suites, kMaxSuitesShown);
    return emit("suites", {{"slot", slot.value}, {"voyage", voyage_}, {"suites", suites}, {"more", more}});
  }
  const auto* view = std::get_if<booking::BookingView>(&result.view);
  if (view == nullptr || std::holds_alternative<booking::Show>(command)) return;
  // The first voyage comes last, so that a viewer shows it. A live replica emits only that one.
  for (std::size_t i = slots_ == Slots::all ? view->voyages.size() : 1; i-- > 0;) {
    voyage_ = view->voyages[i];
    emit("booked", {{"slot", slot.value},
                    {"voyage", voyage_},
                    {"suite", view->suite},
                    {"booking", view->booking},
                    {"state", std::string(name_of(view->state))},
                    {"until", view->hold_expires_us.value_or(0) / 1000}});
  }
}

void Tracer::observe(const EngineStatus& status) {
  if (view_ && status.view > *view_) {
    emit("view_left", {{"view", view_->value},
                       {"next", status.view.value},
                       {"why", std::string(name_of(status.view_change_reason))}});
  }
  view_ = status.view;
  if (traced_.contains(status.chosen)) decided(status.chosen);  // lower slots may still be undecided
}

void Tracer::convicted(ByteView bytes) {
  const std::optional<EvidenceSummary> evidence = audit::read_evidence(bytes);
  if (!evidence || !convictions_.emplace(evidence->first.statement.cluster, evidence->accused(), evidence->kind).second)
    return;
  const Statement lie = evidence->second.value_or(evidence->first).statement;
  const Topic topic = topic_of(lie);
  messages_.trace(topic);
  Texts statements, signatures;
  for (const std::optional<SignedStatement>& s : {std::optional(evidence->first), evidence->second}) {
    if (!s) continue;
    statements.push_back(to_hex(s->statement.encode()));
    signatures.push_back(to_hex(s->signature.view()));
    const auto heard = std::ranges::find(received_, s->statement.digest, &ReceivedProposal::digest);
    const BatchPtr batch = heard == received_.end() ? nullptr : heard->batch.lock();
    if (batch == nullptr) continue;
    std::map<std::string, Value> fields = fields_of(batch);
    fields.insert({{"slot", s->statement.sequence.value},
                   {"digest", short_hex(heard->digest)},
                   {"stamp_us", std::to_string(batch->time.value)}});
    emit_({"heard", heard->ms, self_, std::move(fields)});
  }
  emit("convicted", {{"accused", std::uint64_t{evidence->accused().value}},
                     {"kind", std::string(evidence->kind)},
                     {"view", lie.view.value},
                     {"slot", topic.kind == Topic::Kind::slot ? topic.number : 0},
                     {"statements", statements},
                     {"signatures", signatures}});
}

}  // namespace breakwater::events
