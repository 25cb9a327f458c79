// The messages that a simulated host sends and accepts, by the same rules as the real transport.
#include <fmt/format.h>

#include "core/engine/transfer_messages.hpp"
#include "lab/sim/cluster/host/host.hpp"

namespace breakwater::sim {

namespace {

constexpr std::uint64_t kChainPollMs = 100;  // between two polls for newer configurations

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

}  // namespace

// An injected crash here falls after the replica has persisted its state, and before it sends the message.
void Host::send(std::optional<ReplicaId> to, const MessagePtr& message) {
  ++condition_.sends;
  if (condition_.sends_left && (*condition_.sends_left)-- == 0) {
    condition_.is_dying = true;
    context_.took_effect(FaultKind::crash_at_send);
  }
  if (condition_.is_dying) return;
  if (Observer* const observer = context_.observer_of(id())) observer->sent_message(id(), to, *message);
  if (context_.hooks.trace)
    context_.note(fmt::format("  {} -> {} {}", index(), to ? std::to_string(to->value) : "all", message->name()));
  for (const HostEndpoint* peer : network_.endpoints()) {
    if (peer->id == id() || (to ? *to != peer->id : !endpoint_.engine->quorums.has(peer->id))) continue;
    if (const MessagePtr outgoing = falsifier_.falsify(message, reconfigurator_.get()))
      network_.transmit(index(), peer->index, outgoing);
  }
}

void Host::reply(const Reply& reply) {
  if (condition_.is_dying) return;
  if (reply.signed_reply && context_.observer_of(id()) != nullptr) {
    context_.observer->has_signed(
        id(), {StatementKind::reply, roster_.cluster(), signer_.identity(), ViewNumber(0), reply.sequence, reply.root});
  }
  const adversary::Delivery delivery = endpoint_.faults.delivery(reply);
  if (context_.hooks.on_reply) context_.hooks.on_reply(index(), reply, delivery);
  if (!endpoint_.faults.has_rules()) return clients_.on_reply(endpoint_.channel, reply);
  context_.scheduler.carry_out(delivery, [this, reply] { clients_.on_reply(endpoint_.channel, reply); });
}

// Sends the last message on the connections of an ended configuration. It may be lost like any other.
void Host::announce_reconfiguration(const Chain& chain) {
  if (condition_.is_dying) return;
  const ChainResponse announcement = answer_from(chain, endpoint_.channel.latest);
  for (const HostEndpoint* peer : network_.endpoints()) {
    if (peer == &endpoint_ || peer->channel.latest != endpoint_.channel.latest) continue;
    network_.transmit(index(), peer->index, std::make_shared<ChainMessage>(id(), falsifier_.falsify(announcement)));
  }
  clients_.on_announcement(endpoint_.channel, [&] { return falsifier_.falsify(announcement); });
}

// Asks peers for later configurations, if this host hears no quorum, is leaving, or waits at its configuration's end.
// There it must ask, because a Byzantine replica may give its end vote to only one member, whose announcement is lost.
void Host::poll_for_chain() {
  if (context_.now_ms() % kChainPollMs != 0) return;
  const auto reached = std::ranges::count_if(network_.endpoints(), [&](const HostEndpoint* peer) {
    return peer->is_up && peer->channel.is_member && peer->channel.latest == endpoint_.channel.latest;
  });
  const bool reaches_quorum = reached >= group_.engine_named(endpoint_.channel.latest).quorums.live_quorum();
  if (!endpoint_.channel.leaves && !replica().group().end() && reaches_quorum) return;
  const auto question = std::make_shared<ChainMessage>(id(), ChainRequest{endpoint_.channel.latest});
  const std::uint32_t host = questions_++ % context_.options.hosts();
  if (host != index()) network_.transmit(index(), host, question);
}

// Members talk to members. They, and hosts that leave, also serve learners. All need the same latest configuration.
bool Host::accepts(const Packet& packet, ReplicaId sender) const {
  const ChannelEnd &from = packet.channel, &to = endpoint_.channel;
  const Message& message = *packet.message;
  if (from.latest == to.latest && from.is_member && to.is_member) return true;
  if (is_open_to_anonymous(message)) return true;
  if (from.latest != to.latest) return false;
  if (is_answer_to_learner(message)) return (from.is_member || from.leaves) && !to.leaves;
  if (!is_learners_question(message) || !(to.is_member || to.leaves)) return false;
  const PlannedChange* const plan = replica().group().plan();
  return from.is_member || (plan != nullptr && names_channel(plan->next, sender, from.key));
}

void Host::deliver(const Packet& packet) {
  const ReplicaId from = network_.endpoints()[packet.from]->id;
  if (!accepts(packet, from)) return;
  const MessagePtr& message = packet.message;
  if (deliver_to_reconfigurator(packet, from)) return took_input();
  if (message->sender() == id() && context_.options.byzantine.contains(id().value)) return;  // its own lie, sent back
  const std::expected<MessagePtr, RejectReason> admitted = replica().admit(message, from);
  if (!admitted) return replica().count_rejected(admitted.error());
  replica().step(authenticator_->authenticate(*admitted, from));
  took_input();
}

// Returns false if the message is not the reconfigurator's, and so must go to the replica.
bool Host::deliver_to_reconfigurator(const Packet& packet, ReplicaId from) {
  if (packet.message->kind() == MessageKind::status) return false;  // skip the slow cast for the commonest message
  const auto* const message = dynamic_cast<const ChainMessage*>(packet.message.get());
  if (message == nullptr) return false;
  if (const auto* vote = std::get_if<EndVote>(&message->body)) {
    reconfigurator_->take(from, *vote);
  } else if (const auto* question = std::get_if<ChainRequest>(&message->body)) {
    network_.transmit(packet.to, packet.from, std::make_shared<ChainMessage>(id(), answer(*question)));
  } else if (const auto* response = std::get_if<ChainResponse>(&message->body)) {
    const bool is_from_member = packet.channel.is_member && packet.channel.latest == endpoint_.channel.latest;
    reconfigurator_->take(*response, is_from_member ? std::optional(from) : std::nullopt);
  } else {
    return false;
  }
  return true;
}

void Host::take_request(const RequestPtr& request, ClientId from) {
  if (from != request->client) return replica().count_rejected(RejectReason::sender_mismatch);
  if (const auto reason = replica().admit(*request)) return replica().count_rejected(*reason);
  auto verified = authenticator_->authenticate(request);
  // A Byzantine replica accepts a Byzantine client's bad signature, unless its lies will end with that request queued.
  const bool is_colluder =
      from.value > kDesks && context_.options.byzantine.contains(index()) && !context_.options.lies_end;
  if (!verified && is_colluder) verified = ChannelAuthenticator().authenticate(request);
  if (!verified) return replica().count_rejected(verified.error());
  replica().request(std::move(*verified));
  took_input();
}

std::optional<GroupReport> Host::answer(const GroupQuery& question) {
  GroupReport report = reconfigurator_->answer(question);
  if (!condition_.is_dying) return report;
  crash();
  return std::nullopt;
}

}  // namespace breakwater::sim
