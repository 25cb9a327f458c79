#include "sdk/client/auth_sender.hpp"

#include <algorithm>

#include "crypto/batch.hpp"

namespace breakwater {

namespace {
constexpr std::chrono::seconds kRepliersLifetime{5};       // how long the choice of choose_repliers() lasts
constexpr std::chrono::seconds kCrowdedAfterLargeSlot{1};  // how long relaying lasts after a large slot
constexpr std::chrono::seconds kRelaySuspension{1};
}  // namespace

AuthSender::AuthSender(ReplicaLinks& links, const Quorums& quorums, const std::function<std::uint64_t()>& random)
    : links_(links), quorums_(quorums) {
  for (const ReplicaId id : quorums.ids()) {
    Writer key;
    while (key.bytes().size() < MacKey::kSize) key.u64(random());
    keys_[id] = *MacKey::from(key.bytes());
  }
}

// Skips a replica whose link is closed, so that authenticators do not pile up while it is down.
void AuthSender::send_directly(const Request& request, ReplicaId primary) {
  DirectAuth auth{request_auth_of(request)};
  const ReplicaSet closed = links_.closed_links();
  for (const ReplicaId id : quorums_.ids()) {
    if (id == primary || closed[id.value]) continue;
    auth.key = keys_.at(id);
    links_.send(id, encode_frame(auth));
  }
}

// Never relays in the shared session: several processes use it, and each would replace the MAC keys of the others.
bool AuthSender::relay(const Request& request, ReplicaId primary, Clock::time_point now) {
  const bool have_keys = session_ != kSharedSession && session_of(request.number) == session_;
  if (!have_keys || now >= std::min(chosen_until_, crowded_until_) || links_.closed_links()[primary.value])
    return false;

  const RequestAuth request_auth = request_auth_of(request);
  RelayedAuths auths;
  std::size_t repliers = 1;  // the primary
  for (const auto& [backup, key] : keys_) {
    if (backup == primary) continue;
    const bool replies = repliers < quorums_.replies_needed() && std::ranges::count(repliers_, backup) > 0;
    repliers += replies ? 1 : 0;
    RelayedAuth& auth = auths.emplace_back(RelayedAuth{request.client, backup, request_auth, replies});
    auth.mac = auth.expected_mac(key);
  }
  links_.send(primary, encode_frame(auths));
  return true;
}

// The choice expires, so that a backup that has restarted gets its key again, and a slow one loses its place.
void AuthSender::choose_repliers(RequestNumber number, std::vector<ReplicaId> replicas, Clock::time_point now) {
  if (now < suspended_until_) return;
  session_ = session_of(number);
  repliers_ = std::move(replicas);
  chosen_until_ = now + kRepliersLifetime;
}

void AuthSender::note_slot(std::size_t requests, Clock::time_point now) {
  if (requests >= kLargeSlot) crowded_until_ = now + kCrowdedAfterLargeSlot;
}

void AuthSender::suspend(Clock::time_point now) {
  chosen_until_ = {};
  suspended_until_ = now + kRelaySuspension;
}

}  // namespace breakwater
