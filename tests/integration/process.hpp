// A child process whose output is captured, and helpers that wait for conditions.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <iosfwd>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace breakwater::testing {

using Json = nlohmann::json;
using Words = std::vector<std::string>;

// Far longer than any test needs, so that a loaded machine makes a test slow but does not fail it.
#ifdef __SANITIZE_ADDRESS__
constexpr std::chrono::seconds kTimeout{300};
#else
constexpr std::chrono::seconds kTimeout{60};
#endif

// True as soon as `condition` holds; false when it does not within `timeout`. Asks every 20 ms.
bool wait_until(const std::function<bool()>& condition, std::chrono::seconds timeout = kTimeout);

// Waits until the process is gone; it need not be our child. False if it still runs after `timeout`.
bool wait_for_end(pid_t pid, std::chrono::milliseconds timeout = kTimeout);

// The exit code and output of a process.
struct ProcessResult {
  std::string command;
  int exit_code = 0;  // 128 + the signal's number when it was killed
  std::string out, err;

  // The one line of stdout as JSON. Fails the test case, showing everything, when stdout is anything else.
  Json json() const;
};
std::ostream& operator<<(std::ostream& out, const ProcessResult& finished);

// One thread. The destructor kills the process if it still runs.
class Process {
 public:
  // Starts `words[0]`, found in PATH. A failed exec is exit code 127.
  explicit Process(const Words& words);
  ~Process();
  Process(Process&& other) noexcept;
  Process& operator=(Process&&) = delete;

  pid_t pid() const { return pid_; }
  bool ended() const;
  void send_signal(int signal) const;
  // True if the process has printed `text` to stdout so far.
  bool has_printed(const std::string& text);
  // Waits until the process and its output end. The output stays open while a grandchild holds stdout or stderr. After
  // `timeout`, kills the process and fails the test case. Call it once. Before this call, a process blocks if it
  // prints more than a pipe holds (64 KiB).
  ProcessResult finish(std::chrono::seconds timeout = 2 * kTimeout);

 private:
  void drain(std::chrono::steady_clock::time_point deadline);

  ProcessResult result_;
  pid_t pid_ = -1;
  int out_ = -1, err_ = -1;
};

// Runs to the end.
ProcessResult run_process(const Words& words);

}  // namespace breakwater::testing
