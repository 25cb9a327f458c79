#include "app/admin/process/hosts.hpp"

#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>

#include <future>
#include <map>
#include <mutex>
#include <set>

#include "net/transport/detached_call.hpp"

namespace breakwater {

namespace {

// Returns the address as comparable bytes, or an empty string if it is not an IP address.
std::string address_of(const sockaddr* address) {
  if (address == nullptr) return {};
  if (address->sa_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in*>(address)->sin_addr;
    return {reinterpret_cast<const char*>(&v4), sizeof v4};
  }
  if (address->sa_family != AF_INET6) return {};
  const auto& v6 = reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
  return {reinterpret_cast<const char*>(&v6), sizeof v6};
}

std::set<std::string> addresses_of(const std::string& host) {
  std::set<std::string> found;
  addrinfo hints{}, *all = nullptr;
  hints.ai_socktype = SOCK_STREAM;  // each address once
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &all) != 0) return found;
  for (const addrinfo* i = all; i != nullptr; i = i->ai_next) found.insert(address_of(i->ai_addr));
  ::freeaddrinfo(all);
  return found;
}

bool is_interface_address(const std::string& host) {
  const std::set<std::string> addresses = addresses_of(host);
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return false;
  bool found = false;
  for (const ifaddrs* i = all; i != nullptr && !found; i = i->ifa_next)
    found = addresses.contains(address_of(i->ifa_addr));
  ::freeifaddrs(all);
  return found;
}

bool is_loopback(const std::string& host) { return host == "localhost" || host.starts_with("127."); }

// The first call for a host waits a moment for the answer. Nobody waits for the thread.
std::shared_future<bool> lookup_of(const std::string& host) {
  static std::map<std::string, std::shared_future<bool>> lookups;
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  std::shared_future<bool>& lookup = lookups[host];
  if (lookup.valid()) return lookup;
  const auto look_up = [host] { return is_interface_address(host); };
  lookup = call_detached(look_up);
  if (!lookup.valid()) lookup = std::async(std::launch::deferred, look_up);
  lookup.wait_for(std::chrono::milliseconds(300));
  return lookup;
}

}  // namespace

bool is_local(const std::string& host) { return is_loopback(host) || lookup_of(host).get(); }

bool is_known_to_be_local(const std::string& host) {
  if (is_loopback(host)) return true;
  const std::shared_future<bool> lookup = lookup_of(host);
  return lookup.wait_for(std::chrono::seconds(0)) == std::future_status::ready && lookup.get();
}

}  // namespace breakwater
