#include "lab/sim/cluster/network.hpp"

#include <algorithm>

#include "core/engine/transfer_messages.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater::sim {

namespace {

constexpr std::size_t kOldMessages = 256;
constexpr std::size_t kFixedBytes = 250;   // frame, statement, signature
constexpr std::size_t kElementBytes = 28;  // of a table in a list

std::size_t variable_bytes(const StateAnswer& answer) {
  std::size_t bytes = 0;
  for (const StateAnswer::Given& given : answer.given) {
    bytes += kElementBytes + given.digests.size() * 32;
    for (const StateAnswer::Leaf& leaf : given.leaves) bytes += kElementBytes + leaf.key.size() + leaf.value.size();
  }
  return bytes;
}

}  // namespace

std::size_t message_bytes(const Message& message) {
  if (const RequestPtr request = message.relayed_client_request()) return kFixedBytes + request->body.size();
  if (const auto* m = dynamic_cast<const StateAnswer*>(&message)) return kFixedBytes + variable_bytes(*m);
  if (const auto* m = dynamic_cast<const ChainMessage*>(&message)) return kFixedBytes + encode(m->body).size();
  std::size_t bytes = kFixedBytes;
  for (const LabDescriptor* lab : labs()) bytes += lab->messages.variable_bytes(message);
  return bytes;
}

void Network::attach(HostEndpoint& endpoint) {
  endpoints_.push_back(&endpoint);
  links_.add_host(endpoint.id.value);
}

void Network::transmit(std::uint32_t from, std::uint32_t to, const MessagePtr& message) {
  if (context_.hooks.on_send) context_.hooks.on_send(context_.now_ms(), from, to, *message);
  const Packet packet{from, to, message, endpoints_[from]->channel};
  record(packet);
  if (filter_ && !filter_(endpoints_[from]->id, endpoints_[to]->id, *message)) return;
  const adversary::Delivery delivery = endpoints_[from]->faults.delivery(endpoints_[to]->id, *message);
  if (context_.hooks.on_transmit) context_.hooks.on_transmit(from, to, *message, delivery);
  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    const std::size_t bytes = links_.is_thin(to) ? message_bytes(*message) : 0;
    const std::vector<std::uint64_t> arrivals = links_.arrivals({from, to}, bytes);
    if (arrivals.empty()) report_loss(packet, links_.is_cut({from, to}) ? "the link is cut" : "the link is lossy");
    for (std::uint64_t when : arrivals) {
      if (context_.options.quorum_delay_ms > 0 && completes_quorum(to, *message)) {
        when += context_.options.quorum_delay_ms;
        ++context_.counts["quorum-delayed"];
      }
      schedule(packet, when + delivery.delay_ms);
    }
  }
}

void Network::record(const Packet& packet) {
  const auto add = [this](std::uint64_t part) { trace_hash_ = (trace_hash_ ^ part) * 0x100000001b3ull; };
  for (const std::uint64_t part : {context_.now_ms(), std::uint64_t{packet.from}, std::uint64_t{packet.to}}) add(part);
  add(static_cast<std::uint8_t>(packet.message->kind()));
  endpoints_[packet.from]->engine->lab.messages.add_to_hash(*packet.message, add);
  if (sent_++ % 8 == 0) {
    // Keep a sample of messages for replay attacks. Half of them are never replaced, so that they grow old.
    if (old_.size() < kOldMessages) old_.push_back(packet);
    else old_[kOldMessages / 2 + sent_ / 8 % (kOldMessages / 2)] = packet;
  }
}

// Tells the hooks that a message is lost, unless it can reach the receiver's twin (a second process with the same id).
void Network::report_loss(const Packet& packet, const char* why) {
  const auto is_reached_twin = [&](const HostEndpoint* other) {
    return other->index != packet.to && other->id == endpoints_[packet.to]->id && other->is_up &&
           !links_.is_cut({packet.from, other->index});
  };
  if (context_.hooks.on_loss && std::ranges::none_of(endpoints_, is_reached_twin))
    context_.hooks.on_loss(packet.from, packet.to, *packet.message, why);
}

// Whether this vote completes a quorum at the receiver, counting the votes in transit and the receiver's own vote.
bool Network::completes_quorum(std::uint32_t to, const Message& message) {
  const GroupEngine& engine = *endpoints_[to]->engine;
  const std::optional<VoteKey> vote = engine.lab.messages.vote(message);
  if (!vote) return false;
  auto& senders = votes_[{to, *vote}];
  const bool is_new = senders.insert(message.sender()).second;
  return is_new && senders.size() + 1 == engine.quorums.quorum;
}

void Network::schedule(const Packet& packet, std::uint64_t when_ms) {
  const bool is_queued = links_.is_thin(packet.to);
  if (is_queued) backlog_.emplace(scheduled_, packet);
  context_.scheduler.at(when_ms, [this, packet, is_queued, order = scheduled_++] {
    if (is_queued && backlog_.erase(order) == 0) return;
    if (!endpoints_[packet.to]->is_up) report_loss(packet, "the receiver is down");
    else endpoints_[packet.to]->receive(packet);
  });
}

void Network::inject(ReplicaId from, ReplicaId to, MessagePtr message, std::uint64_t delay_ms) {
  schedule({from.value, to.value, std::move(message), endpoints_[from.value]->channel}, context_.now_ms() + delay_ms);
}

void Network::partition(std::vector<std::vector<std::uint32_t>> sides) {
  filter([sides = std::move(sides)](ReplicaId from, ReplicaId to, const Message&) {
    return std::ranges::any_of(sides, [&](const auto& side) {
      return std::ranges::count(side, from.value) > 0 && std::ranges::count(side, to.value) > 0;
    });
  });
}

void Network::isolate(std::uint32_t replica) {
  filter(
      [replica](ReplicaId from, ReplicaId to, const Message&) { return from.value != replica && to.value != replica; });
}

// Delivers the backlog of throttled links at once. It would otherwise trickle in for minutes, after newer messages.
void Network::heal_links() {
  links_.heal();
  for (const auto& [order, packet] : std::exchange(backlog_, {})) schedule(packet, context_.now_ms());
}

void Network::end_faults() {
  heal();
  heal_links();
  links_.set_loss(0, 0);
  links_.end_long_delays();
  context_.options.quorum_delay_ms = 0;
}

}  // namespace breakwater::sim
