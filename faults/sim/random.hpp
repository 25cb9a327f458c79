// The only source of randomness in a simulated world.
#pragma once

#include "core/random.hpp"

namespace breakwater::sim {

using breakwater::Random;

}  // namespace breakwater::sim
