#include "app/node/net_sender.hpp"

#include <algorithm>

#include "net/codec/codec.hpp"

namespace breakwater {

namespace {
constexpr std::size_t kLargeReply = 64 * 1024;
constexpr ReplicaId kFirstLearner{64};
constexpr std::size_t kLearnersPerKey = 4;
}  // namespace

void NetSender::connect(ReplicaTransport& transport, const EngineAdapter& adapter, std::vector<ReplicaId> peers) {
  transport_ = &transport;
  adapter_ = &adapter;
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
  if (on_send) on_send(*message);
  const Bytes frame = adapter_->encode(*message);
  if (to) return send_frame(*to, frame);
  for (const ReplicaId peer : peers_) send_frame(peer, frame);
}

void NetSender::release(LinkFaults::Clock::time_point until) {
  links_.release(until, [this](ReplicaId to, ByteView frame) { transport_->send(to, frame); });
  links_.release(LinkFaults::Direction::to_clients, until,
                 [this](const FromClient& client, ByteView frame) { transport_->reply(client.route, frame); });
}

void NetSender::send_frame(const ClientRoute& route, ByteView frame) {
  if (!links_.is_faulty(LinkFaults::Direction::to_clients)) return transport_->reply(route, frame);
  links_.hold(LinkFaults::Direction::to_clients, {{}, route}, frame, clocks_.steady());
}

void NetSender::send_frame(ReplicaId to, ByteView frame) {
  bytes_sent_ += frame.size();
  if (links_.is_faulty(to)) return links_.hold(to, frame, clocks_.steady());
  if (to < kFirstLearner) return transport_->send(to, frame);
  transport_->reply(learner_routes_.at(to.value - kFirstLearner.value), frame);
}

// A large reply takes milliseconds to build, so skip it for a client that does not read its replies.
bool NetSender::reaches(ClientId client, RequestNumber number, std::size_t bytes) const {
  if (bytes < kLargeReply) return routes_.has_route(client, number);
  return std::ranges::any_of(routes_.routes_of(client, number, bytes),
                             [&](const ClientRoute& route) { return transport_->takes(route, bytes); });
}

void NetSender::reply(const Reply& reply) {
  if (!routes_.has_route(reply.client, reply.number)) return;
  const Bytes frame = encode_frame(reply);
  for (const ClientRoute& route : routes_.routes_of(reply.client, reply.number, frame.size())) {
    send_frame(route, frame);
  }
}

}  // namespace breakwater
