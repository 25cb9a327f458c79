// Where a process gets its request numbers.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "core/sessions/request_number.hpp"

namespace breakwater {

// A request number is a session and a position in it. A group remembers only a window of each session's latest numbers
// (core/sessions/sessions.hpp); an older request cannot execute, and nobody can tell whether it did. So a number is in
// use from take() to release(), and take() never moves the window past a number in use. One thread.
class NumberSource {
 public:
  virtual ~NumberSource() = default;

  // The session of the next number.
  virtual SessionId session() const = 0;
  // Returns a new number whose position is above `spent`. Returns nothing if the caller must try again later. The error
  // is one line that includes the fix.
  virtual std::expected<std::optional<RequestNumber>, std::string> take(RequestNumber spent) = 0;
  // Call this when the request is answered or given up. The caller guarantees that `number` is in use.
  virtual void release(RequestNumber number) = 0;
  // Call this when the group says that a process unknown to this source has used `number`, or gone far beyond it.
  virtual void collided(RequestNumber number) = 0;
};

}  // namespace breakwater
