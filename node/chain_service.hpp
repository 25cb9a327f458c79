// Serves the chain of configurations in a node. It answers queries, and looks for reconfigurations that the replica has
// missed.
#pragma once

#include "node/node_parts.hpp"
#include "replica/reconfig/discovery/discovery.hpp"

namespace breakwater {

// One thread. The parts must outlive it.
class ChainService {
 public:
  explicit ChainService(const NodeParts& parts) : parts_(parts) {}

  // Handles a frame from the client port if it is about the chain, or from a learner or an anonymous peer; else returns
  // false. A replica that has left the group takes all frames, and answers with the reconfigurations since it left.
  bool take(const FromClient& from, ByteView frame);
  void tick();
  // Stops asking for missed reconfigurations, until the replica again lacks a quorum. Call it when its role changes.
  void reset_discovery() {
    any_discovery_.stop();
    member_discovery_.stop();
    planned_discovery_.stop();
    reached_quorum_at_ = parts_.clocks.steady();
  }

 private:
  using Clock = std::chrono::steady_clock;
  void take(const FromClient& from, const ChainMessage::Body& body);
  void take_state_request(const FromClient& from, ByteView frame);
  void take_from_learner(const FromClient& from, const std::function<MessagePtr(ReplicaId as)>& message);
  void count_newcomer_request(ClientId learner);
  void note_refused_keys(const GroupReport& report);
  void refuse(RejectReason reason);
  void ask_planned_members(Clock::time_point now);

  const NodeParts& parts_;
  std::map<ReplicaId, std::uint64_t> catch_up_requests_;  // by newcomer (a replica that is about to join)
  std::string why_no_keys_;                               // why this replica offers no next keys, as last logged
  const OpenClientTransport open_ = std::bind_front(&Environment::open, &parts_.environment);
  Discovery any_discovery_{Discovery::Asks::anybody, parts_.cluster.limits, open_};
  Discovery member_discovery_{Discovery::Asks::members, parts_.cluster.limits, open_};
  Discovery planned_discovery_{Discovery::Asks::anybody, parts_.cluster.limits, open_};
  Configuration planned_;  // whose members planned_discovery_ asks
  Clock::time_point reached_quorum_at_ = parts_.clocks.steady();
};

}  // namespace breakwater
