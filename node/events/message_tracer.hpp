// Emits trace events for the messages of one replica, in the slots and view changes that are traced.
#pragma once

#include <deque>
#include <functional>

#include "core/engine/ready.hpp"
#include "core/reject_reason.hpp"
#include "node/events/event.hpp"
#include "replica/tracing.hpp"

namespace breakwater::events {

// The slot or the view change that one message diagram shows.
struct Topic {
  enum class Kind : std::uint8_t { slot, view_change } kind;
  std::uint64_t number;  // of the slot, or of the view that is to begin
  auto operator<=>(const Topic&) const = default;
};

// Returns the diagram that shows a Byzantine replica's statement. Of two conflicting statements, pass the second.
Topic topic_of(const Statement& lie);

// Why a correct replica would not have sent a message. Empty if it would have.
struct LieCause {
  std::string name = {};   // as in adversary::Delivery
  std::uint64_t rule = 0;  // of the scenario, from 1; 0 if no rule has caused the lie
};

// What a rule of the scenario lets the network do to a message.
struct NetworkFault {
  std::uint64_t rule = 0;        // from 1; 0 if no rule has acted
  std::string_view effect = {};  // "dropped", "delayed" or "duplicated"

  // Such as "dropped by rule 2"; empty if no rule has acted.
  std::string in_words() const;
  std::map<std::string, Value> fields() const;
};

// Equal events are emitted once, so retransmissions add none. Messages without a slot or view change, such as
// heartbeats, give none. Its memory, and the events of each topic and peer, are bounded. One thread.
class MessageTracer {
 public:
  using Clock = std::function<std::uint64_t()>;  // milliseconds since 1970
  using Sink = std::function<void(const Event&)>;

  MessageTracer(ReplicaId self, bool traces_all, Clock clock, Sink emit)
      : self_(self), traces_all_(traces_all), clock_(std::move(clock)), emit_(std::move(emit)) {}

  // Starts to trace this topic, and also emits its latest events from before the call.
  void trace(Topic topic);
  void clear();
  // An optional callback, called whenever the tracing of a topic begins.
  std::function<void(Topic)> on_trace;

  void sent(ReplicaId to, const Message& message) { add({.type = Type::sent, .peer = to}, message); }
  // Like sent(), under fault injection. `lie` or `fault` may be empty.
  void sent_with_fault(ReplicaId to, const Message& message, const LieCause& lie, const NetworkFault& fault);
  // These record that a message will not reach `to`. Call one after sent() or sent_with_fault(). `why` is a literal.
  void lost(ReplicaId to, const Message& message, std::string_view why);
  void dropped(ReplicaId to, const Message& message, const NetworkFault& fault);
  // A message has arrived. `refusal` is set if the checks before its signatures have rejected it.
  void arrived(ReplicaId from, const Message& message, std::optional<RejectReason> refusal);
  // The authenticator or the engine has rejected a message that had arrived.
  void refused(const Message& message, RejectReason reason);
  void executed(const Committed& slot);

 private:
  enum class Type : std::uint8_t { sent, lost, arrived, not_admitted, refused, quorum };
  // The fields of a record that only faults and view changes need.
  struct Extra {
    LieCause lie = {};
    NetworkFault fault = {};
    std::string signers = {};
    std::vector<std::pair<SequenceNumber, Digest>> carried = {};
  };
  // An event that is not formatted yet. Most are never emitted, so in the normal case it allocates nothing. Each
  // string_view refers to a string literal.
  struct Record {
    Type type;
    ReplicaId peer;
    std::string_view why = {};
    std::shared_ptr<const Extra> extra = nullptr;
    std::string_view kind = {}, detail = {};
    ReplicaId author = {};
    std::uint64_t ms = 0, view = 0;
    Topic topic = {};
    std::optional<Digest> digest = {};

    bool is_lie() const { return extra != nullptr && !extra->lie.name.empty(); }
  };
  struct EmittedOfPeer {
    std::map<std::size_t, bool> is_repeated;  // by the hash of the event
    std::size_t count = 0;
  };
  using Emitted = std::map<ReplicaId, EmittedOfPeer>;

  void add(Record record, const Message& message);
  void add(Record record);
  void add_quorum(std::string_view kind, const Record& cause);
  void trace_unsampled(Topic topic);
  bool repeats_old_slot(const Record& record) const;
  bool is_news(const Record& record, const Extra& extra, EmittedOfPeer& emitted) const;
  void emit(const Record& record, Emitted& emitted) const;

  const ReplicaId self_;
  const bool traces_all_;
  Clock clock_;
  Sink emit_;
  std::map<Topic, Emitted> traced_;
  std::deque<Topic> traced_order_;
  std::deque<Record> untraced_;  // the latest records, in case their topic is traced later
  std::optional<std::uint64_t> led_view_, lie_traced_at_;
  std::uint64_t second_ = 0, traced_in_second_ = 0;  // limits trace_unsampled()
  std::uint64_t executed_ = 0;
  std::uint64_t changed_to_view_ = 0, executed_at_change_ = 0;  // of this replica's latest view change
};

}  // namespace breakwater::events
