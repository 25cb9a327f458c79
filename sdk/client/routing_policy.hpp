// Tells a client which replica to ask first, and how many matching answers make an outcome.
#pragma once

#include <memory>
#include <optional>

#include "core/quorum.hpp"
#include "core/reply.hpp"
#include "net/codec/client.hpp"

namespace breakwater {

// One per client and engine. Learns from everything that the client hears. One thread.
class RoutingPolicy {
 public:
  RoutingPolicy(const Quorums& quorums, bool signs) : signs_requests(signs), quorums_(quorums) {}
  virtual ~RoutingPolicy() = default;

  const Quorums& quorums() const { return quorums_; }
  // Whether the replicas that do not order requests would check a request's signature.
  virtual bool sends_request_auths() const { return false; }

  // The replica that orders requests, as far as is known; `view` is what the client believes to be the view or term.
  // Returns nothing if requests must go to all replicas, which relay them.
  virtual std::optional<ReplicaId> presumed_leader(ViewNumber view) const = 0;
  // True while it is unclear which replica orders requests. The client then polls all replicas for their status.
  virtual bool is_searching_leader() const { return false; }

  // Both return true if the presumed leader has changed. The client then sends its waiting requests there at once. The
  // changes per term are bounded, so replicas that point at each other cannot send a client back and forth.
  virtual bool heard(ReplicaId, const Reply&) { return false; }
  virtual bool heard(ReplicaId, const StatusReport&) { return false; }
  // A request got no outcome in time, while the client believed in `view`.
  virtual void timed_out(ViewNumber view) = 0;

  bool signs_requests;  // replicas want a client's signature on its requests

 private:
  Quorums quorums_;
};

// A PBFT client signs its requests and needs f+1 matching answers. It never searches for the primary: the view
// determines the primary, and backups forward requests.
std::unique_ptr<RoutingPolicy> pbft_routing_policy(const Quorums& quorums);

// A Raft client does not sign its requests and needs one answer. It learns the leader from redirections and status
// reports. Until then, it guesses that the replica that answers is the leader. It asks all replicas while it has not
// heard from the leader itself, and from a timeout until the leader's next reply.
std::unique_ptr<RoutingPolicy> raft_routing_policy(const Quorums& quorums);

}  // namespace breakwater
