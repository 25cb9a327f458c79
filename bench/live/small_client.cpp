#include "bench/live/small_client.hpp"

#include <future>

namespace breakwater {

bench::SmallClient measure_small_client(const ClusterDir& cluster, const std::string& name, BenchLoad& load,
                                        std::uint32_t calls_in_flight, const BenchTiming& timing) {
  using Clock = BenchLoad::Clock;
  Client small({.dir = cluster.dir, .client = name, .timeout = timing.timeout});
  bench::SmallClient result;
  const auto ask_until = [&](Clock::time_point end) {
    for (Clock::time_point asked = Clock::now(); asked < end; asked = Clock::now()) {
      // This command takes a slot under every engine, and leaves no booking.
      if (small.execute(booking::CheckFence{"bench", 1}).status != Client::Status::executed)
        throw ExperimentFailed("the small client got no answer");
      result.latency_us.add(static_cast<std::uint64_t>((Clock::now() - asked) / std::chrono::microseconds(1)), 1);
    }
  };
  small.execute(booking::ShowEpoch{});  // connects
  load.begin(calls_in_flight);
  load.run_until(Clock::now() + timing.warm_up);
  double alone = 0, beside = 0;
  for (std::uint32_t i = 0; i < 2 * timing.windows; ++i) {
    const bool has_small = (i + 1) % 4 >= 2;  // without, with, with, without: a growing state slows both alike
    const Clock::time_point end = Clock::now() + timing.window;
    std::future<void> asking = std::async(std::launch::async, ask_until, has_small ? end : Clock::time_point());
    load.take_window();
    load.run_until(end);
    (has_small ? beside : alone) += load.take_window().throughput_per_s();
    asking.get();
  }
  load.drain();
  if (alone == 0) throw ExperimentFailed("the busy clients got no answer within a window; raise --window-ms");
  result.share_kept = beside / alone;
  return result;
}

}  // namespace breakwater
