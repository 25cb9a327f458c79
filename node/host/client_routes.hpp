// Remembers over which connections (routes) a replica sends each client its replies.
#pragma once

#include <map>
#include <vector>

#include "core/reply.hpp"
#include "core/sessions/request_number.hpp"
#include "net/transport/transport.hpp"

namespace breakwater {

// A client may have several connections: its processes share one key, and each may reconnect at any time. Each session
// of a client has its own routes. Memory is bounded per client, and the transport admits only the clients in the
// roster. One thread.
class ClientRoutes {
 public:
  static constexpr std::size_t kRecentRoutes = 4;   // per session; a new route replaces the least recently heard
  static constexpr std::size_t kNumbersKept = 256;  // routes by request number, per session; drops the lowest first

  // Records a frame from `client` on `route`. Replies to requests that went only to other replicas may use that route.
  void heard(ClientId client, const ClientRoute& route, SessionId session = kSharedSession);
  // Records that `route` sent request `number`. The answer goes to the last route that sent it.
  void asked(ClientId client, RequestNumber number, const ClientRoute& route);

  // Returns the route that sent request `number`, or no route if the session was never heard.
  // For a request that the client sent only to other replicas, returns the session's recent routes, oldest first.
  std::vector<ClientRoute> routes_of(ClientId client, RequestNumber number) const;
  // Returns the routes on which to send `reply`. A final refusal goes only to a route that has asked, and only once: a
  // Byzantine primary can propose a refused request without end, and the client charges us for each useless reply.
  std::vector<ClientRoute> take_routes(const Reply& reply);

 private:
  struct Session {
    std::vector<ClientRoute> recent;              // the most recently heard comes last
    std::map<RequestNumber, ClientRoute> askers;  // until the outcome
    std::uint64_t last_heard = 0;                 // a value of `frames_`
  };
  const Session* find(ClientId client, RequestNumber number) const;

  std::map<ClientId, std::map<SessionId, Session>> clients_;
  std::uint64_t frames_ = 0;
};

}  // namespace breakwater
