// All faults that are injected into one replica's output: a strategy, and the rules of a scenario. The simulator and a
// real process use this same class.
#pragma once

#include "lab/lab_descriptor.hpp"

namespace breakwater::adversary {

class Script;

// A line that a script has printed, or the error that has ended it.
struct ScriptLine {
  std::uint64_t at_ms;
  ReplicaId replica;
  std::string text;
  bool is_error = false;
};

// What the network does with one message to one receiver.
struct Delivery {
  std::uint32_t copies = 1;  // 0: it is dropped
  std::uint64_t delay_ms = 0;
  std::size_t rule = 0;  // for traces: the rule (from 1) that drops it, or else the last that applies; 0: none
  // Why the message is a lie: "rule 2", "strategy forge", "early commit", "collusion" or "false reply". Empty if the
  // correct engine sent this message at this time.
  std::string lie = {};
  std::size_t lie_rule = 0;  // the rule (from 1) that has caused the lie; 0: none
};

// How often each rule has fired, counted per receiver. All replicas of a group share one array, also across processes.
using RuleCounts = std::shared_ptr<std::uint64_t[]>;
std::vector<std::uint64_t> read_counts(const RuleCounts& counts, std::size_t rules);

// What a replica knows about who leads.
struct Leadership {
  ViewNumber view;                    // the replica's own view
  std::optional<ReplicaId> elected;   // the leader of that view, if leaders are elected
  const Quorums* rotation = nullptr;  // otherwise, the members that lead in turn
};

// The parts of its own replica that a Byzantine engine needs to execute another branch of the log
// (lab/adversary/branches.hpp). The references must outlive the replica's engine.
struct BranchParts {
  const Store& store;
  const Roster& roster;
  ChainEntry chain_entry;
  Signer* signer;  // null if replies are unsigned
};

// The strategy and the rules may change between any two rounds. This object must outlive all wrappers. One thread.
class ReplicaFaults {
 public:
  explicit ReplicaFaults(ReplicaId self) : self_(self) {}

  // With std::nullopt, the replica follows the protocol again.
  void set_strategy(std::optional<Strategy> strategy);
  const std::optional<Strategy>& strategy() const { return strategy_; }
  // Replaces the rules. Rules that lie apply only if `byzantine` has this replica. Without shared `counts`, this
  // replica counts the rules' firings alone, from zero. `seed` decides on which messages a rule with `percent` fires.
  void set_rules(std::vector<Rule> rules, std::set<ReplicaId> byzantine, RuleCounts counts = nullptr,
                 std::uint64_t seed = 0);
  bool has_rules() const { return !rules_.empty(); }
  // No rule fires any more. The counts stay.
  void end_rules() { rules_.clear(); }
  std::vector<std::uint64_t> fired() const { return read_counts(counts_, counted_rules_); }
  // Whether the replica has ever had a strategy, or a rule has made it lie. Until then it counts as correct.
  bool has_lied() const { return has_lied_; }
  // How often a strategy or a rule has made this Byzantine replica change, drop, delay or add a message or a request.
  std::uint64_t lies() const { return lie_count_ + strategy_lie_count_; }
  std::uint64_t lies_of_strategies() const { return strategy_lie_count_; }
  std::uint64_t lies_since_last_strategy() const { return lies() - lies_before_strategy_; }
  // The error that has ended the present strategy's script. The replica then follows the protocol.
  const std::optional<std::string>& script_error() const { return script_error_; }
  // Returns false unless the frame is a note of another script, and this replica runs one.
  bool take_note(ReplicaId from, ByteView frame);

  // The owner sets these callbacks. The time counts from the start of the scenario.
  std::function<Leadership()> leadership = [] { return Leadership{}; };
  std::function<std::uint64_t()> time_ms = [] { return std::uint64_t{0}; };
  std::function<void(const ScriptLine&)> on_script_line = [](const ScriptLine&) {};
  std::function<void(ReplicaId to, ByteView frame)> send_note = [](ReplicaId, ByteView) {};

  // These wrap a correct engine or sender, which then follows the current strategy and rules. `honest`, and the factory
  // that made the engine, must outlive the result. Without `branch_parts`, a replica that equivocates answers clients
  // from its own log only.
  std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, const Configuration& configuration,
                                   const EngineFactory& factory, std::optional<BranchParts> branch_parts = {});
  std::unique_ptr<MessageSender> decorate(MessageSender& honest);

  // Applies the rules that drop, delay or duplicate. Call it once per receiver of a message, and carry out the result.
  Delivery delivery(ReplicaId to, const Message& message);
  Delivery delivery(const Reply& reply);
  Delivery delivery_of_request(ClientId from);  // for a request that has arrived from this client

  // A faulty client is played by its receivers, which spoil what has arrived from it. Returns whether a rule now fires
  // that mutates this field of the client's request.
  bool spoils(ClientId from, std::string_view field);
  bool is_faulty(ClientId client) const;  // whether any rule mutates the client's requests

  // These three are for RuleEngine; `rule` is an index into the rules. with_context() fills in the time, and also the
  // primary if a rule names it. A message without a view belongs to this replica's view.
  Subject with_context(Subject subject) const;
  // Decides by `percent` and `count` whether the rule fires on a message that it matches, and counts it if so.
  bool try_fire(std::size_t rule);
  bool has_ended(std::size_t rule) const;

 private:
  class HonestOutput;
  class SwitchingEngine;
  class SwitchingSender;
  std::shared_ptr<Script> start_script(const AdversaryParts& parts, const Engine& correct);
  Delivery delivery_of_lie(ReplicaId to, const Message& message) const;
  Subject subject_of_reply(const Reply& reply) const;
  std::optional<Reply> lie_about(const Reply& honest);
  // `names_self` says whether a rule names this replica's end of the link. If it does, its firing counts as a lie.
  Delivery apply_network_rules(Delivery delivery, bool (Rule::*names_self)() const,
                               const std::function<bool(const Rule&)>& matches);
  bool has_begun(const Rule& rule) const;
  bool has_lies() const;
  bool must_lead() const;

  const ReplicaId self_;
  const LabDescriptor* lab_ = nullptr;  // of the engine that was decorated last
  std::optional<Strategy> strategy_;
  StrategyEntry entry_;  // of the strategy; empty without one
  std::vector<Rule> rules_;
  std::set<ReplicaId> byzantine_;
  RuleCounts counts_;
  std::size_t counted_rules_ = 0;
  std::uint64_t seed_ = self_.value;
  Random random_{0};
  std::weak_ptr<Script> script_;  // the decorated engine owns it
  std::optional<std::string> script_error_;
  bool has_lied_ = false;
  std::uint64_t lie_count_ = 0, strategy_lie_count_ = 0;  // the first is that of the rules
  std::uint64_t lies_before_strategy_ = 0;
  std::weak_ptr<const Branches> branches_;                 // the decorated engine owns them
  std::set<MessagePtr> honest_;                            // what the correct engine sends in this round
  const Reply* honest_reply_ = nullptr;                    // the true reply, while it or a false one is being sent
  std::vector<MessagePtr> lies_;                           // what the latest round sent that was not in honest_
  std::map<MessagePtr, std::string> labels_;               // the causes of that round's lies; see LieLabel
  std::uint64_t strategy_changes_ = 0, rule_changes_ = 0;  // counters that tell the wrappers to rebuild
};

}  // namespace breakwater::adversary
