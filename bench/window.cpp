#include "bench/window.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "bench/estimate.hpp"
#include "core/text/plural.hpp"

namespace breakwater::bench {

std::optional<std::string> why_invalid(const Window& w, const ValidityLimits& limits) {
  if (w.commands == 0) return "no command was answered";
  if (w.unanswered > 0) return plural(w.unanswered, "command was", "commands were") + " given up without an answer";
  if (w.silent_replicas > 0) return plural(w.silent_replicas, "replica") + " did not report";
  if (w.unplanned_view_changes > 0) return "the view or term changed, and that was not planned";
  if (w.lag_slots > limits.lag_slots) return fmt::format("a replica was {} slots behind", w.lag_slots);
  if (w.refused > 0) return plural(w.refused, "command was", "commands were") + " refused";
  if (limits.open_loop && static_cast<double>(w.commands) < (1 - limits.late_share) * w.intended_commands) {
    return fmt::format("the group did not keep up: {} to {}", plural(w.commands, "answer"),
                       plural(std::llround(w.intended_commands), "command"));
  }
  if (!limits.is_synced) return "the temporary directory is in memory: nothing was synced";
  return std::nullopt;
}

Spread spread_of(std::vector<double> values) {
  if (values.empty()) return {};
  std::ranges::sort(values);
  const std::size_t middle = values.size() / 2;
  const double median = values.size() % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
  return {median, values.front(), values.back(), estimate_of(values).value};
}

}  // namespace breakwater::bench
