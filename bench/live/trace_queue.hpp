// The commands of a trace that one desk still has to send.
#pragma once

#include <list>
#include <set>
#include <vector>

#include "bench/live/trace_file.hpp"

namespace breakwater {

// The group may order concurrent requests in any way. So each command waits for the previous command of its booking;
// otherwise a cancelled booking could stay reserved. One thread.
class TraceQueue {
 public:
  struct Bundle {
    std::vector<Bytes> commands;
    std::set<booking::BookingNumber> bookings;
  };

  void push(const TraceEvent& event) { waiting_.push_back({event.booking, booking::encode(event.command)}); }
  // Returns up to `limit` commands that may be sent now, in trace order. The bundle is empty if all must wait.
  Bundle take(std::size_t limit) {
    Bundle bundle;
    std::size_t skips_left = kLookAhead;
    for (auto next = waiting_.begin(); next != waiting_.end() && bundle.commands.size() < limit && skips_left > 0;) {
      if (in_flight_.contains(next->booking)) {
        ++next, --skips_left;
        continue;
      }
      bundle.commands.push_back(std::move(next->command));
      bundle.bookings.insert(next->booking);
      next = waiting_.erase(next);
    }
    in_flight_.insert(bundle.bookings.begin(), bundle.bookings.end());
    return bundle;
  }
  // Call this when the bundle has its outcome or was given up.
  void done_with(const Bundle& bundle) {
    for (const booking::BookingNumber booking : bundle.bookings) in_flight_.erase(booking);
  }

 private:
  static constexpr std::size_t kLookAhead = 1024;  // how far take() looks past waiting commands

  struct Waiting {
    booking::BookingNumber booking;
    Bytes command;
  };
  std::list<Waiting> waiting_;
  std::set<booking::BookingNumber> in_flight_;
};

}  // namespace breakwater
