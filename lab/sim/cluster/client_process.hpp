// The processes of simulated clients. A correct one drives the GroupClient that we ship.
#pragma once

#include "lab/sim/cluster/host/host.hpp"
#include "lab/sim/network/transports.hpp"
#include "sdk/client/call_queue.hpp"

namespace breakwater::sim {

// A client's present key.
struct ClientCredentials {
  ClientId id;
  ClientKey key;
  SecretKeys secret;
};

class ClientProcess final : public Party {
 public:
  // It numbers its requests in `session`, and at first knows the configurations of `chain`.
  ClientProcess(Context& context, const Group& group, Network& network, const Hosts& hosts,
                const ClientCredentials& credentials, SessionId session, Chain chain);

  // These are told of each request that the process signs, and of each reply that it reads.
  std::function<void(const RequestPtr&)> on_request;
  std::function<void(const Reply&)> on_reply;
  std::uint64_t holds_until_ms = 0;  // until then, the network loses its requests

  // Runs `work` on the client, which is then driven. The caller guarantees is_running() for this and for client().
  void call(const std::function<void(GroupClient&, Clock::time_point now)>& work);
  // Makes a call through a CallQueue, as the library's Client and a gateway do. The first call's `timeout_ms` applies
  // to all later calls too.
  void queue_call(CallQueue::Attempt attempt, std::uint64_t timeout_ms);
  const GroupClient& client() const { return *client_; }
  bool is_running() const { return client_.has_value() && !is_stopping_; }
  // Ends the process. It reports no further outcome.
  void stop();

  std::string name() const override;
  bool is_byzantine() const override { return is_byzantine_client(id_); }

 private:
  Clock::time_point run_round() override;
  std::shared_ptr<const Bytes> outgoing(std::shared_ptr<const Bytes> frame) override;

  const ClientId id_;
  Random random_;
  std::optional<CallQueue> calls_;
  std::optional<GroupClient> client_;
  bool is_stopping_ = false;
  std::size_t known_configurations_ = 0;
  ReplicaSet throttled_;
};

// Connects under a client's key to the members of the group, sends any frame, and reads nothing. Tests and the
// adversary speak through it.
class RawClient final : public Party {
 public:
  RawClient(Context& context, const Group& group, Network& network, const ClientCredentials& credentials);

  // Drops the frame if there is no connection.
  void send(ReplicaId to, Frame frame);

  std::string name() const override;
  bool is_byzantine() const override { return true; }

 private:
  Clock::time_point run_round() override;

  const ClientId id_;
  const Group& group_;
  Digest followed_ = group_.history().latest().name;
  VirtualClientTransport transport_;
};

}  // namespace breakwater::sim
