#include "node/outlet.hpp"

#include <algorithm>

#include "net/codec.hpp"

namespace breakwater {

namespace {
constexpr std::size_t kLargeReply = 64 * 1024;
}  // namespace

void NetOutlet::send(std::optional<ReplicaId> to, const MessagePtr& message) {
  if (to && partition_.drops(*to)) return;
  const Bytes frame = kit_.encode(*message);
  if (to) return send_frame(*to, frame);
  for (const ReplicaId peer : peers_) {
    if (!partition_.drops(peer)) send_frame(peer, frame);
  }
}

void NetOutlet::send_frame(ReplicaId to, ByteView frame) {
  bytes_sent_ += frame.size();
  transport_.send(to, frame);
}

// A large reply takes milliseconds to build, so skip it for a client that does not read its replies.
bool NetOutlet::reaches(ClientId client, RequestNumber number, std::size_t bytes) const {
  if (bytes < kLargeReply) return routes_.knows_way(client, number);
  return std::ranges::any_of(routes_.routes_of(client, number, bytes),
                             [&](const ClientRoute& route) { return transport_.takes(route, bytes); });
}

void NetOutlet::reply(const Reply& reply) {
  if (!routes_.knows_way(reply.client, reply.number)) return;
  const Bytes frame = encode_frame(reply);
  for (const ClientRoute& route : routes_.routes_of(reply.client, reply.number, frame.size())) {
    transport_.reply(route, frame);
  }
}

}  // namespace breakwater
