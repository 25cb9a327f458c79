#include "net/transport/resolver.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netdb.h>

#include "net/transport/detached_call.hpp"

namespace breakwater {

std::optional<std::string> host_name_in(const std::string& endpoint) {
  constexpr std::string_view kScheme = "tcp://";
  const std::size_t colon = endpoint.rfind(':');
  if (!endpoint.starts_with(kScheme) || colon < kScheme.size()) return std::nullopt;  // ZeroMQ reports the error
  std::string host = endpoint.substr(kScheme.size(), colon - kScheme.size());
  in_addr address{};
  if (host == "*" || host.starts_with('[') || ::inet_pton(AF_INET, host.c_str(), &address) == 1) return std::nullopt;
  return host;
}

std::optional<std::string> look_up_host(const std::string& name) {
  addrinfo wanted{};
  wanted.ai_family = AF_INET;
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(name.c_str(), nullptr, &wanted, &found) != 0) return std::nullopt;
  char text[INET_ADDRSTRLEN] = {};
  ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(found->ai_addr)->sin_addr, text, sizeof text);
  ::freeaddrinfo(found);
  return text;
}

std::optional<std::string> Resolver::resolve(const std::string& endpoint, Clock::time_point now) {
  const std::optional<std::string> name = host_name_in(endpoint);
  if (!name) return endpoint;
  Host& host = hosts_[*name];
  if (host.lookup.valid() && host.lookup.wait_for(Clock::duration::zero()) == std::future_status::ready) {
    if (auto address = host.lookup.get()) host.address = std::move(address);
  }
  if (!host.lookup.valid() && now >= host.next_lookup) {
    host.next_lookup = now + std::chrono::seconds(1);
    host.lookup = call_detached([look_up = look_up_, name] { return look_up(*name); });
  }
  if (!host.address) return std::nullopt;
  return fmt::format("tcp://{}{}", *host.address, endpoint.substr(endpoint.rfind(':')));
}

}  // namespace breakwater
