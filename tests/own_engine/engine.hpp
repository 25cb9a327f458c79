// The example engine (docs/integrate/engine.md). The group's first member orders all requests, and nobody ever replaces
// it. It writes a slot to its archive before anybody learns of that slot, so it never decides a slot twice.
#pragma once

#include "core/admission/request_queue.hpp"
#include "core/engine/outbox.hpp"
#include "core/engine/pull.hpp"
#include "tests/own_engine/messages.hpp"

namespace breakwater::fixed_leader {

struct Config {
  ReplicaId self, leader;
  ProtocolSettings settings;

  Committed committed(SequenceNumber slot, BatchPtr batch) const {
    return {slot, ViewNumber(0), std::move(batch), slot.value % settings.checkpoint_interval == 0};
  }
};

class FixedLeader final : public Engine {
 public:
  FixedLeader(const Config& config, SequenceNumber delivered)
      : config_(config), decided_(delivered), executed_(delivered) {}

  std::expected<MessagePtr, RejectReason> admit(MessagePtr message, std::optional<ReplicaId>) const override {
    if (leads() && dynamic_cast<const Poll*>(message.get()) != nullptr) return message;
    const auto* decision = dynamic_cast<const Decision*>(message.get());
    if (decision == nullptr || decision->from != config_.leader)
      return std::unexpected(RejectReason::unexpected_message);
    if (decision->slot <= decided_) return std::unexpected(RejectReason::already_decided);
    if (decision->slot > decided_.plus(kWindowSlots)) return std::unexpected(RejectReason::unwanted_slot);
    return message;
  }
  std::optional<RejectReason> admit(const RequestHead& request) const override {
    return leads() ? requests_.refusal(request) : RejectReason::not_leader;
  }

  bool step(Verified<MessagePtr> verified) override {
    const auto message = admit(*verified, std::nullopt);  // the state may have changed since the first admit()
    if (!message) outbox_.reject(message.error());
    else if (leads()) on_poll(static_cast<const Poll&>(**message));
    else on_decision(static_cast<const Decision&>(**message));
    return message.has_value();
  }
  void submit(Verified<RequestPtr> request, bool) override {
    if (!admit(**request)) requests_.add(*request);
  }
  // The network may lose any message, so a follower keeps asking.
  void tick(AgreedTime wall_clock) override {
    wall_clock_ = wall_clock;
    if (!leads() && ticks_++ % kPollTicks == 0)
      outbox_.send_now(std::make_shared<Poll>(config_.self, decided_.next()), config_.leader);
  }
  void end_at(SequenceNumber) override { has_ended_ = true; }

  // Any slot may end the configuration, so the next one waits until it has executed.
  Ready finish_round() override {
    if (executed_ < decided_ || has_ended_) return outbox_.take();
    if (const auto next = received_.extract(decided_.next())) decide(next.mapped());
    else if (requests_.unproposed() > 0 && wall_clock_.value > 0)
      decide(make_batch(wall_clock_, requests_.take_batch(config_.settings.max_batch_requests)));
    return outbox_.take();
  }
  void executed(const Committed& slot, const Execution& execution) override {
    executed_ = slot.sequence;
    requests_.executed(slot.batch, execution);
  }

  EngineStatus status(Detail) const override {
    EngineStatus status;
    status.role = leads() ? ReplicaRole::leader : ReplicaRole::follower;
    status.chosen = decided_;
    status.executed = executed_;
    status.stable_checkpoint = SequenceNumber(executed_.value - executed_.value % config_.settings.checkpoint_interval);
    status.answers = leads();
    status.redirect = config_.leader;
    return status;
  }

 private:
  static constexpr std::uint64_t kWindowSlots = 64, kPollTicks = 10;

  bool leads() const { return config_.self == config_.leader; }

  void on_decision(const Decision& decision) { received_.emplace(decision.slot, decision.batch); }
  void on_poll(const Poll& poll) {
    if (poll.first > executed_) return;
    const SequenceNumber last = std::min(executed_, poll.first.plus(kWindowSlots - 1));
    outbox_.ready().serve.push_back({poll.from, poll.first, last, kMaxWindowBytes});
  }
  void decide(const BatchPtr& batch) {
    decided_ = decided_.next();
    outbox_.put(Table::archive, Writer().ordered_u64(decided_.value).take(), encode_slot(decided_, *batch));
    if (leads()) outbox_.send_after_persist(std::make_shared<Decision>(config_.self, decided_, batch), std::nullopt);
    outbox_.ready().execute.push_back(config_.committed(decided_, batch));
  }

  const Config config_;
  SequenceNumber decided_, executed_;
  RequestQueue requests_;                        // only the leader has any
  std::map<SequenceNumber, BatchPtr> received_;  // only a follower has any
  Outbox outbox_;
  AgreedTime wall_clock_;
  std::uint64_t ticks_ = 0;
  bool has_ended_ = false;
};

}  // namespace breakwater::fixed_leader
