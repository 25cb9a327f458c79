// Keeps the requests that a replica relays within what their receiver allows it (docs/design/overload.md, "Overload").
#pragma once

#include <map>

#include "core/admission/token_buckets.hpp"
#include "core/request.hpp"

namespace breakwater {

// A backup must relay a client's request, and cannot know whether the primary can use it: the client may have given the
// primary another request with the same number. The primary charges the backup for such a relay. So the backup keeps
// its own account. Each relay is a debt of its client, and each executed request of that client repays as much as it
// has cost. Time repays the rest, at a quarter of a token bucket's rate, in equal shares.
//
// While the debts add up to a quarter of a bucket, the replica takes requests only from clients without debt. So a
// correct client can always start a backup's timer. Deterministic. One thread. Bounded by the number of clients.
class RelayBudget {
 public:
  bool allows(ClientId client) const;

  void relayed(const Request& request);
  void executed(const Request& request);
  // `now` is the caller's clock in nanoseconds, and never goes back.
  void tick(TokenBuckets::Time now);

 private:
  using Debts = std::map<ClientId, TokenBuckets::Time>;
  Debts::iterator repay(Debts::iterator debt, TokenBuckets::Time tokens);

  Debts debts_;  // none is zero
  TokenBuckets::Time sum_ = 0, last_tick_ = 0;
};

}  // namespace breakwater
