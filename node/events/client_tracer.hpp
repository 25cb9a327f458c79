// Emits what happens to the requests that reach one replica, and to its replies.
#pragma once

#include <set>

#include "core/reply.hpp"
#include "node/events/message_tracer.hpp"

namespace breakwater::events {

// Equal events are emitted once, so a client that repeats a request adds none. Its memory is bounded. One thread.
class ClientTracer {
 public:
  ClientTracer(ReplicaId self, MessageTracer::Clock clock, MessageTracer::Sink emit)
      : self_(self), clock_(std::move(clock)), emit_(std::move(emit)) {}

  void request(const Request& request, const adversary::Delivery& delivery);
  // Leaves out the replies that have no result, such as a redirection.
  void reply(const Reply& reply, const adversary::Delivery& delivery);

 private:
  void emit(Event event, ClientId client, const Digest& request, const adversary::Delivery& delivery);

  const ReplicaId self_;
  MessageTracer::Clock clock_;
  MessageTracer::Sink emit_;
  std::set<std::map<std::string, Value>> emitted_;
};

}  // namespace breakwater::events
