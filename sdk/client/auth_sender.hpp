// Sends request authenticators: notes that tell a backup that the client sent a request (docs/design/requests.md, "A
// crowd").
#pragma once

#include <chrono>
#include <map>

#include "core/quorum.hpp"
#include "core/random.hpp"
#include "core/sessions/request_number.hpp"
#include "net/codec/hint.hpp"
#include "net/transport/replica_links.hpp"

namespace breakwater {

// Normally the client sends an authenticator to each backup. While slots are large, the primary relays them, and each
// backup gets only a secret sample directly, by which it times the primary. One object for each configuration. One
// thread.
class AuthSender {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kLargeSlot = 16;  // a slot with this many requests or more is large
  static constexpr std::uint64_t kSampleOneIn = 16;

  // `links` must outlive this. The MAC keys and the samples are drawn from `random`.
  AuthSender(ReplicaLinks& links, const Quorums& quorums, const std::function<std::uint64_t()>& random);

  // Call before the request is first sent to `primary`. With `goes_to_all`, nothing is relayed.
  void send(const Request& request, ReplicaId primary, bool goes_to_all, Clock::time_point now);
  // Notes that one of our requests has executed in a slot of `requests` requests.
  void note_slot(std::size_t requests, Clock::time_point now);

 private:
  struct Backup {
    MacKey key;
    Random sampler;  // each backup has its own, so that a Byzantine one cannot tell the primary what the others time
    SessionId session = kSharedSession;  // the session for which it was last sent the key
  };

  ReplicaLinks& links_;
  std::map<ReplicaId, Backup> backups_;  // all members
  Clock::time_point crowded_until_;
};

}  // namespace breakwater
