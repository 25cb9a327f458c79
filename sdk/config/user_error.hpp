// The error that a command reports to its user.
#pragma once

#include <expected>

#include "breakwater/error.hpp"

namespace breakwater {

// A user's mistake or a broken environment, as one line with the problem and the fix. run() turns it into exit code 2.
struct UserError : Error {
  explicit UserError(const std::string& message, ErrorCode why = ErrorCode::environment) : Error(why, message) {}
  UserError passing_if(bool condition) && {
    is_transient = condition;
    return std::move(*this);
  }

  bool is_transient = false;  // the cause may go away, so a long-running process waits and tries again
};

// Returns the value of `result`, or throws its error as a UserError. The error is a string, or has a `message`.
template <class T, class E>
T or_throw(std::expected<T, E> result) {
  if (result) return *std::move(result);
  if constexpr (std::is_same_v<E, std::string>) throw UserError(result.error());
  else throw UserError(result.error().message);
}

}  // namespace breakwater
