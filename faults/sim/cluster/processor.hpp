// The processor of one simulated replica, and the memory in which its input waits: both can run out.
#pragma once

#include <functional>
#include <optional>

#include "core/admission/admission_queue.hpp"

namespace breakwater::sim {

// Inputs wait in the production loop's admission queue, and are served one by one as the simulated time allows. The
// caller measures the cost of each input. One thread.
class Processor {
 public:
  using Input = std::function<void()>;
  using Entry = AdmissionQueue<Input>::Entry;

  // A simulated flooder stays connected, which is the harder case.
  AdmissionQueue<Input>& queue() { return admission_queue_; }
  void accept(const Principal& principal, std::size_t bytes, Input input, std::uint64_t now_ns) {
    const auto now = static_cast<std::int64_t>(now_ns);
    if (admission_queue_.admits(principal, bytes, now)) admission_queue_.push(principal, std::move(input), bytes, now);
  }
  // The running input calls this if it has passed the cheap checks.
  void checked(std::size_t signatures, bool was_useful) {
    work_.signatures = signatures;
    was_useful_ = was_useful;
  }

  // Serves as many inputs as fit into the millisecond that begins at `now_ns`. The last input may finish later.
  // `measure(input)` runs the input and returns its cost.
  template <class Measure>
  void run(std::uint64_t now_ns, const Measure& measure) {
    const auto now = static_cast<std::int64_t>(now_ns);
    while (!is_busy(now_ns)) {
      std::optional<Entry> entry = admission_queue_.take(now);
      if (!entry) return;
      work_ = {entry->item.bytes};
      was_useful_ = false;
      const std::uint64_t cost = measure(entry->item.item);
      spend(now_ns, cost);
      admission_queue_.charge(entry->key, static_cast<std::int64_t>(cost));
      if (!was_useful_) admission_queue_.drain(entry->key, work_, now);
    }
  }

  // Work that is charged to no principal, such as a tick.
  void spend(std::uint64_t now_ns, std::uint64_t cost) { busy_until_ns_ = std::max(busy_until_ns_, now_ns) + cost; }

  // Whether the processor is busy for the whole millisecond that begins at `now_ns`.
  bool is_busy(std::uint64_t now_ns) const { return busy_until_ns_ >= now_ns + kMillisecond; }
  std::uint64_t busy_until_ns() const { return busy_until_ns_; }
  bool has_input() const { return !admission_queue_.empty(); }

 private:
  static constexpr std::uint64_t kMillisecond = 1'000'000;

  AdmissionQueue<Input> admission_queue_;
  InputWork work_;  // for the running input
  bool was_useful_ = false;
  std::uint64_t busy_until_ns_ = 0;
};

}  // namespace breakwater::sim
