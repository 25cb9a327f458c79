#include "node/host/net_sender.hpp"

#include "net/codec/client.hpp"

#include <algorithm>

namespace breakwater {

namespace {
constexpr ReplicaId kFirstLearner{Quorums::kIdLimit};
constexpr std::size_t kLearnersPerKey = 4;
}  // namespace

void NetSender::connect(ReplicaTransport& transport, const HostedEngine& engine, std::vector<ReplicaId> peers) {
  transport_ = &transport;
  engine_ = &engine;
  peers_ = std::move(peers);
}

ReplicaId NetSender::learner_at(const FromClient& from) {
  std::vector<ReplicaId>& ids = learners_[from.client];
  const auto route_of = [&](ReplicaId id) -> ClientRoute& { return learner_routes_[id.value - kFirstLearner.value]; };
  auto own = std::ranges::find_if(ids, [&](ReplicaId id) { return route_of(id).routing_id == from.route.routing_id; });
  if (own == ids.end() && ids.size() < kLearnersPerKey) {
    own = ids.insert(ids.end(), kFirstLearner.plus(static_cast<std::uint32_t>(learner_routes_.size())));
    learner_routes_.emplace_back();
  }
  if (own == ids.end()) own = ids.begin();
  std::rotate(own, own + 1, ids.end());
  route_of(ids.back()) = from.route;
  return ids.back();
}

void NetSender::send(std::optional<ReplicaId> to, const MessagePtr& message) {
  if (on_send && to < kFirstLearner) on_send(*message);
  const Bytes frame = engine_->encode(*message);
  if (to) return send_by_rules(*to, *message, frame);
  for (const ReplicaId peer : peers_) send_by_rules(peer, *message, frame);
}

void NetSender::send_by_rules(ReplicaId to, const Message& message, ByteView frame) {
  const adversary::Delivery delivery = faults_ == nullptr ? adversary::Delivery{} : faults_->delivery(to, message);
  if (on_transmit && to < kFirstLearner) on_transmit(to, message, delivery);
  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    if (delivery.delay_ms == 0) send_frame(to, frame);
    else links_.delayed_messages.hold(to, frame, clocks_.steady() + std::chrono::milliseconds(delivery.delay_ms));
  }
}

void NetSender::release(LinkFaults::Clock::time_point until) {
  links_.delayed_replies.release(
      until, [this](const ClientRoute& route, ByteView frame) { send_over_client_link(route, frame); });
  links_.delayed_messages.release(until, [this](ReplicaId to, ByteView frame) { send_frame(to, frame); });
  links_.release(until, [this](ReplicaId to, ByteView frame) { transport_->send(to, frame); });
  links_.release(LinkFaults::Direction::to_clients, until,
                 [this](const FromClient& client, ByteView frame) { transport_->reply(client.route, frame); });
}

void NetSender::answer_query(const ClientRoute& route, ByteView frame) {
  answer_bytes_ += frame.size();
  transport_->reply(route, frame);
}

void NetSender::send_frame(const ClientRoute& route, ByteView frame) {
  answer_bytes_ += frame.size();
  send_over_client_link(route, frame);
}

void NetSender::send_over_client_link(const ClientRoute& route, ByteView frame) {
  if (!links_.is_faulty(LinkFaults::Direction::to_clients)) return transport_->reply(route, frame);
  links_.hold(LinkFaults::Direction::to_clients, {{}, route}, frame, clocks_.steady());
}

void NetSender::send_frame(ReplicaId to, ByteView frame) {
  if (links_.twins.contains(to)) send_frame(kFirstTwin.plus(to.value), frame);
  if (links_.is_faulty(to)) return links_.hold(to, frame, clocks_.steady());
  if (to < kFirstLearner) return transport_->send(to, frame);
  send_over_client_link(learner_routes_.at(to.value - kFirstLearner.value), frame);
}

// A reply can take milliseconds to build, so skip it for a client that does not read its replies.
bool NetSender::reaches(ClientId client, RequestNumber number, std::size_t bytes) const {
  return std::ranges::any_of(routes_.routes_of(client, number),
                             [&](const ClientRoute& route) { return transport_->takes(route, bytes); });
}

void NetSender::reply(const Reply& reply) {
  const std::vector<ClientRoute> routes = routes_.routes_of(reply.client, reply.number);
  if (routes.empty()) return;
  const Bytes frame = encode_frame(reply);
  const adversary::Delivery delivery = faults_ == nullptr ? adversary::Delivery{} : faults_->delivery(reply);
  if (on_reply) on_reply(reply, delivery);
  for (const ClientRoute& route : routes) {
    for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
      if (delivery.delay_ms == 0) send_frame(route, frame);
      else links_.delayed_replies.hold(route, frame, clocks_.steady() + std::chrono::milliseconds(delivery.delay_ms));
    }
  }
}

}  // namespace breakwater
