#include "bench/normal_case.hpp"

#include "core/assert.hpp"
#include "faults/sim/cluster/cluster.hpp"

namespace breakwater::bench {

namespace {
constexpr std::uint64_t kTimeoutMs = 60'000;  // of virtual time
}

void run(const NormalCase& normal) {
  sim::ClusterOptions options;
  options.engine = normal.engine;
  options.replicas = normal.replicas;
  options.checkpoint_interval = 128;
  options.log_window = 512;
  options.checks_all_invariants = false;
  options.whole_rounds = true;
  sim::Cluster world(options);
  world.submit(0, booking::Open{"V", "A", normal.commands, {}});
  BW_ASSERT(world.run_until([&] { return world.all_answered(); }, kTimeoutMs));
  std::uint32_t sent = 0, answered = 0;
  while (answered < normal.commands) {
    for (; sent < normal.commands && sent - answered < normal.outstanding; ++sent) {
      const std::uint32_t desk = 1 + sent % sim::Cluster::kDesks;
      world.submit(desk, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(1 + sent)});
    }
    const auto next_is_answered = [&] { return world.submission(1 + answered).result.has_value(); };
    BW_ASSERT(world.run_until(next_is_answered, kTimeoutMs));
    BW_ASSERT(world.submission(1 + answered).result->accepted);
    ++answered;
  }
}

}  // namespace breakwater::bench
