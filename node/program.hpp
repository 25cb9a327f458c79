// The program `breakwater` itself.
#pragma once

#include "breakwater/server.hpp"

namespace breakwater {

// Returns the program with the booking service.
Program this_program();

}  // namespace breakwater
