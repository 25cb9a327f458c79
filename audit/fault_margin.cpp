#include "audit/fault_margin.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/text/plural.hpp"

namespace breakwater {

FaultMargin fault_margin(const Quorums& quorums, bool signs, std::size_t liars, std::uint32_t spare) {
  const std::uint32_t tolerated = tolerated_liars(quorums, signs);
  if (liars > tolerated) return {.is_compromised = true};
  return {.crashes_left = spare, .liars_left = std::min(spare, tolerated - static_cast<std::uint32_t>(liars))};
}

std::string margin_text(const FaultMargin& margin) {
  if (margin.crashes_left == 0) return "no further fault";
  const std::string crashes =
      fmt::format("{} more {}", margin.crashes_left, margin.crashes_left == 1 ? "crash" : "crashes");
  if (margin.liars_left == 0) return crashes + ", but no new liar";
  return fmt::format("{} or {}", crashes, plural(margin.liars_left, "more liar"));
}

}  // namespace breakwater
