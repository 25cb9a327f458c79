#include "node/host/client_routes.hpp"

#include <algorithm>

#include "core/sessions/sessions.hpp"
#include "net/transport/limits.hpp"

namespace breakwater {

static_assert(kMaxSessions >= kClientConnectionLimits.per_key, "each connection of a client may have its own session");

void ClientRoutes::heard(ClientId client, const ClientRoute& route, SessionId session) {
  std::map<SessionId, Session>& sessions = clients_[client];
  sessions[session].last_heard = ++frames_;
  if (sessions.size() > kMaxSessions + 1)
    sessions.erase(std::ranges::min_element(sessions, {}, [](const auto& other) { return other.second.last_heard; }));
  std::vector<ClientRoute>& recent = sessions[session].recent;
  const auto known = std::ranges::find(recent, route.routing_id, &ClientRoute::routing_id);
  if (known != recent.end()) {
    std::rotate(known, known + 1, recent.end());
    return;
  }
  if (recent.size() == kRecentRoutes) recent.erase(recent.begin());
  recent.push_back(route);
}

void ClientRoutes::asked(ClientId client, RequestNumber number, const ClientRoute& route) {
  heard(client, route, session_of(number));
  auto& askers = clients_[client][session_of(number)].askers;
  if (askers.size() >= kNumbersKept && !askers.contains(number)) askers.erase(askers.begin());
  askers.insert_or_assign(number, route);
}

const ClientRoutes::Session* ClientRoutes::find(ClientId client, RequestNumber number) const {
  const auto sessions = clients_.find(client);
  if (sessions == clients_.end()) return nullptr;
  const auto session = sessions->second.find(session_of(number));
  return session == sessions->second.end() ? nullptr : &session->second;
}

std::vector<ClientRoute> ClientRoutes::routes_of(ClientId client, RequestNumber number) const {
  const Session* const known = find(client, number);
  if (known == nullptr) return {};
  const auto asker = known->askers.find(number);
  if (asker == known->askers.end()) return known->recent;
  return {asker->second};
}

std::vector<ClientRoute> ClientRoutes::take_routes(const Reply& reply) {
  std::vector<ClientRoute> routes = routes_of(reply.client, reply.number);
  const bool is_outcome = reply.status != ReplyStatus::overloaded && reply.status != ReplyStatus::redirected;
  if (routes.empty() || !is_outcome) return routes;

  const bool was_asked = clients_[reply.client][session_of(reply.number)].askers.erase(reply.number) > 0;
  if (!was_asked && reply.status != ReplyStatus::executed) routes.clear();
  return routes;
}

}  // namespace breakwater
