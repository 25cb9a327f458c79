#include "lab/injection/faulty_node.hpp"

#include "net/codec/hint.hpp"
#include "net/codec/transfer.hpp"
#include "node/monitoring/injected_faults.hpp"
#include "node/node_parts.hpp"
#include "replica/reconfig/codec/codec.hpp"

namespace breakwater {

void campaign(const NodeParts& parts, std::uint64_t timeout_ticks) {
  const ReplicaRole following = parts.host.latest().descriptor().following_role;
  for (std::uint64_t left = 2 * timeout_ticks; left > 0; --left) {
    if (parts.reconfigurator.participant().status().role != following) return;
    parts.reconfigurator.tick(parts.clocks.wall_time());
  }
}

// --- the hooks of the node

std::unique_ptr<ReplicaTransport> FaultyNode::decorate(std::unique_ptr<ReplicaTransport> transport,
                                                       const ReplicaTransportConfig& config) {
  auto faulty = std::make_unique<FaultyTransport>(std::move(transport), config, static_cast<FrameFilter&>(*this),
                                                  clocks_, host_.options().environment.random());
  transport_ = faulty.get();
  return faulty;
}

void FaultyNode::decorate(EngineParts& parts, const Assignment& assignment) {
  links().keep_only(host_.latest().quorums());

  const adversary::BranchParts branch_parts{host_.options().store, parts.roster, assignment.chain_entry, parts.signer};
  parts.decorate = [this, branch_parts](std::unique_ptr<Engine> correct) {
    const Configuration& configuration = branch_parts.chain_entry.configuration;
    if (faults_->strategy()) lab_of(configuration.engine).skip_resignation(*correct);
    return faults_->decorate(std::move(correct), configuration, host_.engine().factory(), branch_parts);
  };
}

void FaultyNode::add_to(StatusReport& report) const {
  report.byzantine = played_strategy();
  report.lies = faults_->lies_since_last_strategy();
  report.cut_off = transport_->links().peers(true);
  report.slowed = transport_->links().peers(false);
  if (transport_->links().are_clients_cut()) report.debug_counters[kCounterOfCutClients] = 1;
}

// Lets the rules know who leads.
void FaultyNode::attach(Node&, const NodeParts& parts) {
  reconfigurator_ = &parts.reconfigurator;
  faults_->send_note = [this](ReplicaId to, ByteView frame) { host_.message_sender().send_frame(to, frame); };
  faults_->leadership = [this, quorums = Quorums{}]() mutable -> adversary::Leadership {
    const EngineStatus now = reconfigurator_->participant().status();
    quorums = host_.latest().quorums();
    return {now.view, now.redirect, host_.latest().descriptor().elects_leader ? nullptr : &quorums};
  };
}

// --- what the replica sends

LinkFaults::Clock::time_point FaultyNode::due_time(const adversary::Delivery& delivery) const {
  return clocks_.steady() + std::chrono::milliseconds(delivery.delay_ms);
}

void FaultyNode::send(std::optional<ReplicaId> to, const MessagePtr& message) {
  const Bytes frame = host_.message_sender().prepare(to, *message);
  if (to) return send_by_rules(*to, *message, frame);
  for (const ReplicaId peer : host_.message_sender().peers()) send_by_rules(peer, *message, frame);
}

void FaultyNode::send_by_rules(ReplicaId to, const Message& message, ByteView frame) {
  const adversary::Delivery delivery = faults_->delivery(to, message);
  const ClientRoute* const learner = host_.message_sender().route_of_learner(to);
  if (learner == nullptr) on_message(to, message, delivery);

  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    if (delivery.delay_ms == 0) host_.message_sender().send_frame(to, frame);
    else if (learner != nullptr) links().delayed_replies.hold(*learner, frame, due_time(delivery));
    else links().delayed_messages.hold(to, frame, due_time(delivery));
  }
}

void FaultyNode::reply(const Reply& reply) {
  const std::vector<ClientRoute> routes = host_.routes().take_routes(reply);
  if (routes.empty() || links().is_cut(reply.client)) return;
  const adversary::Delivery delivery = faults_->delivery(reply);
  on_reply(reply, delivery);

  const Bytes frame = encode_frame(reply);
  for (const ClientRoute& route : routes) {
    for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
      if (delivery.delay_ms == 0) host_.message_sender().send_frame(route, frame);
      else links().delayed_replies.hold(route, frame, due_time(delivery));
    }
  }
}

// --- what arrives at the replica

void FaultyNode::count_rejected(RejectReason reason) { reconfigurator_->participant().count_rejected(reason); }

void FaultyNode::receive(const FromReplica& from, ByteView frame, const ReplicaHandler& next) {
  if (links().is_cut(from.replica)) {
    if (!decode_hint_frame(frame)) count_rejected(RejectReason::partitioned);
    return;
  }
  if (faults_->take_note(from.replica, frame)) return;
  // Drop a Byzantine replica's own lies when peers relay them: its store lacks them, and would look like an old copy.
  if (is_byzantine() && reconfigurator_->member_role() == MemberRole::votes) {
    const auto message = host_.engine().decode(frame, from.replica);
    if (message && (*message)->sender() == self_) return count_rejected(RejectReason::from_self);
  }
  next(from, frame);
}

RequestPtr FaultyNode::request_in(ByteView frame) {
  const auto decoded = decode_client_frame(frame);
  return decoded && std::holds_alternative<RequestPtr>(*decoded) ? std::get<RequestPtr>(*decoded) : nullptr;
}

void FaultyNode::receive(const FromClient& from, ByteView frame, const ClientHandler& next) {
  // Link faults spare the operator's queries, or a cut link could not be healed.
  const auto meets_link_faults = [&] {
    if (is_transfer_frame(frame) || decode_hint_frame(frame)) return true;
    if (const auto body = decode_chain_frame(frame)) return std::holds_alternative<CatchUpRequest>(*body);
    return request_in(frame) != nullptr;
  };
  if (links().is_cut(from.client) && meets_link_faults()) return;
  if (links().is_faulty(LinkFaults::Direction::from_clients) && meets_link_faults())
    return links().hold(LinkFaults::Direction::from_clients, from, frame, clocks_.steady());
  receive_by_rules(from, frame, next);
}

// Returns the frame as a faulty client would have sent it, or nothing if no rule mutates it.
std::optional<Bytes> FaultyNode::spoiled(ClientId from, ByteView frame) {
  if (!faults_->is_faulty(from)) return std::nullopt;

  if (const RequestPtr honest = request_in(frame); honest && faults_->spoils(from, adversary::kSignatureField)) {
    Request request = *honest;
    request.signature.bytes[0] ^= 1;
    return encode_frame(request);
  }
  std::optional<Hint> hint = decode_hint_frame(frame);
  auto* const auth = hint ? std::get_if<DirectAuth>(&*hint) : nullptr;
  if (auth == nullptr || !faults_->spoils(from, adversary::kAuthenticatorField)) return std::nullopt;
  auth->request.fingerprint.bytes[0] ^= 1;
  return encode_frame(*auth);
}

void FaultyNode::receive_by_rules(const FromClient& from, ByteView frame, const ClientHandler& next) {
  const std::optional<Bytes> mutated = spoiled(from.client, frame);
  if (mutated) frame = *mutated;

  const RequestPtr request = faults_->has_rules() || watches_requests() ? request_in(frame) : nullptr;
  if (request == nullptr) return next(from, frame);

  const adversary::Delivery delivery = faults_->delivery_of_request(from.client);
  on_request(*request, delivery);
  const auto due = due_time(delivery);
  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    if (delivery.delay_ms == 0) next(from, frame);
    else links().delayed_requests.hold(from, frame, due);
  }
}

bool FaultyNode::release(LinkFaults::Clock::time_point now, const ReplicaHandler&,
                         const ClientHandler& next_of_client) {
  if (links().due() > now) return false;

  bool has_released = false;
  const auto arrive = [&](const FromClient& from, ByteView frame) {
    next_of_client(from, frame);
    has_released = true;
  };
  links().release(LinkFaults::Direction::from_clients, now,
                  [&](const FromClient& from, ByteView frame) { receive_by_rules(from, frame, arrive); });
  links().delayed_requests.release(now, arrive);
  return has_released;
}

}  // namespace breakwater
