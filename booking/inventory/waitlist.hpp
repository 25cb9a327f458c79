// The bookings that wait for a suite of one class.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "breakwater/state_table.hpp"
#include "breakwater/types.hpp"
#include "core/assert.hpp"

namespace breakwater::booking {

struct Waiter {
  std::uint64_t ticket;  // its place in line: lower is earlier; unique in its waitlist
  StateTable::Row booking;
  ClientId owner;
};

// Sorted by ticket. A change at either end takes constant amortized time, and one in between moves at most half of the
// entries. Unlike a std::deque, an empty list allocates nothing. One thread.
class Waitlist {
 public:
  auto begin() const { return waiters_.begin() + first_; }
  auto end() const { return waiters_.end(); }
  const Waiter& operator[](std::size_t place) const { return waiters_[first_ + place]; }  // from 0
  bool empty() const { return begin() == end(); }
  std::size_t size() const { return static_cast<std::size_t>(end() - begin()); }
  std::uint64_t next_ticket() const { return empty() ? 1 : waiters_.back().ticket + 1; }
  // How many waiters have a lower ticket.
  std::ptrdiff_t ahead_of(std::uint64_t ticket) const {
    return std::ranges::lower_bound(begin(), end(), ticket, {}, &Waiter::ticket) - begin();
  }

  // Returns false, and changes nothing, if the ticket is in the list already.
  bool insert(const Waiter& waiter) {
    const auto at = begin() + ahead_of(waiter.ticket);
    if (at != end() && at->ticket == waiter.ticket) return false;
    waiters_.insert(at, waiter);
    return true;
  }
  // The caller guarantees that the ticket is in the list.
  Waiter extract(std::uint64_t ticket) {
    const auto first = waiters_.begin() + first_, at = first + ahead_of(ticket);
    BW_ASSERT(at != end() && at->ticket == ticket);
    const Waiter waiter = *at;
    if (at - first < end() - at) {
      std::move_backward(first, at, at + 1);
      ++first_;
    } else {
      waiters_.erase(at);
    }

    if (first_ > end() - begin()) {
      waiters_ = std::vector(begin(), end());
      first_ = 0;
    }
    return waiter;
  }

 private:
  std::vector<Waiter> waiters_;
  std::ptrdiff_t first_ = 0;  // the entries before it are unused
};

}  // namespace breakwater::booking
