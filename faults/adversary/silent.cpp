// A replica that receives everything, and sends nothing to peers or clients (hazard 3).
#include "faults/pbft/adversary.hpp"
#include "faults/raft/adversary.hpp"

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

class SilentSender final : public MessageSender {
 public:
  SilentSender(MessageSender& honest, SequenceNumber from) : honest_(honest), from_(from), silent_(from.value <= 1) {}
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    if (!silent_) honest_.send(to, message);  // old slots, parts of the state
  }
  void reply(const Reply& reply) override {
    // A reply without a slot is treated like the last reply that had one.
    if (reply.sequence >= from_) silent_ = true;
    if (!silent_) honest_.reply(reply);
  }
  void flush() override { honest_.flush(); }

 private:
  MessageSender& honest_;
  SequenceNumber from_;
  bool silent_;
};

}  // namespace

std::unique_ptr<Engine> make_silent(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                    const pbft::Config& config, Signer&) {
  return std::make_unique<Silent>(std::move(correct), strategy, config.self, config.quorums);
}
std::unique_ptr<Engine> make_raft_silent(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                         const raft::Config& config) {
  return std::make_unique<Silent>(std::move(correct), strategy, config.self, config.quorums);
}
std::unique_ptr<MessageSender> make_silent_sender(MessageSender& honest, const Strategy& strategy) {
  return std::make_unique<SilentSender>(honest, strategy.from);
}

}  // namespace breakwater::adversary
