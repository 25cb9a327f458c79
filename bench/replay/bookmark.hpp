// Records in the group how far the replay of a file has come, and keeps the file's requests in order.
//
// The bookmark is the lease of a job that is named after the file. The lease's candidate is the number of lines that
// have executed. Each call of the replay has lines that are fenced with one token, releases that token, and acquires
// the next one. So a call acts only directly after its predecessor, whatever the order of the requests, and the
// bookmark moves in the same slot as the lines.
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

  Bookmark(std::string job, std::size_t all_lines) : job_(std::move(job)), all_lines_(all_lines) {}

  // Until is_claimed(), send these commands as one call, and pass on their results.
  bool is_claimed() const { return state_ == State::claimed; }
  std::vector<Bytes> claim() const;
  void on_claim(std::span<const Bytes> results);
  std::size_t lines_before() const { return lines_before_; }  // that earlier runs have executed

  // The fence for the lines of the next call.
  booking::Fence fence() const { return {job_, token_}; }
  // The last commands of that call, which record that `lines` have executed. `has_look_alike` is that of OwnBookings.
  std::vector<Bytes> move(std::size_t lines, bool has_look_alike);
  // Whether the call with these last results has acted.
  static bool has_moved(std::span<const Bytes> results);
  // The fence that counts after a call that has acted, given its last result.
  static booking::Fence fence_after(const Bytes& result);

 private:
  enum class State : std::uint8_t { unread, read, claimed };

  void read(const booking::JobView& job);
  std::vector<Bytes> move_from(booking::Token token, const std::string& note) const;

  const std::string job_;
  const std::size_t all_lines_;
  State state_ = State::unread;
  booking::Token token_ = 0;
  std::size_t lines_before_ = 0;
};

}  // namespace breakwater
