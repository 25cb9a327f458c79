#include "node/host_waiter.hpp"

#include <fcntl.h>
#include <future>
#include <thread>

#include "core/text/printable.hpp"
#include "node/monitoring/systemd.hpp"

namespace breakwater {

bool HostWaiter::take(ReplicaLock& lock, const std::filesystem::path& data_dir, const Clocks& clocks) {
  using namespace std::chrono_literals;
  const auto begun = clocks.steady();
  for (auto silent_at = begun; !lock.take(); std::this_thread::sleep_for(20ms)) {
    if (ask_health(data_dir, 2s)) {
      if (clocks.steady() - silent_at > 3s) return false;  // a supervisor may be about to stop the holder
      continue;
    }
    silent_at = clocks.steady();
    if (silent_at - begun > 500ms) announce(data_dir.string() + " is in use by another process; stop it if it hangs");
  }
  return true;
}

void HostWaiter::pause(const std::string& cause, HealthListener& health) {
  announce(cause);
  StatusReport report;
  report.cause = WaitCause::host;
  report.waiting_for = "its host: " + cause;
  for (int i = 0; i < 10; ++i) {
    health.answer(report);
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

// Logs the cause, and tells systemd that the service is ready: systemd may start the missing resource only after that.
void HostWaiter::announce(const std::string& cause) {
  if (std::exchange(announced_, cause) == cause) return;
  log_.warn("waiting, and trying again: {}", cause);
  notify_systemd("READY=1\nSTATUS=waiting: " + printable(cause));
}

void expect_resources(std::size_t threads) {
  std::vector<FileDescriptor> files;
  while (files.size() < 32) {
    if (!files.emplace_back(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)).is_open())
      throw std::system_error(errno, std::generic_category());
  }
  std::vector<std::jthread> started;
  std::promise<void> end;  // its destruction ends the threads
  const std::shared_future<void> ended = end.get_future();
  while (started.size() < threads) started.emplace_back([ended] { ended.wait(); });
}

}  // namespace breakwater
