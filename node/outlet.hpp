// Encodes a replica's messages and replies, and hands them to the transport.
#pragma once

#include <vector>

#include "net/transport.hpp"
#include "node/client_routes.hpp"
#include "node/engine_kit.hpp"
#include "node/partition.hpp"
#include "replica/replica.hpp"

namespace breakwater {

// Encodes each message once, however many peers it goes to. Sends nothing across a partition. All constructor arguments
// except `peers` must outlive the outlet. One thread.
class NetOutlet final : public Outlet {
 public:
  // `peers`: every other replica of the group.
  NetOutlet(ReplicaTransport& transport, const ClientRoutes& routes, const EngineKit& kit, const Partition& partition,
            std::vector<ReplicaId> peers)
      : transport_(transport), routes_(routes), kit_(kit), partition_(partition), peers_(std::move(peers)) {}

  // The caller guarantees that `message` belongs to the kit's engine.
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override;
  // A reply to a client that this replica never heard is dropped: the client asks again.
  void reply(const Reply& reply) override;
  bool reaches(ClientId client, RequestNumber number, std::size_t bytes) const override;
  std::uint64_t bytes_sent() const override { return bytes_sent_; }
  void flush() override { transport_.flush(); }

 private:
  void send_frame(ReplicaId to, ByteView frame);

  ReplicaTransport& transport_;
  const ClientRoutes& routes_;
  const EngineKit& kit_;
  const Partition& partition_;
  std::vector<ReplicaId> peers_;
  std::uint64_t bytes_sent_ = 0;
};

}  // namespace breakwater
