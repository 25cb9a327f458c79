#include "faults/adversary/replica_faults.hpp"

#include <algorithm>
#include <utility>

#include "faults/adversary/rule_engine.hpp"
#include "pbft/engine.hpp"

namespace breakwater::adversary {

// Notes what the correct engine sends, so that a trace can mark all else as a lie.
class ReplicaFaults::HonestOutput final : public ForwardingEngine {
 public:
  HonestOutput(std::unique_ptr<Engine> correct, ReplicaFaults& faults)
      : ForwardingEngine(std::move(correct)), faults_(faults) {}

  Ready finish_round() override {
    Ready ready = correct_->finish_round();
    for (const Outbound& outbound : ready.send) faults_.honest_.insert(outbound.message);
    return ready;
  }

 private:
  ReplicaFaults& faults_;
};

// Wraps the correct engine anew whenever strategy or rules have changed. Without either, it only forwards.
class ReplicaFaults::SwitchingEngine final : public ForwardingEngine {
 public:
  // The second argument says whether the strategy was set while this engine ran.
  using Wrap = std::function<std::unique_ptr<Engine>(std::unique_ptr<Engine>, bool)>;
  SwitchingEngine(std::unique_ptr<Engine> correct, ReplicaFaults& faults, Wrap wrap)
      : ForwardingEngine(std::make_unique<HonestOutput>(std::move(correct), faults)),
        innermost_(correct_.get()),
        faults_(faults),
        wrap_(std::move(wrap)),
        seen_(faults.strategy_changes_, faults.rule_changes_) {
    correct_ = wrap_(std::move(correct_), false);
  }

  bool step(Verified<MessagePtr> message) override { return current().step(std::move(message)); }
  void submit(Verified<RequestPtr> request, bool is_read) override { current().submit(std::move(request), is_read); }
  void tick(AgreedTime wall_clock) override { current().tick(wall_clock); }
  Ready finish_round() override {
    faults_.labels_.clear();
    Ready ready = current().finish_round();
    faults_.lies_.clear();
    for (const Outbound& outbound : ready.send) {
      if (!faults_.honest_.contains(outbound.message)) faults_.lies_.push_back(outbound.message);
    }
    faults_.honest_.clear();
    return ready;
  }

 private:
  Engine& current() {
    const std::pair changes(faults_.strategy_changes_, faults_.rule_changes_);
    if (changes == seen_) return *correct_;
    while (correct_.get() != innermost_) correct_ = static_cast<ForwardingEngine&>(*correct_).unwrap();
    correct_ = wrap_(std::move(correct_), changes.first != seen_.first);
    seen_ = changes;
    return *correct_;
  }

  const Engine* const innermost_;
  ReplicaFaults& faults_;
  const Wrap wrap_;
  std::pair<std::uint64_t, std::uint64_t> seen_;
};

class ReplicaFaults::SwitchingSender final : public MessageSender {
 public:
  SwitchingSender(MessageSender& honest, const ReplicaFaults& faults) : honest_(honest), faults_(faults) {}

  void send(std::optional<ReplicaId> to, const MessagePtr& message) override { current().send(to, message); }
  void reply(const Reply& reply) override { current().reply(reply); }
  bool reaches(ClientId client, RequestNumber number, std::size_t bytes) const override {
    return honest_.reaches(client, number, bytes);
  }
  void flush() override { honest_.flush(); }

 private:
  MessageSender& current() {
    if (std::exchange(seen_, faults_.strategy_changes_) != faults_.strategy_changes_) {
      lying_ = faults_.strategy_ ? decorate_sender(honest_, *faults_.strategy_) : nullptr;
    }
    return lying_ != nullptr ? *lying_ : honest_;
  }

  MessageSender& honest_;
  const ReplicaFaults& faults_;
  std::unique_ptr<MessageSender> lying_;
  std::uint64_t seen_ = 0;
};

void ReplicaFaults::set_strategy(std::optional<Strategy> strategy) {
  strategy_ = std::move(strategy);
  delay_rule_ = strategy_ ? delay_rule_of(*strategy_) : std::nullopt;
  ++strategy_changes_;
}

void ReplicaFaults::set_rules(std::vector<Rule> rules, std::set<ReplicaId> byzantine) {
  rules_ = std::move(rules);
  byzantine_ = std::move(byzantine);
  fired_.assign(rules_.size(), 0);
  ++rule_changes_;
}

void ReplicaFaults::end_rules() {
  if (has_lies() || must_lead()) ++rule_changes_;
  rules_.clear();
}

// A Byzantine replica without a rule of its own still keeps quiet about its accomplices.
bool ReplicaFaults::has_lies() const {
  return byzantine_.contains(self_) && std::ranges::any_of(rules_, &Rule::is_lie);
}

// Whether a rule is about what this Byzantine replica sends as a Raft leader.
bool ReplicaFaults::must_lead() const {
  const MessageType& append = message_types(ProtocolKind::raft).front();
  return byzantine_.contains(self_) && std::ranges::any_of(rules_, [&](const Rule& rule) {
           if (rule.from.empty() ? !rule.is_lie() : !rule.from.contains(self_)) return false;
           if (rule.messages.empty()) return rule.action == Action::equivocate || append.has_field(rule.field);
           return rule.messages.contains(append.kind) || rule.messages.contains(MessageKind::install_snapshot);
         });
}

std::unique_ptr<Engine> ReplicaFaults::decorate(std::unique_ptr<Engine> correct, const pbft::Config& config,
                                                Signer& signer) {
  auto* const inner = dynamic_cast<pbft::PbftEngine*>(correct.get());
  const auto wrap = [this, config, &signer, inner](std::unique_ptr<Engine> engine, bool) {
    if (inner != nullptr) inner->set_overstays(strategy_ && strategy_->overstays);
    if (strategy_) engine = adversary::decorate(std::move(engine), *strategy_, config, signer);
    if (!has_lies()) return engine;
    Lies lies{rules_, byzantine_, &fired_};
    lies.label = [this](const MessagePtr& message, std::string label) { labels_[message] = std::move(label); };
    return make_rule_engine(std::move(engine), std::move(lies), config, signer);
  };
  return std::make_unique<SwitchingEngine>(std::move(correct), *this, wrap);
}

// A liar that comes too late for an election must depose the leader. After a restart it leaves the leader alone.
std::unique_ptr<Engine> ReplicaFaults::decorate(std::unique_ptr<Engine> correct, const raft::Config& config) {
  const auto wrap = [this, config, earlier = rule_changes_](std::unique_ptr<Engine> engine, bool is_new_strategy) {
    if (must_lead()) {
      const bool deposes = rule_changes_ != earlier || engine->status().view == ViewNumber(0);
      engine = make_campaigner(std::move(engine), config, deposes);
    }
    if (strategy_) {
      Strategy strategy = *strategy_;
      strategy.deposes = is_new_strategy;
      engine = adversary::decorate(std::move(engine), strategy, config);
    }
    if (has_lies()) engine = make_rule_engine(std::move(engine), {rules_, byzantine_, &fired_}, config);
    return engine;
  };
  return std::make_unique<SwitchingEngine>(std::move(correct), *this, wrap);
}

std::unique_ptr<MessageSender> ReplicaFaults::decorate(MessageSender& honest) {
  return std::make_unique<SwitchingSender>(honest, *this);
}

// A lie may have another view or slot. Then the first rule for its kind is named.
std::string ReplicaFaults::cause_of_lie(ReplicaId to, const Message& message) const {
  for (const auto& [labelled, label] : labels_) {
    if (labelled.get() == &message) return label;
  }
  for (const bool is_exact : {true, false}) {
    for (std::size_t i = 0; i < rules_.size(); ++i) {
      Rule rule = rules_[i];
      if (!is_exact) rule.view = rule.slot = std::nullopt;
      const bool is_for_receiver = !is_exact || rule.to.empty() || rule.to.contains(to);
      if (rule.is_lie() && is_for_receiver && rule.matches(self_, message.kind(), subject_of(message)))
        return "rule " + std::to_string(i + 1);
    }
  }
  return strategy_ ? "strategy " + strategy_->name : "";
}

// All rules that match apply: delays add up, each duplicate adds a copy, and a drop leaves none.
Delivery ReplicaFaults::delivery(ReplicaId to, const Message& message) {
  Delivery delivery;
  if (std::ranges::count(lies_, &message, &MessagePtr::get) > 0) delivery.lie = cause_of_lie(to, message);
  if (rules_.empty() && !delay_rule_) return delivery;
  const Subject subject = subject_of(message);
  if (delay_rule_ && message.sender() == self_ && delay_rule_->matches(self_, message.kind(), subject)) {
    delivery.delay_ms = delay_rule_->ms;
    if (delivery.lie.empty()) delivery.lie = "strategy " + strategy_->name;
  }
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    const Rule& rule = rules_[i];
    const bool is_for_receiver = rule.to.empty() || rule.to.contains(to);
    if (rule.is_lie() || !is_for_receiver || !rule.matches(self_, message.kind(), subject)) continue;
    ++fired_[i];
    if (delivery.copies > 0) delivery.rule = i + 1;
    if (rule.action == Action::delay) delivery.delay_ms += rule.ms;
    else if (rule.action == Action::drop) delivery.copies = 0;
    else if (delivery.copies > 0) ++delivery.copies;
  }
  return delivery;
}

}  // namespace breakwater::adversary
