// The rule for the names and ids that a command brings into being: none may be "." or "..". Names stand in the paths of
// URLs, and curl, browsers and proxies remove such segments (RFC 3986, §5.2.4), which makes another request of it.
//
// Whoever takes a command from a user applies this rule. The state machine does not: groups may hold such names
// already, and their logs must give the same results for ever.
#pragma once

#include <algorithm>
#include <string_view>
#include <variant>

#include "booking/command_kind.hpp"
#include "breakwater/booking.hpp"

namespace breakwater::booking {

inline constexpr const char* kDotNameRefusal =
    "a new name or id cannot be '.' or '..', because a URL cannot hold it; choose another";

inline bool is_dot_segment(std::string_view text) { return text == "." || text == ".."; }

// Whether the command may give "." or ".." as a name to something new. A command that only refers to one does not.
inline bool makes_dot_name(const Command& command) {
  const auto any = [](const std::vector<std::string>& names) { return std::ranges::any_of(names, is_dot_segment); };
  return std::visit(
      [&]<class C>([[maybe_unused]] const C& c) {
        if constexpr (OneOf<C, Reserve, Hold, Wait>) return is_dot_segment(c.booking);
        else if constexpr (OneOf<C, Party>) return any(c.bookings);
        else if constexpr (OneOf<C, Open>) return any({c.voyage, c.suite_class}) || any(c.names);
        else if constexpr (OneOf<C, Extend>) return any(c.names);
        else if constexpr (OneOf<C, AssignShard>) return any({c.shard, c.owner});
        else if constexpr (OneOf<C, Acquire>) return any({c.job, c.candidate});
        else return false;
      },
      command);
}

}  // namespace breakwater::booking
