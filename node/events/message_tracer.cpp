#include "node/events/message_tracer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "core/quorum.hpp"

namespace breakwater::events {

namespace {

constexpr std::size_t kMaxTopics = 512, kMaxUntracedRecords = 1024, kMaxSlotsPerMessage = 64;
constexpr std::size_t kMaxEventsPerPeer = 24, kMaxEventsPerPeerOfAll = 256;  // in one topic; "OfAll": with traces_all_
constexpr std::uint64_t kMaxUnsampledTopicsPerSecond = 3, kMinMsBetweenLies = 10'000;

}  // namespace

Topic topic_of(const Statement& lie) {
  const bool is_of_view = lie.kind == StatementKind::view_change || lie.kind == StatementKind::new_view;
  return is_of_view ? Topic{Topic::Kind::view_change, lie.view.value} : Topic{Topic::Kind::slot, lie.sequence.value};
}

std::string NetworkFault::in_words() const { return rule == 0 ? "" : fmt::format("{} by rule {}", effect, rule); }

std::map<std::string, Value> NetworkFault::fields() const {
  return {{"fault", in_words()}, {"rule", rule}, {"effect", std::string(effect)}};
}

void MessageTracer::trace(Topic topic) {
  const auto [entry, is_new] = traced_.try_emplace(topic);
  if (!is_new) return;
  for (const Record& record : untraced_) {
    if (record.topic == topic) emit(record, entry->second);
  }
  if (on_trace) on_trace(topic);
  traced_order_.push_back(topic);
  if (traced_order_.size() <= kMaxTopics) return;
  traced_.erase(traced_order_.front());
  traced_order_.pop_front();
}

// Starts to trace a topic, but only a few each second: under Raft, a Byzantine member can start any number of terms.
void MessageTracer::trace_unsampled(Topic topic) {
  if (traced_.contains(topic)) return;
  if (const std::uint64_t second = clock_() / 1000; std::exchange(second_, second) != second) traced_in_second_ = 0;
  if (traced_in_second_++ < kMaxUnsampledTopicsPerSecond) trace(topic);
}

// A new view votes again on every slot since the checkpoint. Those events would fill a live replica's buffer, and push
// out the ones that explain the view change. The last slots are exempt, because other replicas may still need them.
bool MessageTracer::repeats_old_slot(const Record& record) const {
  constexpr std::uint64_t kRecentSlots = 4;
  return !traces_all_ && record.view >= changed_to_view_ && record.topic.number + kRecentSlots <= executed_at_change_;
}

void MessageTracer::clear() {
  traced_.clear();
  traced_order_.clear();
  untraced_.clear();
  led_view_.reset();
  executed_ = changed_to_view_ = executed_at_change_ = 0;
}

void MessageTracer::sent_with_fault(ReplicaId to, const Message& message, const LieCause& lie,
                                    const NetworkFault& fault) {
  add({.type = Type::sent, .peer = to, .extra = std::make_shared<Extra>(Extra{lie, fault})}, message);
}

void MessageTracer::lost(ReplicaId to, const Message& message, std::string_view why) {
  add({.type = Type::lost, .peer = to, .why = why}, message);
}

void MessageTracer::dropped(ReplicaId to, const Message& message, const NetworkFault& fault) {
  add({.type = Type::lost, .peer = to, .extra = std::make_shared<Extra>(Extra{.fault = fault})}, message);
}

void MessageTracer::arrived(ReplicaId from, const Message& message, std::optional<RejectReason> refusal) {
  if (refusal) add({.type = Type::not_admitted, .peer = from, .why = name_of(*refusal)}, message);
  else add({.type = Type::arrived, .peer = from}, message);
}

void MessageTracer::refused(const Message& message, RejectReason reason) {
  if (message.sender().value >= Quorums::kIdLimit) return;  // the sender is not verified yet
  add({.type = Type::refused, .peer = message.sender(), .why = name_of(reason)}, message);
}

void MessageTracer::executed(const Committed& slot) {
  executed_ = slot.sequence.value;
  add({.type = Type::quorum,
       .peer = self_,
       .kind = "committed",
       .view = slot.view.value,
       .topic = {Topic::Kind::slot, slot.sequence.value},
       .digest = slot.batch ? slot.batch->digest : kNullDigest});
}

// Records that this replica has a quorum. It infers that from a message sent, so it shows what the engine really did.
void MessageTracer::add_quorum(std::string_view kind, const Record& cause) {
  if (kind.empty() || cause.type != Type::sent || cause.author != self_ || cause.is_lie()) return;
  add({.type = Type::quorum,
       .peer = self_,
       .kind = kind,
       .view = cause.view,
       .topic = cause.topic,
       .digest = cause.digest});
}

void MessageTracer::add(Record record, const Message& message) {
  if (message.kind() == MessageKind::relayed_request) return;  // these are many, and have no topic
  const MessageScope scope = scope_of(message);
  MessageTrace meaning = trace_of(message);
  record.kind = message.name();
  record.author = message.sender();
  record.view = scope.view.value_or(0);
  record.detail = meaning.detail;
  if (!meaning.signers.empty() || !meaning.carried.empty()) {
    Extra extra = record.extra != nullptr ? *record.extra : Extra{};
    extra.signers = fmt::format("{}", fmt::join(meaning.signers, " "));
    extra.carried = std::move(meaning.carried);
    record.extra = std::make_shared<Extra>(std::move(extra));
  }
  if (meaning.lie != nullptr) {
    record.view = meaning.lie->view.value;
    record.topic = topic_of(*meaning.lie);
    return add(std::move(record));
  }
  const bool is_sent = record.type == Type::sent;
  record.topic = {Topic::Kind::view_change, record.view};
  if (meaning.is_about_view_change) {
    if (is_sent) trace_unsampled(record.topic);
    if (is_sent && record.view > changed_to_view_) {
      changed_to_view_ = record.view;
      executed_at_change_ = executed_;
    }
    add_quorum(meaning.quorum, record);
    return add(std::move(record));
  }
  const bool leads = is_sent && meaning.is_from_elected_leader && !record.is_lie();
  if (leads && std::exchange(led_view_, record.view) != record.view) add_quorum("election", record);
  if (!scope.slots) return;
  const std::uint64_t first = std::max<std::uint64_t>(scope.slots->first, 1), last = scope.slots->last;
  if (first > last) return;
  for (std::uint64_t before = std::min<std::uint64_t>(last - first, kMaxSlotsPerMessage - 1) + 1; before-- > 0;) {
    record.topic = {Topic::Kind::slot, last - before};
    if (repeats_old_slot(record)) continue;
    if (meaning.batch_at != nullptr) record.digest = meaning.batch_at(message, last - before).digest;
    if (record.is_lie() && (!lie_traced_at_ || clock_() - *lie_traced_at_ >= kMinMsBetweenLies)) {
      lie_traced_at_ = clock_();
      trace(record.topic);
    }
    add_quorum(meaning.quorum, record);
    add(record);
  }
}

void MessageTracer::add(Record record) {
  record.ms = clock_();
  if (traces_all_) trace(record.topic);
  if (const auto found = traced_.find(record.topic); found != traced_.end()) return emit(record, found->second);
  untraced_.push_back(std::move(record));
  if (untraced_.size() > kMaxUntracedRecords) untraced_.pop_front();
}

// Whether to emit the record. A refusal during processing is emitted only if the message's arrival was emitted. The
// next arrival of that message is then emitted too, because the replica may accept it this time.
bool MessageTracer::is_news(const Record& r, const Extra& extra, EmittedOfPeer& emitted) const {
  std::string message = fmt::format("{} {} {} {}{} ", r.kind, r.author.value, r.view, r.detail, extra.signers);
  if (r.digest) message += short_hex(*r.digest);
  for (const auto& [slot, digest] : extra.carried) message += short_hex(digest);
  const auto hash_of = [&](Type type, const std::string& rest) {
    return std::hash<std::string>()(fmt::format("{} {}{}", static_cast<int>(type), rest, message));
  };
  const auto arrival =
      r.type == Type::refused ? emitted.is_repeated.find(hash_of(Type::arrived, "")) : emitted.is_repeated.end();
  if (arrival != emitted.is_repeated.end()) {
    if (arrival->second) return false;
    emitted.is_repeated.erase(arrival);
    return true;
  }
  if (emitted.count >= (traces_all_ ? kMaxEventsPerPeerOfAll : kMaxEventsPerPeer)) return false;
  const auto [entry, is_new] =
      emitted.is_repeated.try_emplace(hash_of(r.type, extra.lie.name + extra.fault.in_words() + std::string(r.why)));
  entry->second = !is_new;
  emitted.count += is_new ? 1 : 0;
  return is_new;
}

void MessageTracer::emit(const Record& r, Emitted& emitted) const {
  constexpr std::array kEventOfType = {"sent", "lost", "arrived", "refused", "refused", "quorum"};
  const Extra extra = r.extra != nullptr ? *r.extra : Extra{};
  if (!is_news(r, extra, emitted[r.peer])) return;
  const std::string digest = r.digest ? short_hex(*r.digest) : "";
  Numbers slots;
  Texts digests;
  for (const auto& [slot, its_digest] : extra.carried) {
    slots.push_back(slot.value);
    digests.push_back(short_hex(its_digest));
  }
  Event event{kEventOfType[static_cast<std::size_t>(r.type)],
              r.ms,
              self_,
              {{"kind", std::string(r.kind)},
               {"view", r.view},
               {"slot", r.topic.kind == Topic::Kind::slot ? r.topic.number : 0},
               {"digest", digest}}};
  if (r.type == Type::quorum) return emit_(event);
  event.fields.insert({{"peer", std::uint64_t{r.peer.value}},
                       {"author", std::uint64_t{r.author.value}},
                       {"detail", std::string(r.detail) + extra.signers},
                       {"slots", std::move(slots)},
                       {"digests", std::move(digests)}});
  if (r.type == Type::sent) {
    event.fields.insert({{"lie", extra.lie.name}, {"lie_rule", extra.lie.rule}});
    event.fields.merge(extra.fault.fields());
  }
  if (r.type == Type::lost)
    event.fields.insert({{"why", std::string(r.why) + extra.fault.in_words()}, {"rule", extra.fault.rule}});
  if (r.type == Type::not_admitted || r.type == Type::refused)
    event.fields.insert({{"why", std::string(r.why)}, {"stage", r.type == Type::refused ? "processing" : "admission"}});
  emit_(event);
}

}  // namespace breakwater::events
