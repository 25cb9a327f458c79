#include "lab/sim/network/links.hpp"

#include <algorithm>

namespace breakwater::sim {

std::uint64_t Links::draw_usual_delay_ms() {
  return context_.random.between(context_.options.min_delay_ms, context_.options.max_delay_ms);
}

std::uint64_t Links::draw_delay_ms() {
  const std::uint64_t usual = draw_usual_delay_ms();
  if (tail_percent_ == 0 || !context_.random.percent(tail_percent_)) return usual;
  ++context_.counts["long-delay"];
  return usual + context_.random.below(context_.options.tail_ms + 1);
}

Links::Arrivals Links::arrivals(Link link, std::size_t bytes, std::uint64_t now_ms) {
  if (is_cut(link)) {
    ++context_.counts["message-cut"];
    return {};
  }
  if (context_.random.percent(drop_percent_)) {
    ++context_.counts["message-lost"];
    return {};
  }
  for (const auto& [host, ms] : extra_delay_ms_) now_ms += host == link.first || host == link.second ? ms : 0;
  if (is_thin(link.second)) {
    Bottleneck& queue = thin_.at(link.second);
    queue.free_at_us = std::max(queue.free_at_us, 1000 * now_ms) + 8000 * bytes / queue.kbit_per_s;
    return {1, {queue.free_at_us / 1000 + context_.options.max_delay_ms}};
  }
  const bool repeated = context_.random.percent(duplicate_percent_);
  if (repeated) ++context_.counts["message-repeated"];
  Arrivals times{1, {now_ms + draw_delay_ms()}};
  if (repeated) times.ms[times.copies++] = now_ms + draw_delay_ms();
  const auto clogged = clogged_until_ms_.find(link);
  if (clogged == clogged_until_ms_.end() || clogged->second <= now_ms) return times;
  ++context_.counts["message-clogged"];
  for (std::uint64_t& time : std::span(times.ms).first(times.copies))
    time = std::max(time, clogged->second + context_.random.below(10));
  return times;
}

}  // namespace breakwater::sim
