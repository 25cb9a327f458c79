// Encodes a replica's messages and replies, and hands them to the transport.
#pragma once

#include <vector>

#include "lab/adversary/replica_faults.hpp"
#include "lab/injection/link_faults.hpp"
#include "net/transport/transport.hpp"
#include "node/host/client_routes.hpp"
#include "node/host/hosted_engine.hpp"
#include "node/os/clocks.hpp"
#include "replica/replica.hpp"

namespace breakwater {

// Encodes each message once, however many peers it goes to. Faulty links get their frames late, or never. All arguments
// except `peers` must outlive their use. One thread.
class NetSender final : public MessageSender {
 public:
  // `faults` is null without fault injection.
  NetSender(const ClientRoutes& routes, LinkFaults& links, adversary::ReplicaFaults* faults, Clocks clocks)
      : routes_(routes), links_(links), faults_(faults), clocks_(clocks) {}
  std::function<void(const Message&)> on_send;  // these two leave out what goes to learners
  std::function<void(ReplicaId to, const Message&, const adversary::Delivery&)> on_transmit;  // for each receiver
  std::function<void(const Reply&, const adversary::Delivery&)> on_reply;
  // Call it before any other function, and for each new engine. `peers`: every other replica of the group.
  void connect(ReplicaTransport& transport, const HostedEngine& engine, std::vector<ReplicaId> peers);
  // Returns an id that no member has. A message to it goes to this connection at the clients' listener.
  ReplicaId learner_at(const FromClient& from);

  // The caller guarantees that `message` belongs to that engine.
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override;
  // A reply to a client that this replica never heard is dropped: the client asks again.
  void reply(const Reply& reply) override;
  bool reaches(ClientId client, RequestNumber number, std::size_t bytes) const override;
  void flush() override { transport_->flush(); }
  // These two send a frame over a link that may be faulty.
  void send_frame(ReplicaId to, ByteView frame);
  void send_frame(const ClientRoute& route, ByteView frame);
  // No fault applies to this frame, because an operator needs such answers to heal a faulty link.
  void answer_query(const ClientRoute& route, ByteView frame);
  // The total size of the frames for clients so far.
  std::uint64_t answer_bytes() const { return answer_bytes_; }
  // Sends the frames that slow links have held back until then.
  void release(LinkFaults::Clock::time_point until);

 private:
  void send_by_rules(ReplicaId to, const Message& message, ByteView frame);
  void send_over_client_link(const ClientRoute& route, ByteView frame);

  ReplicaTransport* transport_ = nullptr;
  const ClientRoutes& routes_;
  const HostedEngine* engine_ = nullptr;
  LinkFaults& links_;
  adversary::ReplicaFaults* faults_;
  Clocks clocks_;
  std::vector<ReplicaId> peers_;
  std::uint64_t answer_bytes_ = 0;
  std::map<ClientId, std::vector<ReplicaId>> learners_;  // by key; the most recently heard comes last
  std::vector<ClientRoute> learner_routes_;              // by id, from kFirstLearner on
};

}  // namespace breakwater
