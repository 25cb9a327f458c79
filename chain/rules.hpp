// The versions of the rules that a configuration can name. Every group can run version 1.
#pragma once

#include <cstdint>

namespace breakwater {

// Under rules 2, a PBFT backup takes a client's notice in place of its signature, and a primary sends a proposal before
// it stores it. An older program could follow neither.
inline constexpr std::uint32_t kRulesWithNotices = 2;
// Rules 3 add booking commands (booking/command_kind.hpp).

}  // namespace breakwater
