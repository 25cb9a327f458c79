// Records in the group how far the replay of a file has come, and keeps the file's requests in order.
//
// The bookmark is the lease of a job that is named after the file. The lease's candidate holds the Progress, as two
// numbers, and the digest of the lines' order. Each call of the replay has lines that are fenced with one token,
// releases that token, and acquires the next one. So a call acts only directly after its predecessor, whatever the
// order of the requests, and the bookmark moves in the same slot as the lines.
#pragma once

#include <span>

#include "breakwater/booking.hpp"

namespace breakwater {

// It does no I/O. Its functions throw UserError if the replay cannot go on. One thread.
class Bookmark {
 public:
  // The most calls that may be without an answer. An earlier run may have left as many on their way.
  static constexpr std::size_t kMaxOpenCalls = 32;
  static constexpr std::size_t kCommandsToMove = 2;

  struct Progress {
    std::size_t lines = 0;         // that have executed
    std::size_t doubtful = 0;      // see OwnBookings::doubtful_lines()
    bool had_other_order = false;  // only if all lines have executed
  };

  Bookmark(std::string job, std::string order, std::size_t all_lines)
      : job_(std::move(job)), order_(std::move(order)), all_lines_(all_lines) {}

  // Until is_claimed(), send these commands as one call, and pass on their results.
  bool is_claimed() const { return state_ == State::claimed; }
  std::vector<Bytes> claim() const;
  void on_claim(std::span<const Bytes> results);
  const Progress& before() const { return before_; }  // of the earlier runs

  // The fence for the lines of the next call.
  booking::Fence fence() const { return {job_, token_}; }
  // The last commands of that call, which record the progress.
  std::vector<Bytes> move(const Progress& progress) { return move_from(token_++, progress); }
  // Whether the call with these last results has acted.
  static bool has_moved(std::span<const Bytes> results);
  // The fence that counts after a call that has acted, given its last result.
  static booking::Fence fence_after(const Bytes& result);

 private:
  enum class State : std::uint8_t { unread, read, claimed };

  void read(const booking::JobView& job);
  std::vector<Bytes> move_from(booking::Token token, const Progress& progress) const;

  const std::string job_, order_;
  const std::size_t all_lines_;
  State state_ = State::unread;
  booking::Token token_ = 0;
  Progress before_;
};

}  // namespace breakwater
