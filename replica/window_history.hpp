// The past values of the setting idempotency_window. They tell whether the call table may have forgotten a call.
//
// Why `deadline_passed` is true. Take an attempt with deadline D that executed, or met its call's record, while
// `idempotency_window` was W. That record lasts until D + W. The state lists the values of W that the group has had,
// each with the last deadline that it can have admitted. If D + W has passed for a value that could apply, an unknown
// key gets `call_too_old`. Otherwise the missing record proves that there was no such attempt. A deadline before the
// group's first slot counts as the time of that slot. A deadline that the group first sees after it has forgotten the
// key begins a new call.
#pragma once

#include <map>

#include "core/bytes.hpp"
#include "core/ids.hpp"

namespace breakwater {

// A call is remembered for one window after its deadline, using the window that applied when the call executed. So the
// group keeps all the windows that it has had. Deterministic; one thread.
//
// Layout: first slot's time u64 | window u64 | for each window, its length u64 and its last deadline u64.
class WindowHistory {
 public:
  // Notes the window of a slot at `now`. `before` is the time of the slot before it, or zero. Returns true if that
  // changed the history.
  bool note(std::uint64_t window_us, AgreedTime before, AgreedTime now);
  // Notes a deadline that was accepted under the present window. Only needed if it is more than one window ahead.
  void note_deadline(AgreedTime deadline);
  // Agreed time goes back to `to`. The table may already have forgotten any call with a deadline up to that time.
  void set_time_back(AgreedTime to);
  AgreedTime first_slot() const { return first_slot_; }
  // Whether a call with this deadline may have executed, and have expired from the table since.
  bool may_have_forgotten(AgreedTime deadline, AgreedTime now) const;

  Bytes encoded() const;
  // Returns false if the bytes do not decode.
  bool load(ByteView bytes);

 private:
  AgreedTime first_slot_;        // the agreed time of the group's first slot; 0 if it began under protocol version 5
  std::uint64_t window_us_ = 0;  // zero before the first note()
  std::map<std::uint64_t, AgreedTime> last_deadlines_;  // for each window length, the latest deadline accepted under it
};

}  // namespace breakwater
