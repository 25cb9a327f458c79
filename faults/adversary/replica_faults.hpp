// All faults that are injected into one replica's output: a strategy, and the rules of a scenario. The simulator and a
// real process use this same class.
#pragma once

#include "faults/adversary/rule.hpp"

namespace breakwater::adversary {

// What the network does with one message to one receiver.
struct Delivery {
  std::uint32_t copies = 1;  // 0: it is dropped
  std::uint64_t delay_ms = 0;
  // For traces.
  std::size_t rule = 0;  // the rule that drops it, or else the last one that applies, counted from 1; 0: none
  // "rule 2", "strategy forge", "early commit" or "collusion", if the correct engine did not send it, or not so late.
  std::string lie = {};
};

// Strategy and rules may change between any two rounds. It must outlive what decorate() returns. One thread.
class ReplicaFaults {
 public:
  explicit ReplicaFaults(ReplicaId self) : self_(self) {}

  // No value makes the replica follow the protocol again.
  void set_strategy(std::optional<Strategy> strategy);
  const std::optional<Strategy>& strategy() const { return strategy_; }
  // Replaces the rules, and sets their counts to zero. Lies apply only if `byzantine` has this replica.
  void set_rules(std::vector<Rule> rules, std::set<ReplicaId> byzantine);
  // No rule fires any more. The counts stay.
  void end_rules();
  // For each rule, how many messages of this replica it has changed, counted per receiver.
  const std::vector<std::uint64_t>& fired() const { return fired_; }

  // These wrap a correct engine or sender, which then lies as strategy and rules say at that moment. `signer` and
  // `honest` must outlive the result.
  std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, const pbft::Config& config, Signer& signer);
  std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, const raft::Config& config);
  std::unique_ptr<MessageSender> decorate(MessageSender& honest);

  // Applies the network's rules. The caller asks once for each receiver of each message, and carries out the answer.
  Delivery delivery(ReplicaId to, const Message& message);

 private:
  class HonestOutput;
  class SwitchingEngine;
  class SwitchingSender;
  std::string cause_of_lie(ReplicaId to, const Message& message) const;
  bool has_lies() const;
  bool must_lead() const;

  const ReplicaId self_;
  std::optional<Strategy> strategy_;
  std::optional<Rule> delay_rule_;  // of the strategy
  std::vector<Rule> rules_;
  std::set<ReplicaId> byzantine_;
  std::vector<std::uint64_t> fired_;
  std::set<MessagePtr> honest_;                            // what the correct engine sends in this round
  std::vector<MessagePtr> lies_;                           // the other messages of the latest round
  std::map<MessagePtr, std::string> labels_;               // of that round; see Lies::label
  std::uint64_t strategy_changes_ = 0, rule_changes_ = 0;  // the wrappers compare them with what they have seen
};

}  // namespace breakwater::adversary
