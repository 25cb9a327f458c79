// Encodes a replica's messages and replies, and hands them to the transport.
#pragma once

#include <vector>

#include "net/transport/transport.hpp"
#include "node/host/client_routes.hpp"
#include "node/host/hosted_engine.hpp"
#include "replica/message_sender.hpp"

namespace breakwater {

// Encodes each message once for all receivers. It keeps references to the routes, transport and engine. One thread.
class NetSender final : public MessageSender {
 public:
  explicit NetSender(ClientRoutes& routes) : routes_(routes) {}
  std::function<void(const Message&)> on_send;  // once a message; neither hook sees messages to learners
  std::function<void(ReplicaId to, const Message&)> on_transmit;  // for each receiver
  // Call it before any other function, and for each new engine. `peers`: every other replica of the group.
  void connect(ReplicaTransport& transport, const HostedEngine& engine, std::vector<ReplicaId> peers);
  // Returns a stand-in replica id for a learner on the client port. Messages to that id go to its connection.
  ReplicaId learner_at(const FromClient& from);

  // Sends to `to`, or to all peers. The caller guarantees that `message` belongs to the engine given to connect().
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override;
  // Drops the reply if this replica has never heard from the client, which will then ask again.
  void reply(const Reply& reply) override;
  bool reaches(ClientId client, RequestNumber number, std::size_t bytes) const override;
  void flush() override;
  void send_frame(ReplicaId to, ByteView frame);
  void send_frame(const ClientRoute& route, ByteView frame);
  // The total size of the frames for clients so far.
  std::uint64_t answer_bytes() const { return answer_bytes_; }

  // The steps of send(), for a sender that treats each receiver differently. prepare() calls on_send, and encodes.
  Bytes prepare(std::optional<ReplicaId> to, const Message& message) const;
  const std::vector<ReplicaId>& peers() const { return peers_; }
  // Returns null unless `id` comes from learner_at().
  const ClientRoute* route_of_learner(ReplicaId id) const;

 private:
  ReplicaTransport* transport_ = nullptr;
  ClientRoutes& routes_;
  const HostedEngine* engine_ = nullptr;
  std::vector<ReplicaId> peers_;
  std::uint64_t answer_bytes_ = 0;
  std::map<ClientId, std::vector<ReplicaId>> learners_;  // stand-in ids of each client, the most recently heard last
  std::vector<ClientRoute> learner_routes_;              // by id, from kFirstLearner on
};

}  // namespace breakwater
