// Relays request authenticators (MACs that spare a backup the signature check) from a client through the primary to
// each backup (docs/design/requests.md, "A crowd").
//
// What a liar can do, and its result:
//
// - the primary: drops, changes or swaps authenticators; the backup counts a false MAC as `bad_mac`, and checks the
//   signature.
// - the primary: repeats an old authenticator; it vouches only for a request that the client did send, and that
//   executes at most once.
// - the primary: floods a backup with authenticators; each costs it tokens, like any useless input.
// - a client: sends MACs that only some backups accept (the "big MAC" attack of Clement et al., NSDI '09); the others
//   check the signature, which a correct primary has checked too. No view changes.
// - a client: sends authenticators without requests; the primary keeps a bounded number, and passes on only those of
//   the requests that it proposes.
#pragma once

#include <map>

#include "core/sessions/request_number.hpp"
#include "net/codec/hint.hpp"

namespace breakwater {

// Memory is bounded for each client. At the bound it forgets that client's authenticators, which only costs the backups
// some signature checks. One thread.
class AuthRelay {
 public:
  static constexpr std::size_t kMaxHeld = 4096;  // authenticators of one client

  // At the primary. Keeps what came over the channel of `client`, until the request is proposed. Returns false, and
  // keeps nothing, if an authenticator names another client.
  bool hold(ClientId client, const RelayedAuths& auths);
  // Removes the authenticators of these requests, and returns them by backup: at most one for each request.
  std::map<ReplicaId, RelayedAuths> take(const std::vector<RequestKey>& requests);

  // At a backup. Stores the MAC key that `client` sent for `session`, while its signing key had this `version`.
  void set_key(ClientId client, KeyVersion version, SessionId session, const MacKey& key);
  enum class Verdict { authentic, no_key, bad_mac };
  // At a backup. Checks the MAC of a relayed authenticator. `version` is that of the client's current signing key.
  Verdict check(const RelayedAuth& auth, KeyVersion version) const;

 private:
  std::map<ClientId, std::map<std::pair<RequestNumber, ReplicaId>, RelayedAuth>> held_;
  std::map<ClientId, std::map<std::pair<SessionId, KeyVersion>, MacKey>> keys_;
};

}  // namespace breakwater
