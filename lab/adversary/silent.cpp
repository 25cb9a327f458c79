// The strategy `silent`: a replica that sends nothing to peers or clients (hazard 3 in docs/contribute/hazards.md).
#include "lab/adversary/byzantine_engine.hpp"

namespace breakwater::adversary {

namespace {

class Silent final : public ByzantineEngine {
 public:
  using ByzantineEngine::ByzantineEngine;

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (!is_active()) out.push_back(std::move(outbound));
  }
};

class SilentSender final : public ByzantineSender {
 public:
  using ByzantineSender::ByzantineSender;
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    if (!silent_) honest_.send(to, message);  // old slots, parts of the state
  }
  void reply(const Reply& reply) override {
    // A reply without a slot is treated like the last reply that had one.
    if (reply.sequence >= strategy_.from) silent_ = true;
    if (!silent_) honest_.reply(reply);
  }

 private:
  bool silent_ = strategy_.from.value <= 1;
};

}  // namespace

std::unique_ptr<Engine> make_silent(AdversaryParts& parts) { return std::make_unique<Silent>(parts); }
std::unique_ptr<MessageSender> make_silent_sender(MessageSender& honest, const Strategy& strategy) {
  return std::make_unique<SilentSender>(honest, strategy);
}

}  // namespace breakwater::adversary
