// Lets the encoders, the command line and the tests treat all kinds of commands alike.
#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>

#include "breakwater/booking.hpp"

namespace breakwater::booking {

using detail::Effect, detail::Field, detail::Kind;

inline constexpr std::uint8_t kGuardNumber = 7;  // the kind byte of a guard; no command may have it

template <class C, class... Others>
concept OneOf = (std::is_same_v<C, Others> || ...);

// Calls `visit` with the type of each command.
void for_each_kind(const auto& visit) {
  [&]<class... C>(std::variant<C...>*) { (visit(std::type_identity<C>{}), ...); }(static_cast<Command*>(nullptr));
}

const Kind& describe_kind(const Command& command);
std::string_view kind_of(const Command& command);  // as on the command line: "open", ..., "assign-shard", ...
Guard guard_of(const Command& command);            // empty for kinds that take no guard

// Views into the command. Each is empty if the command has no such name.
struct PeekedNames {
  std::string_view booking, first_voyage, suite_class;
};

// Reads the names of a reserve, hold, confirm, prolong or cancel. It checks nothing, so they may be invalid.
PeekedNames peek_names(ByteView command);

}  // namespace breakwater::booking
