// Request numbers of a client, taken durably from its directory, which several processes may share.
#pragma once

#include <chrono>
#include <expected>
#include <filesystem>
#include <optional>
#include <set>
#include <string>

#include "core/ids.hpp"

namespace breakwater {

// A group remembers a window of numbers per client (core/sessions.hpp). A request whose number leaves the window
// can no longer execute, and nobody can tell whether it did before. So a number is in use from take() to release(), and
// take() never moves the window past a number that any process is using. A process that exits releases its numbers. A
// suspended process blocks the others for at most kLongestUse; when it resumes, it learns that its request expired.
// Only a process that is suspended while changing the counter blocks the others until it resumes.
//
// The directory holds `counter`, the last number taken, and `counter.lock`. A process locks byte 0 of `counter.lock` to
// change the counter, and byte n to use number n. That file also records when each number of the window was taken. One
// thread; other objects, in any process, may use the same directory.
class RequestNumbers {
 public:
  static constexpr std::chrono::seconds kLongestUse{60};

  // Takes `block` numbers from the counter at a time, because each update costs a sync. Takes single numbers if the
  // window cannot hold a block. Numbers left over at the end are never used.
  RequestNumbers(std::filesystem::path client_directory, std::uint64_t block);
  ~RequestNumbers();
  RequestNumbers(const RequestNumbers&) = delete;
  RequestNumbers& operator=(const RequestNumbers&) = delete;

  // Returns a number above `spent` that is handed out only once; this is on disk before the call returns. Returns
  // nothing if the number would be too far above one in use, or if another process holds the counter for longer than a
  // disk write takes. The error is one line that includes the fix.
  std::expected<std::optional<RequestNumber>, std::string> take(RequestNumber spent);
  // Call this when the request is answered or given up. The caller guarantees that `number` is in use.
  void release(RequestNumber number);

 private:
  static constexpr std::chrono::milliseconds kLockTimeout{500};

  std::expected<std::optional<RequestNumber>, std::string> take_locked(std::uint64_t spent);
  bool lock_counter() const;
  std::optional<std::uint64_t> oldest_in_use(std::uint64_t below) const;
  bool is_abandoned(std::uint64_t number) const;

  std::filesystem::path directory_;
  std::uint64_t block_;
  int lock_ = -1;                      // the descriptor of counter.lock, opened by the first take()
  std::set<std::uint64_t> in_use_;     // by this object
  std::uint64_t next_ = 1, last_ = 0;  // the rest of the current block
};

}  // namespace breakwater
