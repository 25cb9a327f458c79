// Adds to a replica's events what injected faults do to its messages, and to the requests and replies of clients.
#pragma once

#include <set>

#include "core/reply.hpp"
#include "lab/adversary/replica_faults.hpp"
#include "node/events/message_tracer.hpp"

namespace breakwater::events {

// Tells `tracer` that one copy of the message was sent, and whether it was a lie, or was dropped or delayed by a rule.
void trace_delivery(MessageTracer& tracer, ReplicaId to, const Message& message, const adversary::Delivery& delivery);

// Emits the requests that reach one replica, and its replies. Equal events are emitted once, so a client that repeats a
// request adds none. Its memory is bounded. One thread.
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
