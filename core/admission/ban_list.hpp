// Tracks the senders that a replica ignores for a while.
#pragma once

#include <cstdint>
#include <map>

#include "core/admission/shares.hpp"
#include "core/reject_reason.hpp"

namespace breakwater {

// Whether this reason for rejecting an input proves that the channel's owner is faulty. A correct replica passes on
// only what it has checked itself.
constexpr bool proves_fault(RejectReason reason) {
  return reason == RejectReason::bad_signature || reason == RejectReason::bad_nested_signature ||
         reason == RejectReason::bad_carried_signature || reason == RejectReason::digest_mismatch;
}

// A correct peer or client sends only valid signatures, and its channel identifies it. So a bad signature proves that
// the channel's owner is faulty. Each further one would cost this replica a check and the sender nothing. After several
// faults, the replica ignores the sender for a time. That time doubles with each further fault, and resets after a long
// period without faults. The first faults are tolerated, because a faulty replica's next message may convict it.
// Bounded by the number of principals. Times are nanoseconds of the caller's clock. One thread.
class BanList {
 public:
  static constexpr std::uint64_t kFirst = 100'000'000;
  static constexpr std::uint64_t kLongest = 10'000'000'000;
  static constexpr std::uint32_t kToleratedFaults = 16;  // faults that are tolerated after each reset

  bool is_banned(const Principal& principal, std::uint64_t now) const;
  void fault(const Principal& principal, std::uint64_t now);

 private:
  struct Ban {
    std::uint64_t length = 0;  // of the last penalty; zero before the first
    std::uint64_t until = 0;   // the end of the penalty, or the time of the last tolerated fault
    std::uint32_t faults = 0;  // since the last reset
  };
  std::map<Principal, Ban> bans_;
};

}  // namespace breakwater
