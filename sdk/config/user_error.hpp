// The error that a command reports to its user.
#pragma once

#include "breakwater/error.hpp"

namespace breakwater {

// A user's mistake or a broken environment: one line that names the problem and how to fix it. run() catches it once,
// and exits with code 2.
struct UserError : Error {
  explicit UserError(const std::string& message, ErrorCode why = ErrorCode::environment) : Error(why, message) {}
};

}  // namespace breakwater
