// A replica that picks some of its messages at random. It drops them, repeats them, sends them to only some peers, or
// mutates them, in the style of ByzzFuzz (Winter et al., OOPSLA 2023).
#include "core/random.hpp"
#include "faults/adversary/mutation.hpp"
#include "faults/adversary/options.hpp"
#include "faults/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

constexpr std::uint32_t kSharePercent = 30;

// Most changes are small, because a value that is nearly right gets past more checks.
Mutation::Change random_change(Random& random) {
  switch (random.below(10)) {
    case 0: return {.value = 0};
    case 1: return {.value = random.below(1000)};
    case 2: return {.value = random.next()};
    default: return {.by = random.percent(50) ? 1 : -1};
  }
}

// Changes any one of the message's fields. See mutate_pbft() for `signer`.
MessagePtr mutated_at_random(const MessagePtr& message, Random& random, const ByzantineSigner* signer) {
  Mutation survey;
  mutate_any(message, survey, signer);
  const std::vector<std::string_view> fields(survey.offered().begin(), survey.offered().end());
  if (fields.empty()) return message;
  const std::string_view field = fields[random.below(fields.size())];
  Mutation mutation(field, random_change(random));
  return mutate_any(message, mutation, signer);
}

class RandomAdversary final : public ByzantineEngine {
 public:
  RandomAdversary(std::unique_ptr<Engine> correct, const Strategy& strategy, ReplicaId self, const Quorums& quorums)
      : ByzantineEngine(std::move(correct), strategy, self, quorums),
        random_(seed_of(strategy) + self.value * 0x9e3779b97f4a7c15ull) {}
  RandomAdversary(std::unique_ptr<Engine> correct, const Strategy& strategy, const pbft::Config& config, Signer& signer)
      : RandomAdversary(std::move(correct), strategy, config.self, config.quorums) {
    signer_.emplace(config_.emplace(config), signer);
  }

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (!is_active() || !random_.percent(kSharePercent)) return out.push_back(std::move(outbound));
    switch (random_.below(10)) {
      case 0: return;
      case 1: out.push_back(outbound); break;
      case 2: return send_to_some(outbound, nullptr, out);
      case 3: return send_to_some(outbound, mutated(outbound.message), out);
      default: outbound.message = mutated(outbound.message); break;
    }
    out.push_back(std::move(outbound));
  }

 private:
  // Another replica's statement keeps its signature.
  MessagePtr mutated(const MessagePtr& message) {
    return mutated_at_random(message, random_, signer_ && message->sender() == self_ ? &*signer_ : nullptr);
  }
  // Half of the recipients get the original message. The others get `conflicting`, or nothing if it is null.
  void send_to_some(const Outbound& outbound, const MessagePtr& conflicting, std::vector<Outbound>& out) {
    for (const ReplicaId to : recipients(outbound)) {
      const MessagePtr sent = random_.percent(50) ? outbound.message : conflicting;
      if (sent != nullptr) out.push_back({to, sent, outbound.after});
    }
  }

  Random random_;
  std::optional<pbft::Config> config_;  // both are absent under Raft
  std::optional<ByzantineSigner> signer_;
};

// Handles archived slots, which are sent without passing through the engine.
class RandomSender final : public MessageSender {
 public:
  RandomSender(MessageSender& honest, SequenceNumber from, std::uint64_t seed)
      : honest_(honest), from_(from), random_(seed) {}
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    const MessageKind kind = message->kind();
    const bool is_archived = kind == MessageKind::decided_slot || kind == MessageKind::committed_slot;
    const bool lies = is_archived && subject_of(*message).slots->first >= from_.value && random_.percent(kSharePercent);
    honest_.send(to, lies ? mutated_at_random(message, random_, nullptr) : message);
  }
  void reply(const Reply& reply) override { honest_.reply(reply); }
  void flush() override { honest_.flush(); }

 private:
  MessageSender& honest_;
  SequenceNumber from_;
  Random random_;
};

}  // namespace

std::unique_ptr<Engine> make_random(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                    const pbft::Config& config, Signer& signer) {
  return std::make_unique<RandomAdversary>(std::move(correct), strategy, config, signer);
}
std::unique_ptr<Engine> make_raft_random(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                         const raft::Config& config) {
  return std::make_unique<RandomAdversary>(std::move(correct), strategy, config.self, config.quorums);
}
std::unique_ptr<MessageSender> make_random_sender(MessageSender& honest, const Strategy& strategy) {
  return std::make_unique<RandomSender>(honest, strategy.from, seed_of(strategy));
}

}  // namespace breakwater::adversary
