// Carries out the faults of a real replica's clock, disk and process.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>

#include "lab/injection/host_state.hpp"
#include "store/disk.hpp"

namespace breakwater {

// Any thread may call wall_clock(). All else is for the node's thread.
class HostFaults {
 public:
  HostFaults();

  // See SetFaults::host. Returns false, and changes nothing, unless all steps are faults of a host.
  bool set(const std::string& steps);
  std::size_t count() const { return applied_; }

  std::chrono::system_clock::time_point wall_clock() const;
  // Sleeps for as long as `slow-disk` says, and returns that time.
  std::chrono::nanoseconds delay_sync() const;
  // Kills the process if `crash-at-send` is due.
  void before_send();
  // Returns a disk that fails as the faults say. `disk` and this object must outlive it.
  std::unique_ptr<Disk> decorate(Disk& disk);

 private:
  std::string steps_;
  std::size_t applied_ = 0;
  mutable std::mutex clock_mutex_;  // guards the clock's fields of state_
  HostState state_;
};

}  // namespace breakwater
