// Asks for the chain of configurations as an anonymous peer. Each configuration has new keys, so a process that missed
// a reconfiguration cannot connect with the keys that it knows.
#pragma once

#include "net/transport/replica_links.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater {

// The connection keys of an anonymous peer, derived from the group's id. Their holder may only ask for the chain.
TransportKeyPair anonymous_keys(const Digest& group);

// Returns the client port and the key of each member of a configuration.
std::map<ReplicaId, ClientTransportConfig::Server> servers_of(const Configuration& configuration);

// Returns the frame that asks for the reconfigurations after `known`. Every replica answers it, whoever asks, so it is
// also a client's ping.
Bytes chain_question(const ChainEntry& known);

// Appends the valid reconfigurations of a replica's answer to `chain`. A false one changes nothing.
ReplicaLinks::Outcome follow_answer(Chain& chain, const ChainResponse& answer);

// Asks all members of the latest known configuration for later reconfigurations. Keep one object, and start() it again
// when needed: a new one would give a Byzantine member a new budget. The caller passes in the time. One thread.
class Discovery {
 public:
  using Clock = std::chrono::steady_clock;
  // A process that cannot reach a quorum for this long may have missed a reconfiguration.
  static constexpr std::chrono::milliseconds kAfter{200};

  // Who may answer. `anybody`: any process at a member's address, because reconfigurations are signed. `members`: only
  // a process that still has the member's keys of that configuration.
  enum class Asks : std::uint8_t { anybody, members };
  Discovery(Asks whom, const TransportLimits& limits, OpenClientTransport open = ClientTransport::open)
      : whom_(whom), limits_(limits), links_(std::move(open)) {}

  // Opens new connections, to ask about the latest configuration of `chain`. If that fails, is_running() is false.
  void start(const Chain& chain, Clock::time_point now) { start(chain, chain.latest().configuration, now); }
  // The same, but it asks the members of `asked`.
  void start(const Chain& chain, const Configuration& asked, Clock::time_point now);
  void stop() { links_.close(); }
  bool is_running() const { return links_.is_open(); }

  // Checks an answer before it returns. The outcome is `progress` only if the answer has extended the caller's chain.
  using OnAnswer = std::function<ReplicaLinks::Outcome(ReplicaId, const ChainResponse&)>;
  // Repeats the question if that is due, and passes the answers that come within `timeout` to `on_answer`. Does nothing
  // unless is_running().
  void poll(Clock::time_point now, std::chrono::milliseconds timeout, const OnAnswer& on_answer);
  // When poll() next has something to send.
  Clock::time_point due() const { return is_running() ? next_question_ : Clock::time_point::max(); }
  ReplicaSet throttled() const { return links_.throttled(); }

 private:
  Asks whom_;
  TransportLimits limits_;
  ReplicaLinks links_;
  Bytes question_;
  std::vector<ReplicaId> asked_;
  Clock::time_point next_question_;
};

}  // namespace breakwater
