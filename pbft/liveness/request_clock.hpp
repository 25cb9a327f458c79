// The clock by which a backup times requests and monitors its primary.
#pragma once

#include <algorithm>
#include <cstdint>

#include "pbft/liveness/timeout_scale.hpp"

namespace breakwater::pbft {

// It stops while the replica catches up, and slows down while there is much to execute. Time is in ticks. One thread.
class RequestClock {
 public:
  void tick(bool is_behind_checkpoint, std::uint64_t timeout) {
    ++ticks_;
    is_catching_up_ = is_behind_checkpoint || pauses_for_decided_slots(timeout);
    runs_ = !is_catching_up_ && !scale_.skips_tick();
    if (runs_) ++now_;
  }
  void got_decided_slot() { last_decided_slot_ = ticks_; }
  void worked(std::uint64_t work, std::uint64_t extra_work) { scale_.worked(work, extra_work); }
  void enter_view() { paused_ = 0; }

  std::uint64_t now() const { return now_; }
  bool runs() const { return runs_; }
  bool is_catching_up() const { return is_catching_up_; }

 private:
  static constexpr std::uint64_t kPausePerSlot = 20, kTicksToEarnOne = 16;

  // A lying primary could send decided slots instead of proposals for ever. So these pause the clock for one timeout,
  // and after that only for a small share of the time.
  bool pauses_for_decided_slots(std::uint64_t timeout) {
    if (last_decided_slot_ == 0 || ticks_ - last_decided_slot_ > kPausePerSlot) {
      if (ticks_ % kTicksToEarnOne == 0) paused_ -= std::min<std::uint64_t>(paused_, 1);
      return false;
    }
    if (paused_ >= timeout) return false;
    ++paused_;
    return true;
  }

  std::uint64_t ticks_ = 0, now_ = 0;
  std::uint64_t last_decided_slot_ = 0, paused_ = 0;
  bool is_catching_up_ = false, runs_ = true;
  TimeoutScale scale_;
};

}  // namespace breakwater::pbft
