#include "bench/report/figure.hpp"

#include <fmt/format.h>

#include <cmath>

namespace breakwater::bench {

std::string figure(double value) {
  const double size = std::abs(value);
  return fmt::format("{:.{}f}", value, size < 0.995 ? 2 : size < 99.5 ? 1 : 0);
}

std::string percent(double share) { return fmt::format("{} %", std::lround(share * 100)); }

}  // namespace breakwater::bench
