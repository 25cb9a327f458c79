// The processor of one simulated replica, and the memory in which its input waits: both can run out.
#pragma once

#include <functional>
#include <optional>

#include "core/admission/admission_queue.hpp"

namespace breakwater::sim {

// Inputs wait in the production loop's intake, and are served one by one as the simulated time allows. The caller
// measures the cost of each input. One thread.
class Processor {
 public:
  using Input = std::function<void()>;
  using Entry = Intake<Input>::Entry;

  // Returns the reason if an input was refused.
  std::optional<RejectReason> accept(const Payer& payer, std::size_t bytes, Input input, std::uint64_t now_ns) {
    return intake_.push(payer, std::move(input), bytes, now_ns);
  }
  // Call this when an input from the payer's own channel proves that the payer is faulty.
  void fault(const Payer& payer, std::uint64_t now_ns) { intake_.fault(payer, now_ns); }

  // Serves as many inputs as fit into the millisecond that begins at `now_ns`. The last input may finish later.
  // `measure(input)` runs the input and returns its cost.
  template <class Measure>
  void run(std::uint64_t now_ns, const Measure& measure) {
    while (!is_busy(now_ns)) {
      std::optional<Entry> entry = intake_.take();
      if (!entry) return;
      const std::uint64_t cost = measure(*entry);
      spend(now_ns, cost);
      intake_.charge(entry->key, cost);
    }
  }

  // Work that nobody pays for, such as a tick.
  void spend(std::uint64_t now_ns, std::uint64_t cost) { busy_until_ns_ = std::max(busy_until_ns_, now_ns) + cost; }

  // Whether the processor is busy for the whole millisecond that begins at `now_ns`.
  bool is_busy(std::uint64_t now_ns) const { return busy_until_ns_ >= now_ns + kMillisecond; }
  std::uint64_t busy_until_ns() const { return busy_until_ns_; }
  bool has_input() const { return !intake_.empty(); }

 private:
  static constexpr std::uint64_t kMillisecond = 1'000'000;

  Intake<Input> intake_;
  std::uint64_t busy_until_ns_ = 0;
};

}  // namespace breakwater::sim
