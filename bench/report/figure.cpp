#include "bench/report/figure.hpp"

#include <fmt/format.h>

#include <cmath>

namespace breakwater::bench {

std::string figure(double value) {
  const double size = std::abs(value);
  return fmt::format("{:.{}f}", value, size < 0.995 ? 2 : size < 99.5 ? 1 : 0);
}

std::string whole(double value) {
  std::string digits = std::to_string(std::llround(value));
  for (std::size_t at = digits.size(); at > (value < 0 ? 4u : 3u);) digits.insert(at -= 3, ",");
  return digits;
}

std::string ms(double us) { return figure(us / 1000); }

std::string percent(double share) { return fmt::format("{} %", std::lround(share * 100)); }

std::string factor(double value) { return fmt::format("{:.2f}", std::round(value * 1000) / 1000); }

std::string group_name(std::string_view engine_title, double replicas) {
  return fmt::format("{}, {} replicas", engine_title, replicas);
}

bool is_useful_interval(double low, double high) { return low > 0 && high <= 100 * low; }

std::string factor_interval(double low, double high, double samples) {
  return samples > 1 && is_useful_interval(low, high) ? factor(low) + " to " + factor(high) : kUselessInterval;
}

}  // namespace breakwater::bench
