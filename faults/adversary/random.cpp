// A replica that picks some of its messages at random. It drops them, repeats them, sends them to only some peers, or
// changes them (faults/adversary/message_mutator.hpp).
#include "faults/adversary/options.hpp"
#include "faults/adversary/pbft/adversary.hpp"
#include "faults/adversary/pbft/mutator.hpp"
#include "faults/adversary/raft/adversary.hpp"
#include "faults/adversary/raft/mutator.hpp"

namespace breakwater::adversary {

namespace {

constexpr std::uint32_t kSharePercent = 30;

class RandomAdversary final : public ByzantineEngine {
 public:
  RandomAdversary(std::unique_ptr<Engine> correct, const Strategy& strategy, ReplicaId self, const Quorums& quorums,
                  std::unique_ptr<MessageMutator> mutator)
      : ByzantineEngine(std::move(correct), strategy, self, quorums), mutator_(std::move(mutator)) {}

 protected:
  void observe(const MessagePtr& message) override { mutator_->observe(*message); }

  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    mutator_->observe(*outbound.message);
    Random& random = mutator_->random();
    if (!is_active() || !random.percent(kSharePercent)) return out.push_back(std::move(outbound));
    switch (random.below(10)) {
      case 0: return;
      case 1: out.push_back(outbound); break;
      case 2: return send_to_some(outbound, nullptr, out);
      case 3: return send_to_some(outbound, mutator_->mutated(outbound.message, Scope::small), out);
      case 4:
      case 5: outbound.message = mutator_->mutated(outbound.message, Scope::any); break;
      default: outbound.message = mutator_->mutated(outbound.message, Scope::small); break;
    }
    out.push_back(std::move(outbound));
  }

 private:
  // Half of the recipients get the original message. The others get `conflicting`, or nothing if it is null.
  void send_to_some(const Outbound& outbound, const MessagePtr& conflicting, std::vector<Outbound>& out) {
    for (const ReplicaId to : recipients(outbound)) {
      const MessagePtr sent = mutator_->random().percent(50) ? outbound.message : conflicting;
      if (sent != nullptr) out.push_back({to, sent, outbound.after});
    }
  }

  const std::unique_ptr<MessageMutator> mutator_;
};

// Handles archived slots, which are sent without passing through the engine.
class RandomSender final : public MessageSender {
 public:
  RandomSender(MessageSender& honest, SequenceNumber from, std::uint64_t seed)
      : honest_(honest), from_(from), random_(seed) {}
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    if (const auto* decided = dynamic_cast<const pbft::DecidedSlot*>(message.get())) {
      return honest_.send(to, is_active_at(decided->sequence()) ? mutated_slot(*decided, random_) : message);
    }
    if (const auto* committed = dynamic_cast<const raft::CommittedSlot*>(message.get())) {
      return honest_.send(to, is_active_at(committed->archived.sequence) ? mutated_slot(*committed, random_) : message);
    }
    honest_.send(to, message);
  }
  void reply(const Reply& reply) override { honest_.reply(reply); }
  void flush() override { honest_.flush(); }

 private:
  bool is_active_at(SequenceNumber n) { return n >= from_ && random_.percent(kSharePercent); }

  MessageSender& honest_;
  SequenceNumber from_;
  Random random_;
};

}  // namespace

std::unique_ptr<Engine> make_random(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                    const pbft::Config& config, Signer& signer) {
  return std::make_unique<RandomAdversary>(std::move(correct), strategy, config.self, config.quorums,
                                           std::make_unique<Mutator>(config, signer, seed_of(strategy)));
}
std::unique_ptr<Engine> make_raft_random(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                         const raft::Config& config) {
  return std::make_unique<RandomAdversary>(std::move(correct), strategy, config.self, config.quorums,
                                           std::make_unique<RaftMutator>(config.self, seed_of(strategy)));
}
std::unique_ptr<MessageSender> make_random_sender(MessageSender& honest, const Strategy& strategy) {
  return std::make_unique<RandomSender>(honest, strategy.from, seed_of(strategy));
}

}  // namespace breakwater::adversary
