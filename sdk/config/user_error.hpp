// The error that a command reports to its user.
#pragma once

#include "breakwater/error.hpp"

namespace breakwater {

// A user's mistake or a broken environment: one line that names the problem and how to fix it. run() catches it once,
// and exits with code 2.
struct UserError : Error {
  explicit UserError(const std::string& message, ErrorCode why = ErrorCode::environment) : Error(why, message) {}
  UserError passing_if(bool condition) && {
    is_transient = condition;
    return std::move(*this);
  }

  bool is_transient = false;  // the cause may pass, so a process that runs for long waits, and tries again
};

}  // namespace breakwater
