// Tells a client which replica to ask first, and how many matching answers make an outcome.
#pragma once

#include <optional>

#include "core/quorum.hpp"
#include "core/reply.hpp"
#include "net/codec/status.hpp"

namespace breakwater {

// One per client and engine. Learns from everything that the client hears. One thread.
//
// This class assumes that the members lead in turn, so that the view determines the primary. An engine that elects its
// leader derives from it.
class RoutingPolicy {
 public:
  RoutingPolicy(const Quorums& quorums, bool signs) : signs_requests(signs), quorums_(quorums) {}
  virtual ~RoutingPolicy() = default;

  const Quorums& quorums() const { return quorums_; }
  // Whether the client sends authenticators: notes that let backups put off checking a request's signature.
  virtual bool sends_request_auths() const { return signs_requests; }

  // The replica that orders requests, as far as is known; `view` is what the client believes to be the view or term.
  // Returns nothing if requests must go to all replicas, which relay them.
  virtual std::optional<ReplicaId> presumed_leader(ViewNumber view) const { return quorums_.in_turn(view.value); }
  // True while it is unclear which replica orders requests. The client then polls all replicas for their status.
  virtual bool is_searching_leader() const { return false; }

  // Both return true if the presumed leader has changed. The client then sends its waiting requests there at once. The
  // changes per term are bounded, so replicas that point at each other cannot send a client back and forth.
  virtual bool heard(ReplicaId, const Reply&) { return false; }
  virtual bool heard(ReplicaId, const StatusReport&) { return false; }
  // A request got no outcome in time.
  virtual void timed_out() {}

  // The connection to this replica has ended, or could not be made.
  virtual void link_closed(ReplicaId) {}

  bool signs_requests;  // whether the client must sign its requests

 private:
  Quorums quorums_;
};

}  // namespace breakwater
