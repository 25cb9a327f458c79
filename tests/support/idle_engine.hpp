// An engine that accepts everything and does nothing. Tests override the methods that they need.
#pragma once

#include "core/engine.hpp"

namespace breakwater::testing {

class IdleEngine : public Engine {
 public:
  std::optional<RejectReason> admit(const Message&) const override { return std::nullopt; }
  std::optional<RejectReason> admit(const RequestHead&) const override { return std::nullopt; }
  void step(Verified<MessagePtr>) override {}
  void convict(Verified<ProvableFault>) override {}
  void submit(Verified<RequestPtr>, bool) override {}
  void tick(AgreedTime) override {}
  void persisted(PersistToken) override {}
  void executed(const Committed&, const Execution&) override {}
  void end_at(SequenceNumber) override {}
  Ready finish_round() override { return {}; }
  EngineStatus status() const override { return {}; }
};

}  // namespace breakwater::testing
