// Emits the trace events of one replica. A replica reports only on itself, so a liar cannot invent others' votes.
#pragma once

#include <deque>
#include <functional>
#include <set>

#include "node/events/event_fields.hpp"
#include "node/events/message_tracer.hpp"
#include "node/events/slot_sampler.hpp"
#include "replica/replica_observer.hpp"

namespace breakwater::events {

// Its memory is bounded. One thread.
class Tracer final : public ReplicaObserver {
 public:
  // Which slots are traced. A live replica traces those that SlotSampler takes, view changes, and slots with a lie.
  enum class Slots : std::uint8_t { sampled, all };
  using Clock = MessageTracer::Clock;
  using Sink = MessageTracer::Sink;

  Tracer(ReplicaId self, Slots slots, Clock clock, Sink emit);
  Tracer(const Tracer&) = delete;
  Tracer& operator=(const Tracer&) = delete;

  void on_arrival(ReplicaId from, const Message& message, std::optional<RejectReason> refusal) override;
  void on_refusal(const Message& message, RejectReason reason) override { messages_.refused(message, reason); }
  void on_evidence(const EvidenceFound& found) override { convicted(found.bytes); }
  void on_execute(const Committed& slot, const Answers& answers) override;

  // Resets the tracer: views count from 0 again, and a slot after the reconfiguration may be proposed anew.
  void begin_configuration(SequenceNumber executed);
  void sent(const Message& message);
  // The tracer of single messages. After sent(), tell it what happens to the copy for each receiver.
  MessageTracer& messages() { return messages_; }
  void observe(const EngineStatus& status);
  // Emits the evidence and the received proposals that it cites, once for each configuration, accused replica and kind.
  void convicted(ByteView evidence);
  // The voyage that the latest emitted booking or opening was about; empty if there was none.
  const std::string& voyage() const { return voyage_; }

 private:
  struct ReceivedProposal {
    std::uint64_t ms;
    Digest digest;
    std::weak_ptr<const Batch> batch;
  };

  void note_proposals(const Message& message, bool is_own);
  void sample_slot(SequenceNumber slot, ViewNumber view, const BatchPtr& batch);
  void trace_slot(SequenceNumber slot);
  void when_traced(SequenceNumber slot, std::function<void()> emit_event);
  bool mark_emitted(SequenceNumber slot, std::string what);
  void proposed(SequenceNumber slot, ViewNumber view, const Digest& digest, const BatchPtr& batch);
  void voted(SequenceNumber slot, ViewNumber view, const std::string& phase, const std::string& digest);
  void decided(SequenceNumber slot);
  void emit_execution(const Committed& slot, std::span<const Application::Answer> answers, bool with_bookings);
  void emit_outcome(SequenceNumber slot, const booking::Command& command, const booking::Result& result);
  void emit(const std::string& type, std::map<std::string, Value> fields) const;

  const ReplicaId self_;
  const Slots slots_;
  Clock clock_;
  Sink emit_;
  MessageTracer messages_;
  std::map<SequenceNumber, std::set<std::string>> traced_;  // the traced slots, and the events emitted for each
  std::deque<std::pair<SequenceNumber, std::function<void()>>> deferred_;  // the latest events of untraced slots
  std::pair<ViewNumber, SequenceNumber> newest_;                           // the view and slot of the newest proposal
  SequenceNumber executed_;
  SlotSampler sampler_;
  std::deque<ReceivedProposal> received_;  // the latest proposals, for convicted()
  bool sees_batches_ = true;  // false if proposals hide their batches; slots are then sampled as they execute
  std::optional<ViewNumber> view_;
  std::set<std::tuple<Digest, ReplicaId, std::string_view>> convictions_;  // configuration, accused, kind
  std::string voyage_;
};

}  // namespace breakwater::events
