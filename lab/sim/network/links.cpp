#include "lab/sim/network/links.hpp"

#include <algorithm>

namespace breakwater::sim {

Links::Links(Context& context) : context_(context) {
  state.now_ms = [&context] { return context.now_ms(); };
  state.draw_below = [&context](std::uint64_t limit) { return context.random.below(limit); };
}

std::uint64_t Links::draw_usual_delay_ms() {
  return context_.random.between(context_.options.min_delay_ms, context_.options.max_delay_ms);
}

std::uint64_t Links::draw_delay_ms() {
  const std::uint64_t usual = draw_usual_delay_ms();
  if (tail_percent_ == 0 || !context_.random.percent(tail_percent_)) return usual;
  ++context_.counts["long-delay"];
  return usual + context_.random.below(context_.options.tail_ms + 1);
}

Links::Arrivals Links::arrivals(LinkState::Link link, std::size_t bytes, std::uint64_t now_ms) {
  if (state.is_cut(link)) {
    ++context_.counts["message-cut"];
    return {};
  }
  if (context_.random.percent(drop_percent_)) {
    ++context_.counts["message-lost"];
    return {};
  }
  if (const std::uint64_t kbit_per_s = state.kbit_per_s_to(link.second); kbit_per_s > 0) {
    std::uint64_t& free_at_us = free_at_us_[link.second];
    free_at_us = std::max(free_at_us, 1000 * now_ms) + 8000 * bytes / kbit_per_s;
    return {1, {free_at_us / 1000 + context_.options.max_delay_ms}};
  }
  const bool repeated = context_.random.percent(duplicate_percent_);
  if (repeated) ++context_.counts["message-repeated"];
  Arrivals times{1, {now_ms + draw_delay_ms()}};
  if (repeated) times.ms[times.copies++] = now_ms + draw_delay_ms();
  const std::uint64_t clogged_until_ms = state.clogged_until_ms(link);
  if (clogged_until_ms <= now_ms) return times;
  ++context_.counts["message-clogged"];
  for (std::uint64_t& time : std::span(times.ms).first(times.copies))
    time = std::max(time, clogged_until_ms + context_.random.below(10));
  return times;
}

}  // namespace breakwater::sim
