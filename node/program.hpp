// Describes the standard program `breakwater`, whose state machine is the booking service.
#pragma once

#include "breakwater/server.hpp"

namespace breakwater {

Program this_program();

}  // namespace breakwater
