// Asks for the chain of configurations as an anonymous peer. Each configuration has new keys, so a process that missed
// a reconfiguration cannot connect with the keys that it knows.
#pragma once

#include "net/transport/transport.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater {

// Everybody who knows the group's id knows these keys. Their holder may only ask for the chain.
TransportKeyPair anonymous_keys(const Digest& group);

// Returns the client port and the key of each member of a configuration.
std::map<ReplicaId, ClientTransportConfig::Server> servers_of(const Configuration& configuration);

// One thread.
class Discovery {
 public:
  using Clock = std::chrono::steady_clock;
  // A process that cannot reach a quorum for this long may have missed a reconfiguration.
  static constexpr std::chrono::milliseconds kAfter{200};

  // `anybody` at the members' addresses may answer, because reconfigurations prove themselves. `members` answer only
  // while they have the keys of that configuration.
  enum class Asks : std::uint8_t { anybody, members };
  Discovery(const Chain& chain, Asks whom, const TransportLimits& limits, std::shared_ptr<ClientIo> io = nullptr);

  // Repeats the question if that is due, and hands over the answers that come within `timeout`. It asks about the
  // latest configuration that the chain had at the beginning.
  void poll(Clock::time_point now, std::chrono::milliseconds timeout,
            const std::function<void(ReplicaId, const ChainResponse&)>& on_answer);

 private:
  Bytes question_;
  std::vector<ReplicaId> asked_;
  std::unique_ptr<ClientTransport> transport_;  // null if it could not be opened; the owner tries again later
  Clock::time_point next_question_;
};

}  // namespace breakwater
