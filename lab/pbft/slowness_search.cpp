// Searches for the moves with which f Byzantine replicas, and lying clients, leave correct clients the least throughput
// (docs/design/timing.md, "The search for slowness").
#include <map>
#include <ranges>

#include "lab/lab_descriptor.hpp"
#include "lab/pbft/slowest.hpp"
#include "lab/pbft/throughput.hpp"

namespace breakwater::adversary {

namespace {

// Coordinate descent over the digits of SlowMoves: changes one move at a time, and keeps each change that lowers the
// cost, until none does. So it may miss a worse attack.
std::uint64_t descend(std::uint64_t best, const std::function<double(std::uint64_t)>& cost) {
  for (std::uint64_t before = UINT64_MAX; std::exchange(before, best) != best;) {
    std::uint64_t place = 1;
    for (const auto& values : std::views::reverse(SlowMoves::kValues)) {
      const std::uint64_t others = best - best / place % 10 * place;
      for (std::uint64_t digit = 0; digit < values.size(); ++digit) {
        if (cost(others + digit * place) < cost(best)) best = others + digit * place;
      }
      place *= 10;
    }
  }
  return best;
}

}  // namespace

std::vector<SlowAttack> search_slowness(std::uint32_t replicas, const OnSlowAttack& on_trial) {
  const double calm_per_s = sim::measure_throughput({replicas}).calls_per_s;

  std::vector<SlowAttack> worst;
  // Each search goes on from where the last has ended, because most moves help with any clients.
  std::uint64_t best = 0;
  for (std::size_t clients = 0; clients < sim::kClientAttackTexts.size(); ++clients) {
    std::map<std::uint64_t, SlowAttack> tried;
    const auto kept_by = [&](std::uint64_t moves) {
      if (const auto known = tried.find(moves); known != tried.end()) return known->second.kept;
      const sim::ThroughputTrial trial{replicas, "slowest:moves=" + std::to_string(moves),
                                       static_cast<sim::ClientAttack>(clients)};
      const SlowAttack& attack =
          tried[moves] = {sim::measure_throughput(trial).calls_per_s / calm_per_s, trial.strategy,
                          SlowMoves::from_digits(moves).describe(), std::string(sim::kClientAttackTexts[clients])};
      on_trial(attack);
      return attack.kept;
    };
    best = descend(best, kept_by);
    worst.push_back(tried.at(best));
  }
  return worst;
}

}  // namespace breakwater::adversary
