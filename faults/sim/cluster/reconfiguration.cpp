// What a simulated world does around each Reconfigurator: the engine parts, the transport's rules, and the fault
// budget.
#include <fmt/format.h>

#include <algorithm>

#include "core/assert.hpp"
#include "core/engine/transfer_messages.hpp"
#include "faults/sim/cluster/cluster.hpp"

namespace breakwater::sim {

namespace {

constexpr std::uint64_t kChainPollMs = 100;  // between two questions about the chain

bool is_open_to_anonymous(const Message& m) {
  return chain_body<ChainRequest>(m) != nullptr || chain_body<ChainResponse>(m) != nullptr;
}
bool is_learners_question(const Message& m) {
  return chain_body<CatchUpRequest>(m) != nullptr || dynamic_cast<const StateRequest*>(&m) != nullptr;
}
bool is_answer_to_learner(const Message& m) {
  const bool is_pushed = m.kind() == MessageKind::pre_prepare || m.kind() == MessageKind::commit;
  return is_pushed || chain_body<CatchUpResponse>(m) != nullptr || dynamic_cast<const StateAnswer*>(&m) != nullptr;
}

bool names_channel(const Configuration& configuration, ReplicaId id, const TransportPublicKey& key) {
  const Member* const member = configuration.member(id);
  return member != nullptr && member->transport_key == key;
}

}  // namespace

class Cluster::NodeHost final : public ReplicaHost {
 public:
  NodeHost(Cluster& world, Node& node) : world_(world), node_(node) {}
  std::expected<EngineParts, std::string> make_parts(const Assignment& assignment) override {
    return world_.make_parts(node_, assignment);
  }
  std::uint32_t latest_rules() const override { return node_.latest_rules; }

 private:
  Cluster& world_;
  Node& node_;
};

std::unique_ptr<ReplicaHost> Cluster::make_host(Node& node) { return std::make_unique<NodeHost>(*this, node); }

Chain Cluster::make_genesis_chain() {
  Configuration first = first_configuration(options_);
  for (auto& [id, member] : first.replicas)
    member = member_at(id, keys_of_host(cluster_id_, id.value, 0).public_keys());
  return {cluster_id_, std::move(first)};
}

const Protocol& Cluster::protocol_of(const ChainEntry& chain_entry) {
  std::unique_ptr<Protocol>& protocol = protocols_[chain_entry.name];
  if (protocol == nullptr) {
    protocol = make_protocol(options_, cluster_id_, chain_entry, crypto_);
    crypto_.admit(chain_entry.name);
  }
  return *protocol;
}

EngineParts Cluster::make_parts(Node& node, const Assignment& assignment) {
  const ChainEntry& latest = assignment.chain.latest();
  for (const ChainEntry& chain_entry : assignment.chain.entries()) protocol_of(chain_entry);
  if (!is_byzantine(node.id.value)) {
    (void)history_.follow(assignment.chain.reconfigurations());  // the oracles report a fork
    if (observer_ != nullptr) observer_->entered_configuration(node.id, assignment, node.keys->signing_keys());
  }
  if (node.replica != nullptr) {
    note(fmt::format("  {} moves: configuration {} of {}", node.place, assignment.chain_entry.configuration.number,
                     latest.configuration.number));
    if (node.channel.latest != latest.name) announce_reconfiguration(node, assignment.chain, node.channel.latest);
  }
  const TransportPublicKey key = transport_public_key(assignment.keys.transport);
  node.channel = {latest.name, key, names_channel(latest.configuration, node.id, key),
                  assignment.member_role == MemberRole::leaves};

  const Protocol& protocol = protocol_of(assignment.chain_entry);
  node.protocol = &protocol;
  node.roster = assignment.chain_entry.roster(node.roster);
  node.factory = protocol.factory(node.id, *node.signer);
  node.checker = std::make_unique<MemberChecker>(crypto_, node.roster);
  node.authenticator = protocol_of(latest).authenticator(node.id, *node.checker);
  EngineParts engine_parts{node.roster, *node.factory, nullptr, nullptr};
  if (protocol.signs_replies()) {
    engine_parts.signer = node.signer.get();
    engine_parts.proves = [&protocol](ByteView record) { return protocol.read_decided(record).has_value(); };
  }
  if (is_byzantine(node.id.value)) {
    engine_parts.decorate = [&node](std::unique_ptr<Engine> correct) {
      return node.protocol->decorate(std::move(correct), *node.faults, node.id, *node.signer);
    };
  }
  return engine_parts;
}

// Sends the last message on the connections of an ended configuration. It may be lost like any other.
void Cluster::announce_reconfiguration(const Node& node, const Chain& chain, const Digest& ended) {
  if (node.dying) return;
  const ChainResponse announcement = answer_from(chain, ended);
  for (const Node& other : nodes_) {
    if (&other == &node || other.channel.latest != ended) continue;
    transmit(node.place, other.place, std::make_shared<ChainMessage>(node.id, falsify(node, announcement)));
  }
  for (const auto& [id, client] : clients_) {
    if (!connects(id, node) || random_.percent(network_.options().drop_percent)) continue;
    // This draws random numbers, as the delay does. Compilers evaluate the arguments of one call in different orders.
    const ChainResponse answer = falsify(node, announcement);
    at(now_ms_ + random_.between(options_.min_delay_ms, options_.max_delay_ms),
       [this, to = id, answer] { deliver_chain_to_client(to, answer); });
  }
}

// Members talk to members. Members and those who leave also serve learners. All need the same latest configuration.
bool Cluster::connects(const Sent& sent) const {
  const Node& receiver = nodes_[sent.to];
  const Channel &from = sent.channel, &to = receiver.channel;
  const Message& message = *sent.message;
  if (from.latest == to.latest && from.is_member && to.is_member) return true;
  if (is_open_to_anonymous(message)) return true;
  if (from.latest != to.latest) return false;
  if (is_answer_to_learner(message)) return (from.is_member || from.leaves) && !to.leaves;
  if (!is_learners_question(message) || !(to.is_member || to.leaves)) return false;
  const PlannedChange* const plan = receiver.replica->group().plan();
  return from.is_member || (plan != nullptr && names_channel(plan->next, nodes_[sent.from].id, from.key));
}

// Returns false if the message is for the replica.
bool Cluster::deliver_to_reconfigurator(const Sent& sent) {
  if (sent.message->kind() == MessageKind::status) return false;  // most messages; the cast is slow when it fails
  const auto* const message = dynamic_cast<const ChainMessage*>(sent.message.get());
  if (message == nullptr) return false;
  const Node& node = nodes_[sent.to];
  const ReplicaId from = nodes_[sent.from].id;
  if (const auto* vote = std::get_if<EndVote>(&message->body)) {
    node.reconfigurator->take(from, *vote);
  } else if (const auto* question = std::get_if<ChainRequest>(&message->body)) {
    transmit(sent.to, sent.from,
             std::make_shared<ChainMessage>(node.id, falsify(node, node.reconfigurator->answer(*question))));
  } else if (const auto* answer = std::get_if<ChainResponse>(&message->body)) {
    const bool is_from_member = sent.channel.is_member && sent.channel.latest == node.channel.latest;
    node.reconfigurator->take(*answer, is_from_member ? std::optional(from) : std::nullopt);
  } else {
    return false;
  }
  return true;
}

bool Cluster::reaches_quorum(const Node& node) const {
  const auto is_reached = [&](const Node& other) {
    return other.replica != nullptr && other.channel.is_member && other.channel.latest == node.channel.latest;
  };
  return std::ranges::count_if(nodes_, is_reached) >= protocols_.at(node.channel.latest)->quorums().quorum;
}

// Reaching a quorum is not enough at a reconfiguration. A liar may give its end vote to one member only, whose
// announcement is lost.
void Cluster::poll_for_chain(Node& node) {
  if (now_ms_ % kChainPollMs != 0) return;
  if (!node.channel.leaves && !node.replica->group().end() && reaches_quorum(node)) return;
  const auto question = std::make_shared<ChainMessage>(node.id, ChainRequest{node.channel.latest});
  const std::uint32_t host = node.questions++ % options_.hosts();
  if (host != node.place) transmit(node.place, host, question);
}

// The process ends by itself, and nobody starts it again.
void Cluster::stop(Node& node, const std::string& why) {
  note(fmt::format("  {} stops: {}", node.place, why));
  const Member* const member = history_.latest().configuration.member(node.id);
  if (member != nullptr && !is_faulty(*member))
    recorded_violation_ = fmt::format("member {} stops: {}", node.place, why);
  ++counts_["switched-off"];
  crash(node.place);
  node.is_off = true;
}

// --- operators

const Operator& Cluster::change(Change change) {
  BW_ASSERT(options_.may_change);
  return *operators_.emplace_back(std::make_unique<Operator>(*this, std::move(change)));
}

const Operator& Cluster::propose(std::uint32_t client, Proposal proposal) {
  BW_ASSERT(options_.may_change);
  return *operators_.emplace_back(std::make_unique<Operator>(*this, client, std::move(proposal)));
}

bool Cluster::are_operators_done() const { return std::ranges::all_of(operators_, &Operator::is_done); }

std::optional<GroupReport> Cluster::ask(std::uint32_t client, std::uint32_t host, const GroupQuery& question) {
  Node& node = nodes_[host];
  if (node.replica == nullptr || now_ms_ < node.paused_until_ms ||
      node.channel.latest != chain_of(client).latest().name)
    return std::nullopt;
  GroupReport report = node.reconfigurator->answer(question);
  if (!node.dying) return report;
  crash(host);
  return std::nullopt;
}

void Cluster::add_newcomer(std::uint32_t client, std::uint32_t host) {
  BW_ASSERT(is_free(host));
  note(fmt::format("newcomer {}", host));
  Node& node = nodes_[host];
  node.disk->wipe();
  node.disk->set_full(false);
  node.keys->replace_host();
  node.known = chain_of(client);
  node.lost = node.is_off = false;
  ++counts_["newcomer"];
  revive(node);
}

// --- the fault budget

bool Cluster::is_faulty(const Member& member) const {
  const Node& node = nodes_[member.id.value];
  return is_byzantine(member.id.value) || node.lost || !node.keys->made().contains(member.key);
}

bool Cluster::has_begun() const {
  return std::ranges::all_of(history_.latest().configuration.replicas, [&](const auto& entry) {
    const Node& node = nodes_[entry.first.value];
    return is_faulty(entry.second) ||
           (node.replica != nullptr && node.reconfigurator->member_role() == MemberRole::votes &&
            node.channel.latest == history_.latest().name);
  });
}

bool Cluster::is_within_budget(const Configuration& configuration, std::set<ReplicaId> faulty) const {
  const auto counts = [&](const auto& entry) { return faulty.contains(entry.first) || is_faulty(entry.second); };
  return std::ranges::count_if(configuration.replicas, counts) <= configuration.quorums().f;
}

bool Cluster::reserve_budget(const PlannedChange& plan) {
  if (!is_within_budget(plan.next, plan.absent)) return false;
  plans_.push_back(plan);
  return true;
}

// The budget of a configuration lasts from its plan until the next one has begun.
bool Cluster::may_lose(const Node& node) const {
  if (!options_.may_change) return true;  // the plan keeps to the budget
  if (node.is_off || node.lost) return false;
  const std::deque<ChainEntry>& entries = history_.entries();
  if (entries.size() > 1 && !has_begun() && !is_within_budget(entries[entries.size() - 2].configuration, {node.id}))
    return false;
  return is_within_budget(entries.back().configuration, {node.id}) &&
         std::ranges::all_of(plans_, [&](PlannedChange plan) {
           plan.absent.insert(node.id);
           return plan.ends != entries.back().name || is_within_budget(plan.next, plan.absent);
         });
}

}  // namespace breakwater::sim
