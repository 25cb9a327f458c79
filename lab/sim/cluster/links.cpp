#include "lab/sim/cluster/links.hpp"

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

std::vector<std::uint64_t> Links::arrivals(Link link, std::size_t bytes) {
  const std::uint64_t now_ms = context_.now_ms();
  if (is_cut(link)) {
    ++context_.counts["message-cut"];
    return {};
  }
  if (draw_loss()) {
    ++context_.counts["message-lost"];
    return {};
  }
  if (bytes > 0 && is_thin(link.second)) {
    Bottleneck& queue = thin_.at(link.second);
    queue.free_at_us = std::max(queue.free_at_us, 1000 * now_ms) + 8000 * bytes / queue.kbit_per_s;
    return {queue.free_at_us / 1000 + context_.options.max_delay_ms};
  }
  const bool repeated = context_.random.percent(duplicate_percent_);
  if (repeated) ++context_.counts["message-repeated"];
  std::vector<std::uint64_t> times = {now_ms + draw_delay_ms()};
  if (repeated) times.push_back(now_ms + draw_delay_ms());
  const auto clogged = clogged_until_ms_.find(link);
  if (clogged == clogged_until_ms_.end() || clogged->second <= now_ms) return times;
  ++context_.counts["message-clogged"];
  for (std::uint64_t& time : times) time = std::max(time, clogged->second + context_.random.below(10));
  return times;
}

}  // namespace breakwater::sim
