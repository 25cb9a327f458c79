#include "pbft/liveness/back_off.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater::pbft {

namespace {

bool doubles_after_failure() { return !mutant(Mutant::no_back_off); }

}  // namespace

// A round goes on across views. If each view began a new one, a long round would never end.
void BackOff::enter_view(const RequestQueue& requests, std::uint64_t now) {
  entered_at_ = now;
  forget_served(requests, now);
  if (round_.empty()) round_ = requests.first_of_each_client();
}

void BackOff::tick_in_view(const RequestQueue& requests, std::uint64_t now) {
  forget_served(requests, now);
  if (!round_.empty() || timeout_ == shortest_ || now < awaiting_retries_until_) return;
  round_ = requests.first_of_each_client();
  // If nobody waits, the next client must not pay for the views that failed before it came.
  timeout_ = round_.empty() ? shortest_ : std::max(timeout_ / 2, shortest_);
}

void BackOff::leave_view(bool has_failed, std::uint64_t now) {
  if (!doubles_after_failure()) return;
  if (has_failed || needs_more_time(now)) timeout_ = std::max(std::min(2 * timeout_, longest_), shortest_);
}

void BackOff::forget_served(const RequestQueue& requests, std::uint64_t now) {
  if (now < awaiting_retries_until_) return;
  std::erase_if(round_, [&](const RequestKey& key) { return !requests.holds(key); });
}

}  // namespace breakwater::pbft
