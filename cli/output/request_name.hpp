// How the command line shows a request number.
#pragma once

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <string>

#include "core/sessions/request_number.hpp"

namespace breakwater {

// "17" in the shared session, and "40312:17" in session 40312.
inline std::string request_name(RequestNumber number) {
  if (session_of(number) == kSharedSession) return std::to_string(number.value);
  return fmt::format("{}:{}", session_of(number).value, position_of(number));
}

// A number in the shared session. Otherwise the name, because JavaScript rounds numbers above 2^53.
inline nlohmann::ordered_json request_json(RequestNumber number) {
  if (session_of(number) == kSharedSession) return number.value;
  return request_name(number);
}

}  // namespace breakwater
