#include "bench/live/run_case.hpp"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <future>

#include "app/admin/interrupts.hpp"
#include "app/admin/progress.hpp"
#include "app/admin/temporary_directory.hpp"
#include "bench/live/case_cluster.hpp"
#include "bench/live/group_meter.hpp"

namespace breakwater {

namespace {

// Applies the load until a quorum has left the first view. Returns how many seconds that took.
double outlast_first_primary(const ClusterDir& cluster, BenchLoad& load, std::uint32_t calls) {
  using namespace std::chrono_literals;
  StatusSampler sampler(cluster);
  const auto has_left = [](const auto& report) { return report.second.view > ViewNumber(0); };
  const auto begun = BenchLoad::Clock::now();
  const auto deadline = begun + std::chrono::milliseconds(cluster.config.protocol.primary_term_ms) + 30s;
  load.begin(calls);
  do {
    if (BenchLoad::Clock::now() > deadline) throw ExperimentFailed("the slow primary still leads, long after its term");
    sampler.ask();
    load.run_until(BenchLoad::Clock::now() + 100ms, [&] { sampler.receive(); });
  } while (std::ranges::count_if(sampler.latest(), has_left) < cluster.quorums().quorum);
  const std::chrono::duration<double> led = BenchLoad::Clock::now() - begun;
  load.drain();
  return led.count();
}

// It may make a few thousand more than `bookings`.
void preload_bookings(const ClusterDir& cluster, std::uint32_t bookings) {
  using namespace std::chrono_literals;
  constexpr std::uint32_t kBundle = 64, kCalls = 32;
  BenchLoad load(cluster,
                 {.workload = {.payload_bytes = 26, .prefix = "S"}, .bundle = kBundle, .idempotency_keys = false});
  ProgressLine progress("preloaded bookings", bookings);
  for (load.begin(kCalls); load.totals().accepted < bookings; progress.show(load.totals().accepted)) {
    load.run_until(BenchLoad::Clock::now() + 10ms);
    if (load.totals().unknown > 0) throw ExperimentFailed("the group did not answer while it was filled");
  }
  load.drain();
}

// Measures what one small client costs the busy ones, and how long it waits beside them. In one window of each pair,
// the desk `name` has one request in flight. The load must not use that desk.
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

}  // namespace

bool is_on_a_disk(const std::filesystem::path& dir) {
  struct statfs where{};
  return ::statfs(dir.c_str(), &where) == 0 && where.f_type != TMPFS_MAGIC && where.f_type != RAMFS_MAGIC;
}

bench::Measurement measure_case(const bench::BenchCase& bench_case, const BenchTiming& timing,
                                const std::filesystem::path& dir) {
  const TemporaryDirectory temporary(dir);
  LoadOptions options = load_options(bench_case, timing);
  if (bench_case.has_small_client) options.clients = 10;
  const std::uint32_t desks = options.clients + (bench_case.has_small_client ? 1 : 0);
  const ClusterDir cluster = make_bench_cluster(bench_case, {desks}, dir);
  bench::Measurement measured{bench_case, {}, {}, timing.open_loop_per_s.value_or(0)};
  try {
    std::map<ReplicaId, std::string> byzantine;
    if (bench_case.slow_primary_ms > 0)
      byzantine[cluster.quorums().first] = "slow:delay_ms=" + std::to_string(bench_case.slow_primary_ms);
    const LiveGroup group(cluster, byzantine);
    if (bench_case.preload > 0) preload_bookings(cluster, bench_case.preload);
    slow_down_links(cluster, bench_case);
    BenchLoad load(cluster, options);
    if (!byzantine.empty())
      measured.slow_primary_led_s = outlast_first_primary(cluster, load, bench_case.calls_in_flight());
    BenchTiming longer = timing;  // over distance, a load needs several requests in a row to settle
    longer.warm_up += std::chrono::milliseconds(10 * bench_case.round_trip_ms);
    GroupMeter(cluster, load, group.processes()).measure(measured, longer);
    if (bench_case.has_small_client) {
      measured.small_client =
          measure_small_client(cluster, "desk-" + std::to_string(desks), load, bench_case.calls_in_flight(), timing);
    }
  } catch (const ExperimentFailed& failed) {
    if (was_interrupted()) throw;
    measured.failure = failed.what();
  }
  return measured;
}

}  // namespace breakwater
