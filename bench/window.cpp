#include "bench/window.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "bench/report/figure.hpp"

namespace breakwater::bench {

std::optional<std::string> why_invalid(const Window& w, const ValidityLimits& limits) {
  if (w.commands == 0) return "no command was answered";
  if (w.unanswered > 0) return fmt::format("{} commands were given up without an answer", w.unanswered);
  if (w.silent_replicas > 0) return fmt::format("{} replicas did not report", w.silent_replicas);
  if (w.first_view != w.last_view) {
    return fmt::format("the view or term changed from {} to {}", w.first_view, w.last_view);
  }
  if (w.lag_slots > limits.lag_slots) return fmt::format("a replica was {} slots behind", w.lag_slots);
  if (w.refused > 0) return fmt::format("{} commands were refused", w.refused);
  if (limits.open_loop) {
    const double done = static_cast<double>(w.commands);
    if (done < (1 - limits.late_share) * w.intended_commands) {
      return fmt::format("the group did not keep up: {} answers to {} commands", w.commands,
                         std::llround(w.intended_commands));
    }
  } else if (w.missing_share > limits.missing_share) {
    return fmt::format("the clients did not saturate: {} of the wanted requests were not in flight",
                       percent(w.missing_share));
  }
  if (!limits.is_synced) return "the temporary directory is in memory: nothing was synced";
  return std::nullopt;
}

void InFlightGauge::begin(Clock::time_point now, std::uint64_t wanted, std::uint64_t in_flight) {
  begun_ = last_ = now;
  missing_ = 0;
  wanted_ = wanted;
  in_flight_ = in_flight;
}

void InFlightGauge::changed(Clock::time_point now, std::uint64_t in_flight) {
  if (in_flight_ < wanted_) {
    missing_ += static_cast<double>(wanted_ - in_flight_) * std::chrono::duration<double>(now - last_).count();
  }
  last_ = now;
  in_flight_ = in_flight;
}

double InFlightGauge::missing_share(Clock::time_point now) {
  changed(now, in_flight_);
  const double all = static_cast<double>(wanted_) * std::chrono::duration<double>(now - begun_).count();
  return all > 0 ? missing_ / all : 0;
}

Spread spread_of(std::vector<double> values) {
  if (values.empty()) return {};
  std::ranges::sort(values);
  const std::size_t middle = values.size() / 2;
  const double median = values.size() % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
  return {median, values.front(), values.back()};
}

}  // namespace breakwater::bench
