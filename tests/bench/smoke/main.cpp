// Runs the normal case in one process, without faults, sockets or real signatures. Every run is the same, so
// scripts/dev/bench-smoke can count its instructions.
#include <iostream>

#include "core/assert.hpp"
#include "core/text/whole_number.hpp"
#include "lab/sim/cluster/cluster.hpp"
#include "replica/engine_descriptor.hpp"

using namespace breakwater;

// Reserves `commands` suites. Aborts the program unless each is accepted.
static void run_normal_case(const EngineDescriptor& engine, std::uint32_t commands) {
  constexpr std::uint32_t kOutstanding = 16;
  constexpr std::uint64_t kTimeoutMs = 60'000;  // of virtual time
  sim::ClusterOptions options;
  options.engine = engine.name;
  options.replicas = engine.min_replicas;
  options.checkpoint_interval = 128;
  options.log_window = 512;
  options.checks_all_invariants = false;
  options.whole_rounds = true;
  sim::Cluster world(options);
  world.clients().submit(0, booking::Open{"V", "A", commands, {}});
  BW_ASSERT(world.run_until([&] { return world.all_answered(); }, kTimeoutMs));
  std::uint32_t sent = 0, answered = 0;
  while (answered < commands) {
    for (; sent < commands && sent - answered < kOutstanding; ++sent) {
      const std::uint32_t desk = 1 + sent % sim::kDesks;
      world.clients().submit(desk, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(1 + sent)});
    }
    const auto next_is_answered = [&] { return world.clients().submission(1 + answered).result.has_value(); };
    BW_ASSERT(world.run_until(next_is_answered, kTimeoutMs));
    BW_ASSERT(world.clients().submission(1 + answered).result->accepted);
    ++answered;
  }
}

int main(int count, char** words) {
  const EngineDescriptor* const engine = count == 3 ? find_engine(words[1]) : nullptr;
  const std::uint64_t commands = count == 3 ? whole_number(words[2]).value_or(0) : 0;
  if (engine == nullptr || commands == 0 || commands > 1'000'000) {
    std::cerr << "usage: bench_smoke ENGINE COMMANDS\n";
    return 2;
  }
  run_normal_case(*engine, static_cast<std::uint32_t>(commands));
  return 0;
}
