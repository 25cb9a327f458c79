#include "sdk/config/host_name.hpp"

#include <arpa/inet.h>

#include <string_view>

namespace breakwater {

bool is_host(const std::string& host) {
  constexpr std::string_view kInNames = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._";
  if (!host.contains(':')) return !host.empty() && host.find_first_not_of(kInNames) == std::string::npos;
  const bool is_bracketed = host.starts_with('[') && host.ends_with(']');
  const std::string address = is_bracketed ? host.substr(1, host.size() - 2) : host;
  in6_addr parsed;
  return ::inet_pton(AF_INET6, address.substr(0, address.find('%')).c_str(), &parsed) == 1;  // % starts an interface
}

}  // namespace breakwater
