#include "node/host/auth_relay.hpp"

#include <algorithm>

#include "core/sessions/sessions.hpp"
#include "core/work_meter.hpp"

namespace breakwater {

bool AuthRelay::hold(ClientId client, const RelayedAuths& auths) {
  if (std::ranges::any_of(auths, [&](const RelayedAuth& auth) { return auth.client != client; })) return false;
  auto& held = held_[client];
  if (held.size() + auths.size() > kMaxHeld) held.clear();
  for (const RelayedAuth& auth : auths) held.insert_or_assign({auth.request.number, auth.backup}, auth);
  return true;
}

std::map<ReplicaId, RelayedAuths> AuthRelay::take(const std::vector<RequestKey>& requests) {
  std::map<ReplicaId, RelayedAuths> by_backup;
  for (const auto& [client, number] : requests) {
    auto& held = held_[client];
    for (auto it = held.lower_bound({number, {}}); it != held.end() && it->first.first == number; it = held.erase(it))
      by_backup[it->second.backup].push_back(it->second);
  }
  return by_backup;
}

void AuthRelay::set_key(ClientId client, KeyVersion version, SessionId session, const MacKey& key) {
  auto& keys = keys_[client];
  if (keys.size() >= 2 * kMaxSessions) keys.clear();
  keys[{session, version}] = key;
}

AuthRelay::Verdict AuthRelay::check(const RelayedAuth& auth, KeyVersion version) const {
  const auto keys = keys_.find(auth.client);
  if (keys == keys_.end()) return Verdict::no_key;
  const auto key = keys->second.find({session_of(auth.request.number), version});
  if (key == keys->second.end()) return Verdict::no_key;
  WorkMeter::count_cached_signature();  // a MAC costs about as much
  return are_equal_macs(auth.mac, auth.expected_mac(key->second)) ? Verdict::authentic : Verdict::bad_mac;
}

}  // namespace breakwater
