// Takes a client's request numbers from a durable counter in its directory, which several processes may share.
#pragma once

#include <chrono>
#include <expected>
#include <filesystem>
#include <optional>
#include <set>
#include <string>

#include "sdk/client/number_source.hpp"

namespace breakwater {

// The numbers belong to the session that the client's processes share. take() never moves the window past a number that
// any of them is using. A process that exits releases its numbers. A suspended one blocks the others for at most
// kLongestUse, and its request then expires. Only if it was changing the counter does it block them until it resumes.
//
// The directory holds `counter`, the last number taken, and `counter.lock`. A process locks byte 0 of `counter.lock` to
// change the counter, and byte n to use number n. That file also records when each number of the window was taken. One
// thread; other objects, in any process, may use the same directory.
class RequestNumbers final : public NumberSource {
 public:
  static constexpr std::chrono::seconds kLongestUse{60};

  // Takes `block` numbers from the counter at a time, because each update costs a sync. Takes single numbers if the
  // window cannot hold a block. Numbers left over at the end are never used.
  RequestNumbers(std::filesystem::path client_directory, std::uint64_t block);
  ~RequestNumbers() override;
  RequestNumbers(const RequestNumbers&) = delete;
  RequestNumbers& operator=(const RequestNumbers&) = delete;

  // Returns a number above `spent` that is handed out only once; this is on disk before the call returns. Returns
  // nothing if the number would be too far above one in use, or if another process holds the counter for longer than a
  // disk write takes. The error is one line that includes the fix.
  std::expected<std::optional<RequestNumber>, std::string> take(RequestNumber spent) override;
  void release(RequestNumber number) override;
  SessionId session() const override { return kSharedSession; }
  void collided(RequestNumber) override {}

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
