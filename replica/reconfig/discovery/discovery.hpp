// Asks for the chain of configurations as an anonymous peer. Each configuration has new keys, so a process that missed
// a reconfiguration cannot connect with the keys that it knows.
#pragma once

#include "net/transport/transport.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater {

// The connection keys of an anonymous peer, derived from the group's id. Their holder may only ask for the chain.
TransportKeyPair anonymous_keys(const Digest& group);

// Returns the client port and the key of each member of a configuration.
std::map<ReplicaId, ClientTransportConfig::Server> servers_of(const Configuration& configuration);

// Asks all members of the latest known configuration for later reconfigurations. One thread.
class Discovery {
 public:
  using Clock = std::chrono::steady_clock;
  // A process that cannot reach a quorum for this long may have missed a reconfiguration.
  static constexpr std::chrono::milliseconds kAfter{200};

  // Who may answer. `anybody`: any process at a member's address, because reconfigurations are signed. `members`: only
  // a process that still has the member's keys of that configuration.
  enum class Asks : std::uint8_t { anybody, members };
  Discovery(const Chain& chain, Asks whom, const TransportLimits& limits, const OpenClientTransport& open = ClientTransport::open);

  // Repeats the question if that is due, and passes the answers that come within `timeout` to `on_answer`. The question
  // is about the configuration that was the chain's latest when this object was made.
  void poll(Clock::time_point now, std::chrono::milliseconds timeout,
            const std::function<void(ReplicaId, const ChainResponse&)>& on_answer);

 private:
  Bytes question_;
  std::vector<ReplicaId> asked_;
  std::unique_ptr<ClientTransport> transport_;  // null if it could not be opened; the owner tries again later
  Clock::time_point next_question_;
};

}  // namespace breakwater
