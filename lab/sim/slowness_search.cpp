#include "lab/sim/slowness_search.hpp"

#include <map>
#include <ranges>

#include "lab/pbft/slowest.hpp"

namespace breakwater::sim {

namespace {

// Coordinate descent over the digits of SlowMoves. Returns the digits with the lowest `cost` that it has found.
std::uint64_t descend(std::uint64_t best, const std::function<double(std::uint64_t)>& cost) {
  for (std::uint64_t before = UINT64_MAX; std::exchange(before, best) != best;) {
    std::uint64_t place = 1;
    for (const std::uint64_t choices : std::views::reverse(adversary::SlowMoves::kChoices)) {
      const std::uint64_t others = best - best / place % 10 * place;
      for (std::uint64_t digit = 0; digit < choices; ++digit) {
        if (cost(others + digit * place) < cost(best)) best = others + digit * place;
      }
      place *= 10;
    }
  }
  return best;
}

}  // namespace

std::vector<SlowAttack> search_slowness(std::uint32_t replicas,
                                        const std::function<void(const SlowAttack&)>& on_trial) {
  const double calm_per_s = measure_throughput({replicas}).calls_per_s;

  std::vector<SlowAttack> worst;
  for (std::size_t i = 0; i < kClientAttackTexts.size(); ++i) {
    std::map<std::uint64_t, SlowAttack> tried;
    const auto kept_by = [&](std::uint64_t moves) {
      const auto [entry, is_new] = tried.try_emplace(moves, static_cast<ClientAttack>(i), moves, 0);
      SlowAttack& attack = entry->second;
      if (!is_new) return attack.kept;
      attack.kept = measure_throughput({replicas, attack.strategy(), attack.clients}).calls_per_s / calm_per_s;
      on_trial(attack);
      return attack.kept;
    };
    // Each search goes on from where the last has ended, because most moves help with any clients.
    worst.push_back(tried.at(descend(worst.empty() ? 0 : worst.back().moves, kept_by)));
  }
  return worst;
}

}  // namespace breakwater::sim
