// Runs one command of this program as a child process, so that the dashboard does exactly what a user could type.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <optional>
#include <vector>

#include "admin/temporary_directory.hpp"

namespace breakwater::gateway {

// The destructor interrupts a running command, and waits for it. The command also ends if the gateway is killed.
class Job {
 public:
  // Throws UserError.
  explicit Job(std::vector<std::string> words);
  ~Job();

  void lower_priority() const;  // so that the replicas get the processors first
  struct End {
    int code;
    std::string last_line;  // of its output; with --json, the answer
    std::chrono::steady_clock::duration took;
  };
  // Returns how the command ended, or nothing while it runs. Do not call it again once it has returned a value.
  std::optional<End> end();

 private:
  TemporaryDirectory scratch_;
  std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  std::optional<pid_t> pid_;
};

}  // namespace breakwater::gateway
