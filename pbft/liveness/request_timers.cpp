#include "pbft/liveness/request_timers.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater::pbft {

void RequestTimers::tick(std::span<const ClientId> waiting) {
  ++in_view_;
  std::erase_if(waited_, [&](const auto& timer) { return !std::ranges::binary_search(waiting, timer.first); });
  for (const ClientId client : waiting) ++waited_[client];
  without_long_wait_ = longest_wait() < timeout() / 4 ? without_long_wait_ + 1 : 0;
  if (without_long_wait_ < timeout()) return;
  without_long_wait_ = 0;
  backed_off_ = std::max(backed_off_ / 2, shortest_);
}

void RequestTimers::close_view(bool has_failed) {
  if ((has_failed || has_starved_a_client()) && !mutant(Mutant::no_back_off))
    backed_off_ = std::min(2 * timeout(), longest_);
  waited_.clear();
  in_view_ = without_long_wait_ = 0;
}

std::uint64_t RequestTimers::timeout() const {
  constexpr std::uint64_t kRoundTripsPerTimeout = 8;  // a request needs up to three round trips, as does a view change
  return std::max(backed_off_, std::min(kRoundTripsPerTimeout * clock_.round_trip_ticks(), longest_));
}

std::uint64_t RequestTimers::waited(ClientId client) const {
  const auto timer = waited_.find(client);
  return timer == waited_.end() ? 0 : timer->second;
}

std::uint64_t RequestTimers::longest_wait() const {
  std::uint64_t longest = 0;
  for (const auto& [client, ticks] : waited_) longest = std::max(longest, ticks);
  return longest;
}

}  // namespace breakwater::pbft
