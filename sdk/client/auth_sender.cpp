#include "sdk/client/auth_sender.hpp"

#include "crypto/batch.hpp"

namespace breakwater {

AuthSender::AuthSender(ReplicaLinks& links, const Quorums& quorums, const std::function<std::uint64_t()>& random)
    : links_(links) {
  for (const ReplicaId id : quorums.ids()) {
    Writer key;
    while (key.bytes().size() < MacKey::kSize) key.u64(random());
    backups_.emplace(id, Backup{*MacKey::from(key.bytes()), Random(random())});
  }
}

void AuthSender::send(const Request& request, ReplicaId primary, bool goes_to_all, Clock::time_point now) {
  const RequestAuth auth = request_auth_of(request);
  const SessionId session = session_of(request.number);
  const ReplicaSet closed = links_.closed_links();
  // Several processes use the shared session, and each would replace the MAC keys of the others.
  const bool relays = now < crowded_until_ && session != kSharedSession && !goes_to_all && !closed[primary.value];

  RelayedAuths relayed;
  for (auto& [id, backup] : backups_) {
    if (id == primary) continue;
    // A sampled request is relayed too, so the primary cannot tell it from the others.
    if (relays) {
      RelayedAuth& entry = relayed.emplace_back(RelayedAuth{request.client, id, auth});
      entry.mac = entry.expected_mac(backup.key);
    }
    // The sample also brings the key to a backup that has restarted. Nothing piles up for one that is down.
    const bool is_direct = !relays || backup.session != session || backup.sampler.below(kSampleOneIn) == 0;
    if (!is_direct || closed[id.value]) continue;
    links_.send(id, encode_frame(DirectAuth{auth, backup.key, primary}));
    backup.session = session;
  }
  if (relays) links_.send(primary, encode_frame(relayed));
}

void AuthSender::note_slot(std::size_t requests, Clock::time_point now) {
  constexpr std::chrono::seconds kCrowdedAfterLargeSlot{1};
  if (requests >= kLargeSlot) crowded_until_ = now + kCrowdedAfterLargeSlot;
}

}  // namespace breakwater
