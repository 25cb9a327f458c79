// A replica's local health socket, which `breakwater health` asks without a key, and its status line for systemd.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>

#include "net/codec/client.hpp"
#include "node/os/unix_address.hpp"
#include "store/files/file_descriptor.hpp"

namespace breakwater {

// Describes the replica's role and progress in one line. admin/health/diagnosis.hpp decides whether it is healthy.
std::string describe_replica(const StatusReport& report);

// Any user of the host may ask, so the report holds no events and no figures of the load. The event loop answers, so a
// replica that hangs is silent. One thread. Only the process that holds the directory's lock may create a listener.
class HealthListener {
 public:
  explicit HealthListener(const std::filesystem::path& data_dir);
  // Answers a few waiting connections, even if the process has no free descriptor. It never blocks, and reads nothing.
  void answer(const StatusReport& report);

 private:
  void listen();

  const UnixAddress address_;
  const FileDescriptor listener_;
  std::optional<FileDescriptor> spare_;
  bool is_listening_ = false;
};

// Asks the replica of `data_dir`. Returns nothing if it does not answer in time, or is in another network namespace.
std::optional<StatusReport> ask_health(const std::filesystem::path& data_dir, std::chrono::milliseconds timeout);

// Returns the pid of the process that listens on the health socket, if this pid namespace can see it.
std::optional<pid_t> health_listener_pid(const std::filesystem::path& data_dir);

}  // namespace breakwater
