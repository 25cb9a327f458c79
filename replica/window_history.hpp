// The past values of the setting idempotency_window. They tell whether the call table may have forgotten a call.
#pragma once

#include <map>

#include "core/bytes.hpp"
#include "core/ids.hpp"

namespace breakwater {

// A call is remembered for one window after its deadline, and that is the window that applied when it executed. So the
// group keeps all the windows that it has had. Deterministic; one thread.
//
// Layout: first slot's time u64 | window u64 | for each window, its length u64 and its last deadline u64.
class WindowHistory {
 public:
  // Notes the window of a slot at `now`. `before` is the time of the slot before it, or zero. Returns true if that
  // changed the history.
  bool note(std::uint64_t window_us, AgreedTime before, AgreedTime now);
  // Notes a deadline that the present window has admitted. note() covers all that were at most one window ahead.
  void note_deadline(AgreedTime deadline);
  AgreedTime first_slot() const { return first_slot_; }
  // False if a call with this deadline would still be in the table, had it executed.
  bool may_have_forgotten(AgreedTime deadline, AgreedTime now) const;

  Bytes encoded() const;
  // Returns false if the bytes do not decode.
  bool load(ByteView bytes);

 private:
  AgreedTime first_slot_;                               // zero if the group began under protocol version 5
  std::uint64_t window_us_ = 0;                         // zero before the first note()
  std::map<std::uint64_t, AgreedTime> last_deadlines_;  // the latest deadline that each window can have admitted
};

}  // namespace breakwater
