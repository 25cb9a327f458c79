// An index of the holds that have expired, but that the state still remembers.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "booking/bookings.hpp"

namespace breakwater::booking {

using ByExpiry = std::set<std::pair<std::uint64_t, BookingId>>;  // each hold's expiry, in agreed microseconds

// Derived from the bookings, and so not saved. Deterministic; one thread.
class ExpiredHolds {
 public:
  const ByExpiry& all() const { return all_; }
  // Return the oldest expired hold of all, and that of the client that has the most. There must be at least one.
  const BookingId& oldest() const { return all_.begin()->second; }
  const BookingId& oldest_of_largest_owner() const { return of_owner_.at(counts_.rbegin()->second).begin()->second; }

  void insert(const Booking& hold) {
    update(hold.owner, [&](ByExpiry& holds) { holds.emplace(hold.expires_us, hold.id); });
  }
  void erase(const Booking& hold) {
    update(hold.owner, [&](ByExpiry& holds) { holds.erase({hold.expires_us, hold.id}); });
  }

 private:
  void update(ClientId owner, const auto& change) {
    ByExpiry& own = of_owner_[owner];
    counts_.erase({own.size(), owner});
    change(all_);
    change(own);
    counts_.emplace(own.size(), owner);
  }

  ByExpiry all_;
  std::map<ClientId, ByExpiry> of_owner_;
  std::set<std::pair<std::size_t, ClientId>> counts_;  // the sizes in `of_owner_`
};

}  // namespace breakwater::booking
