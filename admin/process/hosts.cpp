#include "admin/process/hosts.hpp"

#include <ifaddrs.h>
#include <netinet/in.h>

#include <future>
#include <map>
#include <mutex>
#include <set>

#include "net/transport/detached_call.hpp"
#include "net/transport/resolver.hpp"

namespace breakwater {

namespace {

// Returns the address as comparable bytes, or an empty string if it is not an IP address.
std::string bytes_of_address(const sockaddr* address) {
  if (address == nullptr) return {};
  if (address->sa_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in*>(address)->sin_addr;
    return {reinterpret_cast<const char*>(&v4), sizeof v4};
  }
  if (address->sa_family != AF_INET6) return {};
  const auto& v6 = reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
  return {reinterpret_cast<const char*>(&v6), sizeof v6};
}

enum class Locality { here, elsewhere, no_address };

Locality locality_of(const std::string& host) {
  std::set<std::string> addresses;
  if (known_addresses(host).empty()) look_up_host(host);
  for (const std::string& address : known_addresses(host)) addresses.insert(whole_address_of(address));
  if (addresses.empty()) return Locality::no_address;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return Locality::elsewhere;
  bool found = false;
  for (const ifaddrs* i = all; i != nullptr && !found; i = i->ifa_next)
    found = addresses.contains(bytes_of_address(i->ifa_addr));
  ::freeifaddrs(all);
  return found ? Locality::here : Locality::elsewhere;
}

bool is_loopback(const std::string& host) { return host == "localhost" || host.starts_with("127."); }

bool has_found(const std::shared_future<Locality>& lookup, Locality locality) {
  return lookup.wait_for(std::chrono::seconds(0)) == std::future_status::ready && lookup.get() == locality;
}

// Resolves `host` in a detached thread, and caches the result. Only the call that starts a lookup waits briefly.
std::shared_future<Locality> lookup_of(const std::string& host) {
  using Clock = std::chrono::steady_clock;
  static std::map<std::string, std::pair<std::shared_future<Locality>, Clock::time_point>> lookups;
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  auto& [lookup, begun] = lookups[host];
  if (lookup.valid() && (Clock::now() - begun < std::chrono::minutes(1) || !has_found(lookup, Locality::no_address)))
    return lookup;
  const auto look_up = [host] { return locality_of(host); };
  const bool is_first = !lookup.valid();
  begun = Clock::now();
  lookup = call_detached(look_up);
  if (!lookup.valid()) lookup = std::async(std::launch::deferred, look_up);
  if (is_first) lookup.wait_for(std::chrono::milliseconds(300));
  return lookup;
}

}  // namespace

bool is_local(const std::string& host) { return is_loopback(host) || lookup_of(host).get() == Locality::here; }

bool is_known_to_be_local(const std::string& host) {
  return is_loopback(host) || has_found(lookup_of(host), Locality::here);
}

bool is_known_to_have_no_address(const std::string& host) {
  return !is_loopback(host) && has_found(lookup_of(host), Locality::no_address);
}

}  // namespace breakwater
