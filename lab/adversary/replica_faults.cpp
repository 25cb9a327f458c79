// Wraps one replica's engine and sender, so that it follows a Byzantine strategy or the rules of a scenario.
#include "lab/adversary/replica_faults.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include "lab/adversary/branches.hpp"
#include "lab/adversary/rule_engine.hpp"
#include "lab/adversary/script/script_engine.hpp"
#include "replica/reconfig/configuration.hpp"

namespace breakwater::adversary {

// Records what the correct engine sends, so that a trace can mark every other message as a lie.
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

// Rebuilds the Byzantine wrappers around the correct engine whenever the strategy or the rules change.
class ReplicaFaults::SwitchingEngine final : public ForwardingEngine {
 public:
  // The second argument says whether the strategy was set while this engine ran.
  using Wrap = std::function<std::unique_ptr<Engine>(std::unique_ptr<Engine>, bool)>;
  SwitchingEngine(std::unique_ptr<Engine> correct, ReplicaFaults& faults, std::shared_ptr<Branches> branches, Wrap wrap)
      : ForwardingEngine(std::make_unique<HonestOutput>(std::move(correct), faults)),
        innermost_(correct_.get()),
        faults_(faults),
        branches_(std::move(branches)),
        wrap_(std::move(wrap)),
        seen_(present()) {
    correct_ = wrap_(std::move(correct_), false);
  }

  bool step(Verified<MessagePtr> message) override { return current().step(std::move(message)); }
  void submit(Verified<RequestPtr> request, bool is_read) override { current().submit(std::move(request), is_read); }
  void tick(AgreedTime wall_clock) override { current().tick(wall_clock); }
  Ready finish_round() override {
    faults_.labels_.clear();
    Ready ready = current().finish_round();
    ready.send.insert_range(ready.send.begin(), std::exchange(unsent_, {}));
    faults_.lies_.clear();
    for (const Outbound& outbound : ready.send) {
      if (!faults_.honest_.contains(outbound.message)) faults_.lies_.push_back(outbound.message);
    }
    faults_.honest_.clear();
    faults_.has_lied_ |= !faults_.lies_.empty();

    if (branches_ != nullptr && correct_.get() != innermost_) {
      for (const Committed& slot : ready.execute) branches_->execute(slot);
    }
    return ready;
  }

 private:
  // Everything that decides which wrappers are needed. The two flags also change when a rule's window of time opens.
  struct Setup {
    std::uint64_t strategy_changes, rule_changes;
    bool has_lies, must_lead, has_script_failed;
    bool operator==(const Setup&) const = default;
  };
  Setup present() const {
    return {faults_.strategy_changes_, faults_.rule_changes_, faults_.has_lies(), faults_.must_lead(),
            faults_.script_error_.has_value()};
  }

  Engine& current() {
    const Setup setup = present();
    if (setup == seen_) return *correct_;
    while (correct_.get() != innermost_) {
      auto& wrapper = static_cast<ForwardingEngine&>(*correct_);
      std::unique_ptr<Engine> inner = wrapper.unwrap();
      unsent_.append_range(wrapper.take_unsent());
      correct_ = std::move(inner);
    }
    if (branches_ != nullptr) branches_->clear();
    correct_ = wrap_(std::move(correct_), setup.strategy_changes != seen_.strategy_changes);
    seen_ = setup;
    return *correct_;
  }

  const Engine* const innermost_;
  ReplicaFaults& faults_;
  const std::shared_ptr<Branches> branches_;  // may be null
  const Wrap wrap_;
  Setup seen_;
  std::vector<Outbound> unsent_;  // by wrappers that are gone
};

class ReplicaFaults::SwitchingSender final : public MessageSender {
 public:
  SwitchingSender(MessageSender& honest, ReplicaFaults& faults) : honest_(honest), faults_(faults) {}

  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    if (const auto script = faults_.script_.lock(); script && offer_to_script(*script, honest_, to, message)) return;
    witness_.last = nullptr;
    current().send(to, message);
    if (witness_.last != message.get()) ++faults_.strategy_lie_count_;
  }
  void reply(const Reply& reply) override {
    const std::optional<Reply> lie = faults_.lie_about(reply);
    faults_.honest_reply_ = &reply;
    witness_.last = nullptr;
    if (const auto script = faults_.script_.lock(); script && offer_to_script(*script, honest_, lie ? *lie : reply)) {
      if (lie) ++faults_.lie_count_;
    } else {
      current().reply(lie ? *lie : reply);
      if (witness_.last != &reply) ++(lie ? faults_.lie_count_ : faults_.strategy_lie_count_);
    }
    faults_.honest_reply_ = nullptr;
  }
  bool reaches(ClientId client, RequestNumber number, std::size_t bytes) const override {
    return honest_.reaches(client, number, bytes);
  }
  void flush() override { honest_.flush(); }

 private:
  // Notes what a Byzantine sender has passed on, so that anything but the honest message counts as a lie.
  struct Witness final : MessageSender {
    explicit Witness(MessageSender& sender) : next(sender) {}
    void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
      last = message.get();
      next.send(to, message);
    }
    void reply(const Reply& reply) override {
      last = &reply;
      next.reply(reply);
    }
    MessageSender& next;
    const void* last = nullptr;
  };

  MessageSender& current() {
    if (std::exchange(seen_, faults_.strategy_changes_) != faults_.strategy_changes_)
      faulty_ = faults_.entry_.sender != nullptr ? faults_.entry_.sender(witness_, *faults_.strategy_) : nullptr;
    return faulty_ != nullptr ? *faulty_ : witness_;
  }

  MessageSender& honest_;
  Witness witness_{honest_};
  ReplicaFaults& faults_;
  std::unique_ptr<MessageSender> faulty_;
  std::uint64_t seen_ = 0;
};

void ReplicaFaults::set_strategy(std::optional<Strategy> strategy) {
  strategy_ = std::move(strategy);
  entry_ = strategy_ ? *strategy_->lab->find_strategy(strategy_->name) : StrategyEntry{};
  script_.reset();
  script_error_.reset();
  has_lied_ |= strategy_.has_value();
  if (strategy_) lies_before_strategy_ = lies();
  ++strategy_changes_;
}

void ReplicaFaults::set_rules(std::vector<Rule> rules, std::set<ReplicaId> byzantine, RuleCounts counts,
                              std::uint64_t seed) {
  rules_ = std::move(rules);
  byzantine_ = std::move(byzantine);
  counted_rules_ = rules_.size();
  counts_ = counts != nullptr ? std::move(counts) : std::make_shared<std::uint64_t[]>(rules_.size());
  seed_ = seed * Quorums::kIdLimit + self_.value;
  random_ = Random(seed_);
  ++rule_changes_;
}

std::vector<std::uint64_t> read_counts(const RuleCounts& counts, std::size_t rules) {
  std::vector<std::uint64_t> values(rules);
  for (std::size_t i = 0; i < rules; ++i) values[i] = std::atomic_ref(counts.get()[i]);
  return values;
}

bool ReplicaFaults::has_ended(std::size_t rule) const {
  return rule >= rules_.size() || rules_[rule].count == std::atomic_ref(counts_.get()[rule]).load();
}

bool ReplicaFaults::try_fire(std::size_t rule) {
  if (has_ended(rule) || (rules_[rule].percent < 100 && !random_.percent(rules_[rule].percent))) return false;
  const std::atomic_ref fired(counts_.get()[rule]);
  for (std::uint64_t before = fired; before != rules_[rule].count;) {
    if (fired.compare_exchange_weak(before, before + 1)) return true;
  }
  return false;
}

Subject ReplicaFaults::with_context(Subject subject) const {
  subject.time_ms = time_ms();
  if (std::ranges::none_of(rules_, [](const Rule& rule) { return rule.from_roles.primary || rule.to_roles.primary; }))
    return subject;
  const Leadership known = leadership();
  const std::uint64_t view = subject.view.value_or(known.view.value);
  if (known.rotation != nullptr) subject.primary = known.rotation->in_turn(view);
  else if (view == known.view.value) subject.primary = known.elected;
  return subject;
}

// Whether the rule's window of time has opened. Until then the replica must not even prepare for the rule.
bool ReplicaFaults::has_begun(const Rule& rule) const { return !rule.time_ms || time_ms() >= rule.time_ms->first; }

// Whether this replica is Byzantine and a lying rule has begun. Even a rule for an accomplice needs this one's help.
bool ReplicaFaults::has_lies() const {
  return byzantine_.contains(self_) &&
         std::ranges::any_of(rules_, [this](const Rule& rule) { return rule.is_lie() && has_begun(rule); });
}

// Whether this Byzantine replica must win an election, because a rule is about messages that only a leader sends.
bool ReplicaFaults::must_lead() const {
  if (lab_ == nullptr || lab_->make_campaigner == nullptr || !byzantine_.contains(self_)) return false;
  const std::vector<MessageType>& types = lab_->messages.types;
  return std::ranges::any_of(rules_, [&](const Rule& rule) {
    if (!has_begun(rule) || rule.mutates(ClientMessage::request)) return false;
    if (rule.from.empty() ? !rule.is_lie() : !rule.from.contains(self_)) return false;
    if (rule.messages.empty()) return rule.action == Action::equivocate || types.front().has_field(rule.field);
    return std::ranges::any_of(types,
                               [&](const auto& t) { return t.needs_election && rule.messages.contains(t.kind); });
  });
}

std::shared_ptr<Script> ReplicaFaults::start_script(const AdversaryParts& parts, const Engine& correct) {
  const auto print = [this](const std::string& text) { on_script_line({time_ms(), self_, text}); };
  const auto fail = [this](const std::string& error) {
    script_error_ = error;
    on_script_line({time_ms(), self_, error, true});
  };
  const auto script = std::make_shared<Script>(
      Script::Parts{*strategy_, self_, parts.quorums, seed_, correct, parts.factory, parts.branches,
                    strategy_lie_count_, print, fail, [this](ReplicaId to, ByteView frame) { send_note(to, frame); }});
  script_ = script;
  return script;
}

bool ReplicaFaults::take_note(ReplicaId from, ByteView frame) {
  const auto script = is_note_frame(frame) ? script_.lock() : nullptr;
  if (script != nullptr) script->take_note(from, frame);
  return script != nullptr;
}

// A replica that turns Byzantine while it runs may depose the leader. One that restarts as Byzantine does not.
std::unique_ptr<Engine> ReplicaFaults::decorate(std::unique_ptr<Engine> correct, const Configuration& configuration,
                                                const EngineFactory& factory, std::optional<BranchParts> branch_parts) {
  lab_ = &lab_of(configuration.engine);
  const auto branches = branch_parts ? std::make_shared<Branches>(std::move(*branch_parts), factory) : nullptr;
  branches_ = branches;
  const auto wrap = [this, &factory, &inner = *correct, quorums = configuration.quorums(), earlier = rule_changes_,
                     forks = branches.get(),
                     script = std::shared_ptr<Script>()](std::unique_ptr<Engine> engine, bool is_new_strategy) mutable {
    AdversaryParts parts{std::move(engine), *lab_, factory, self_, quorums, {}, forks};
    parts.label = [this](const MessagePtr& message, std::string label) { labels_[message] = std::move(label); };
    const StrategyEntry* const found = strategy_ ? lab_->find_strategy(strategy_->name) : nullptr;
    StrategyEntry entry = found != nullptr ? *found : StrategyEntry{};
    if (is_new_strategy) script = nullptr;
    if (entry.name == kScriptStrategy && script == nullptr && !script_error_) script = start_script(parts, inner);
    const bool runs_script = script != nullptr && !script_error_;
    if (runs_script) {
      entry.overstays = script->declares("overstays");
      entry.campaigns = script->declares("campaigns") && lab_->make_campaigner != nullptr;
    }

    lab_->set_overstays(inner, entry.overstays);
    if (must_lead())
      parts.correct = lab_->make_campaigner(parts, rule_changes_ != earlier || inner.status().view == ViewNumber(0));
    if (entry.campaigns) parts.correct = lab_->make_campaigner(parts, is_new_strategy);
    if (entry.make != nullptr || runs_script) {
      AdversaryParts with_strategy{std::move(parts.correct), *lab_,      factory, self_, quorums, *strategy_, forks,
                                   &strategy_lie_count_,     parts.label};
      parts.correct = runs_script ? make_script_engine(with_strategy, *script) : entry.make(with_strategy);
    }
    if (!has_lies() || lab_->make_rule_engine == nullptr) return std::move(parts.correct);
    parts.lies = &lie_count_;  // only from here on, because a campaign merely prepares a lie
    return lab_->make_rule_engine(parts, {rules_, byzantine_, this});
  };
  return std::make_unique<SwitchingEngine>(std::move(correct), *this, branches, wrap);
}

std::unique_ptr<MessageSender> ReplicaFaults::decorate(MessageSender& honest) {
  return std::make_unique<SwitchingSender>(honest, *this);
}

// Names the cause of a lie, for the trace. If the lie changed the view or slot, any rule for that kind of message fits.
Delivery ReplicaFaults::delivery_of_lie(ReplicaId to, const Message& message) const {
  for (const auto& [labelled, label] : labels_) {
    if (labelled.get() == &message) return {.lie = label};
  }
  Subject subject = with_context(subject_of(message));
  for (const bool is_exact : {true, false}) {
    if (!is_exact) subject.primary = self_;
    for (std::size_t i = 0; i < rules_.size(); ++i) {
      Rule rule = rules_[i];
      if (!is_exact) rule.view = rule.slot = std::nullopt;
      const bool is_for_receiver = !is_exact || rule.is_to(to, subject);
      if (rule.is_lie() && is_for_receiver && rule.matches(self_, message.kind(), subject))
        return {.lie = "rule " + std::to_string(i + 1), .lie_rule = i + 1};
    }
  }
  return {.lie = strategy_ ? "strategy " + strategy_->name : ""};
}

Delivery ReplicaFaults::delivery(ReplicaId to, const Message& message) {
  Delivery delivery;
  if (std::ranges::count(lies_, &message, &MessagePtr::get) > 0) delivery = delivery_of_lie(to, message);
  if (rules_.empty() && !entry_.delays) return delivery;
  const Subject subject = with_context(subject_of(message));
  if (entry_.delays == message.kind() && message.sender() == self_ &&
      subject.slots.value_or(Range{}).last >= strategy_->from.value) {
    delivery.delay_ms = delay_ms_of(*strategy_);
    ++strategy_lie_count_;
    if (delivery.lie.empty()) delivery.lie = "strategy " + strategy_->name;
  }
  return apply_network_rules(std::move(delivery), &Rule::has_from, [&](const Rule& rule) {
    return rule.is_to(to, subject) && rule.matches(self_, message.kind(), subject);
  });
}

Subject ReplicaFaults::subject_of_reply(const Reply& reply) const {
  Subject subject = with_context({reply.view.value, {}});
  if (reply.sequence.value > 0) subject.slots = {reply.sequence.value, reply.sequence.value};
  return subject;
}

// Returns the reply that a rule has falsified, or the one from another branch of the log, or nothing.
std::optional<Reply> ReplicaFaults::lie_about(const Reply& honest) {
  const std::shared_ptr<const Branches> branches = branches_.lock();
  if (branches == nullptr) return std::nullopt;

  for (std::size_t i = 0; i < rules_.size() && byzantine_.contains(self_); ++i) {
    const Rule& rule = rules_[i];
    if (!rule.mutates(ClientMessage::reply)) continue;
    if (!rule.matches(self_, honest.client, ClientMessage::reply, subject_of_reply(honest))) continue;
    std::optional<Reply> lie = branches->false_reply(honest, rule.value);
    if (lie && try_fire(i)) return lie;
  }
  return branches->better_reply(honest);
}

Delivery ReplicaFaults::delivery(const Reply& reply) {
  Delivery delivery;
  if (honest_reply_ != nullptr && honest_reply_ != &reply && honest_reply_->results != reply.results)
    delivery.lie = "false reply";
  if (rules_.empty()) return delivery;

  const Subject subject = subject_of_reply(reply);
  return apply_network_rules(std::move(delivery), &Rule::has_from, [&](const Rule& rule) {
    return rule.matches(self_, reply.client, ClientMessage::reply, subject);
  });
}

Delivery ReplicaFaults::delivery_of_request(ClientId from) {
  if (rules_.empty()) return {};
  const Subject subject = with_context({leadership().view.value, {}});
  return apply_network_rules(
      {}, &Rule::has_to, [&](const Rule& rule) { return rule.matches(self_, from, ClientMessage::request, subject); });
}

bool ReplicaFaults::spoils(ClientId from, std::string_view field) {
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    const Rule& rule = rules_[i];
    if (!rule.mutates(ClientMessage::request) || rule.field != field) continue;
    const Subject subject = with_context({leadership().view.value, {}});
    if (rule.matches(self_, from, ClientMessage::request, subject) && try_fire(i)) return true;
  }
  return false;
}

bool ReplicaFaults::is_faulty(ClientId client) const {
  return std::ranges::any_of(
      rules_, [&](const Rule& rule) { return rule.mutates(ClientMessage::request) && rule.from_roles.has(client); });
}

// All rules that match apply: delays add up, each duplicate adds a copy, and a drop leaves none.
Delivery ReplicaFaults::apply_network_rules(Delivery delivery, bool (Rule::*names_self)() const,
                                            const std::function<bool(const Rule&)>& matches) {
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    const Rule& rule = rules_[i];
    if (!rule.is_of_network() || !matches(rule) || !try_fire(i)) continue;
    if (byzantine_.contains(self_) && (rule.*names_self)()) ++lie_count_;
    if (delivery.copies > 0) delivery.rule = i + 1;
    if (rule.action == Action::delay) delivery.delay_ms += rule.ms;
    else if (rule.action == Action::drop) delivery.copies = 0;
    else if (delivery.copies > 0) ++delivery.copies;
  }
  return delivery;
}

}  // namespace breakwater::adversary
