// Sends request authenticators: notes that tell a backup that the client sent a request (docs/protocol.md, "A crowd").
#pragma once

#include <chrono>
#include <map>

#include "core/quorum.hpp"
#include "core/sessions/request_number.hpp"
#include "net/codec/hint.hpp"
#include "net/transport/replica_links.hpp"

namespace breakwater {

// Normally the client sends an authenticator to each backup, and all replicas reply. While slots are large, the primary
// relays the authenticators, and only it and f backups reply. One object for each configuration. One thread.
class AuthSender {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kLargeSlot = 16;  // a slot with this many requests or more is large

  // `links` must outlive this. The MAC keys are drawn from `random`.
  AuthSender(ReplicaLinks& links, const Quorums& quorums, const std::function<std::uint64_t()>& random);

  // Call one of these before the request is sent. If relay() returns false, it sent nothing: call send_directly().
  void send_directly(const Request& request, ReplicaId primary);
  bool relay(const Request& request, ReplicaId primary, Clock::time_point now);

  // Takes the first replicas to agree on a request that all could answer. For a few seconds, relay() asks only them.
  void choose_repliers(RequestNumber number, std::vector<ReplicaId> replicas, Clock::time_point now);
  // Notes that one of our requests has executed in a slot of `requests` requests.
  void note_slot(std::size_t requests, Clock::time_point now);
  // Stops relaying for a second, so that all replicas are asked to reply.
  void suspend(Clock::time_point now);

 private:
  ReplicaLinks& links_;
  Quorums quorums_;
  std::map<ReplicaId, MacKey> keys_;
  SessionId session_ = kSharedSession;  // the session for which the backups have our MAC keys
  std::vector<ReplicaId> repliers_;
  Clock::time_point chosen_until_, crowded_until_, suspended_until_;
};

}  // namespace breakwater
