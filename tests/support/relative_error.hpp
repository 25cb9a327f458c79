// For comparing floating-point results. BOOST_CHECK_CLOSE of Boost 1.74 does not compile with clang 22.
#pragma once

#include <cmath>

namespace breakwater::testing {

inline double relative_error(double actual, double expected) {
  return actual == expected ? 0 : std::abs(actual / expected - 1);  // 0 may be expected
}

}  // namespace breakwater::testing
