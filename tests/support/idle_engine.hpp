// An engine that accepts everything and does nothing. Tests override the methods that they need.
#pragma once

#include "core/engine/engine.hpp"

namespace breakwater::testing {

class IdleEngine : public Engine {
 public:
  std::expected<MessagePtr, RejectReason> admit(MessagePtr message, std::optional<ReplicaId>) const override {
    return message;
  }
  std::optional<RejectReason> admit(const RequestHead&) const override { return std::nullopt; }
  bool step(Verified<MessagePtr>) override { return true; }
  void submit(Verified<RequestPtr>, bool) override {}
  void tick(AgreedTime) override {}
  void executed(const Committed&, const Execution&) override {}
  void end_at(SequenceNumber) override {}
  Ready finish_round() override { return {}; }
  EngineStatus status(Detail = Detail::brief) const override { return {}; }
};

}  // namespace breakwater::testing
