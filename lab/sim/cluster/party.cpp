#include "lab/sim/cluster/party.hpp"

namespace breakwater::sim {

using std::chrono::milliseconds;

Party::Clock::time_point Party::now() {
  if (!is_working_) return std::max(clock_, kBoot + milliseconds(context_.now_ms()));

  const WorkMeter::Counts counts = meter_.take();
  if (counts.curve_operations + counts.cached_signatures == 0) return clock_;
  const InputWork work{.signatures = counts.curve_operations, .cached_signatures = counts.cached_signatures};
  return clock_ += std::chrono::nanoseconds(work.price() - InputWork{}.price());
}

std::uint64_t Party::ms_of(Clock::time_point time) {
  return time <= kBoot ? 0 : static_cast<std::uint64_t>((time - kBoot) / milliseconds(1));
}

void Party::as_party(const std::function<void()>& work) {
  if (is_working_) return work();
  clock_ = now();
  meter_.take();
  is_working_ = true;
  work();
  now();
  is_working_ = false;
}

// Under `whole_rounds`, a party reads all input of one millisecond before it acts, as a busy process does.
void Party::on_input() {
  if (context_.options.whole_rounds || is_working_) wake();
  else run();
}

void Party::resume() {
  paused_until_ms_ = 0;
  wake();
}

void Party::schedule(std::uint64_t ms) {
  if (ms >= scheduled_ms_) return;
  scheduled_ms_ = ms;
  context_.scheduler.at(ms, [this, ms] {
    if (scheduled_ms_ != ms) return;
    scheduled_ms_ = kNever;
    run();
  });
}

void Party::run() {
  const std::uint64_t now_ms = context_.now_ms(), free_ms = std::max(ms_of(clock_), paused_until_ms_);
  if (now_ms < free_ms) return schedule(free_ms);

  // The scheduler counts milliseconds, so a timer that ends within this one moves the clock.
  if (timer_ != Clock::time_point::max() && ms_of(timer_) <= now_ms) clock_ = std::max(clock_, timer_);
  Clock::time_point began;
  as_party([&] {
    began = clock_;
    timer_ = run_round();
  });
  if (timer_ == Clock::time_point::max()) return;

  // A timer that this round has not served must not stop time.
  const bool is_stuck = timer_ <= began && clock_ == began;
  schedule(std::max(ms_of(timer_), is_stuck ? now_ms + 1 : now_ms));
}

}  // namespace breakwater::sim
