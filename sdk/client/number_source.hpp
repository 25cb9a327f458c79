// Where a process gets its request numbers.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "core/sessions/request_number.hpp"

namespace breakwater {

// A group remembers a window of numbers for each session (core/sessions/sessions.hpp). A request whose number leaves
// the window can no longer execute, and nobody can tell whether it did before. So a number is in use from take() to
// release(), and take() never moves the window past a number that is in use. One thread.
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
  // Call this when the group says that `number` was used or spent by a process that this source does not know.
  virtual void collided(RequestNumber number) = 0;
};

}  // namespace breakwater
