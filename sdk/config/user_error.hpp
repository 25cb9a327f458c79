// The error that a command reports to its user.
#pragma once

#include <stdexcept>

namespace breakwater {

// A user's mistake or a broken environment: one line that names the problem and how to fix it. Caught once, in
// app/cli/app.cpp; exit code 2.
struct UserError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace breakwater
