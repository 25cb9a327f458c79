// A quick look at a command, for prefetching.
#pragma once

#include <string_view>

#include "breakwater/types.hpp"

namespace breakwater::booking {

// Views into the command. Each is empty if the command has no such name.
struct PeekedNames {
  std::string_view booking, first_voyage, suite_class;
};

// Reads the names of a reserve, hold, confirm, prolong or cancel. It checks nothing, so they may be invalid.
PeekedNames peek_names(ByteView command);

}  // namespace breakwater::booking
