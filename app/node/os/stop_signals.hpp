// Lets the event loop poll for SIGTERM and SIGINT.
#pragma once

#include <signal.h>

#include <optional>

namespace breakwater {

// While this object exists, SIGTERM and SIGINT do not end the process; they wait for take(). Create it before starting
// other threads, so that they inherit the setting. The destructor restores the previous handling.
class StopSignals {
 public:
  StopSignals();
  ~StopSignals();
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

  // The signal that arrived since the last call, if one did. Never blocks.
  std::optional<int> take();

 private:
  sigset_t signals_{};
  sigset_t before_{};
};

}  // namespace breakwater
