#include "replica/window_history.hpp"

#include <algorithm>

namespace breakwater {

// A state that has slots but no history comes from protocol version 5, which kept nothing after a deadline. That counts
// as a window of zero.
bool WindowHistory::note(std::uint64_t window_us, AgreedTime before, AgreedTime now) {
  if (window_us == window_us_) return false;
  if (before == AgreedTime()) first_slot_ = now;
  else note_deadline(before.plus(window_us_ == 0 ? window_us : window_us_));
  window_us_ = window_us;
  return true;
}

void WindowHistory::note_deadline(AgreedTime deadline) {
  AgreedTime& last = last_deadlines_[window_us_];
  last = std::max(last, deadline);
}

// It is as if those calls had executed under a window of zero.
void WindowHistory::set_time_back(AgreedTime to) {
  first_slot_ = std::min(first_slot_, to);
  last_deadlines_[0] = std::max(last_deadlines_[0], to);
}

bool WindowHistory::may_have_forgotten(AgreedTime deadline, AgreedTime now) const {
  if (deadline < first_slot_ || now <= deadline) return false;
  const std::uint64_t age_us = now.value - deadline.value;
  const auto was_too_short = [&](const auto& earlier) { return age_us > earlier.first && deadline <= earlier.second; };
  return age_us > window_us_ || std::ranges::any_of(last_deadlines_, was_too_short);
}

Bytes WindowHistory::encoded() const {
  Writer out;
  out.u64(first_slot_.value).u64(window_us_);
  for (const auto& [window_us, deadline] : last_deadlines_) out.u64(window_us).u64(deadline.value);
  return out.take();
}

bool WindowHistory::load(ByteView bytes) {
  Reader in(bytes);
  first_slot_ = AgreedTime(in.u64());
  window_us_ = in.u64();
  while (!in.failed() && in.remaining() > 0) last_deadlines_.insert({in.u64(), AgreedTime(in.u64())});
  return in.finished();
}

}  // namespace breakwater
