// Asks the group where its log ends.
//
// What members say of their own progress does not tell. A booking is accepted once f+1 members have executed it, or
// Raft's leader alone, and all members that answer later may still lack it. So this has the group order a command that
// changes nothing. That takes a quorum, and the command comes after every booking that was accepted before it was sent.
#pragma once

#include <atomic>

#include "breakwater/client.hpp"

namespace breakwater::feed {

// For one thread.
class LogEnd {
 public:
  // Throws Error, like Client.
  explicit LogEnd(ClientOptions options) : client_(std::move(options)) {}

  // Returns a slot that is no earlier than any booking that was accepted before the first call. Returns nothing until
  // the group has answered, so call it again and again. It does not wait.
  std::optional<std::uint64_t> poll();

 private:
  std::atomic<bool> is_asking_ = false, is_known_ = false;
  std::atomic<std::uint64_t> slot_ = 0;
  std::chrono::steady_clock::time_point next_try_;
  Client client_;  // last, so that its thread ends first
};

}  // namespace breakwater::feed
