// Turns host names into addresses without ever waiting. Internal to net/.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <optional>
#include <string>

namespace breakwater {

// The host of "tcp://host:port", unless that is an address.
std::optional<std::string> host_name_in(const std::string& endpoint);
// Asks the system for an IPv4 address. This may block for a long time.
std::optional<std::string> look_up_host(const std::string& name);

// We give ZeroMQ only addresses, because a lookup must never delay a connection to another host. Each name has one
// lookup at a time, on a thread that nobody waits for. One calling thread.
class Resolver {
 public:
  using Clock = std::chrono::steady_clock;
  using LookupFunction = std::function<std::optional<std::string>(const std::string& name)>;
  explicit Resolver(LookupFunction look_up = look_up_host) : look_up_(std::move(look_up)) {}

  // Returns `endpoint` with the latest known address of its host, or nothing if no address is known yet. It starts a
  // new lookup at most once a second.
  std::optional<std::string> resolve(const std::string& endpoint, Clock::time_point now);

 private:
  struct Host {
    std::optional<std::string> address;
    std::future<std::optional<std::string>> lookup;  // in progress
    Clock::time_point next_lookup;
  };
  const LookupFunction look_up_;
  std::map<std::string, Host> hosts_;
};

}  // namespace breakwater
