// Draws the faults of real stores.
#include "lab/scenario/draw/draft.hpp"

namespace breakwater::scenario {

namespace {

using sim::FileDamage;
using IfFatal = fault::DamageFiles::IfFatal;
using State = fault::DamageFiles::State;

// Each seed has its own mix of the ways, in which flips are the most common.
std::vector<FileDamage> draw_ways(Random& random) {
  std::vector<FileDamage> ways(3, FileDamage::flip);
  for (std::size_t way = 0; way < fault::DamageFiles::kWays.size(); ++way) {
    if (random.percent(35)) ways.push_back(static_cast<FileDamage>(way));
  }
  return ways;
}

// One or more hits at once. Then the replica starts again or scrubs, maybe without room or power, or on a thin link.
void draw_strike(Draft& d, const std::vector<FileDamage>& ways, ReplicaId replica, IfFatal if_fatal, std::uint64_t ms) {
  Random& random = d.random;
  const auto state = static_cast<State>(random.below(fault::DamageFiles::kStates.size()));
  if (random.percent(10)) d.add(ms, fault::NoRoom{replica});
  if (random.percent(15)) d.add(ms, fault::ThinLink{replica, std::uint64_t{8} << random.below(4)});
  if (random.percent(15)) d.add(ms, fault::PowerCut{replica, random.below(6)});
  for (std::uint64_t hits = random.percent(60) ? 1 : random.between(2, 4); hits > 0; --hits)
    d.add(ms, fault::DamageFiles{replica, ways[random.below(ways.size())], state, if_fatal, random.next()});

  const std::uint64_t later = ms + random.below(state == State::running ? 3000 : 300);
  if (state == State::running)
    d.add(later, random.percent(85) ? fault::Fault(fault::Scrub{replica}) : fault::Crash{replica});
  for (const std::uint64_t wait_ms : {1, 400}) d.add(later + wait_ms, fault::RestartAll{});
  d.faults_end_ms = std::max(d.faults_end_ms, later + 400);
}

}  // namespace

void draw_file_faults(Draft& draft) {
  sim::ClusterOptions& o = draft.options;
  Random& random = draft.random;
  o.real_stores = true;
  if (!draft.one_in(32)) o.log_blocks = 8u << random.below(4);
  if (draft.one_in(2)) {  // with the product's rare checkpoints, a log is flushed mostly because it is full
    o.checkpoint_interval = ProtocolSettings().checkpoint_interval;
    o.log_window = ProtocolSettings().log_window;
    o.archive_retention.reset();
  }

  const std::vector<FileDamage> ways = draw_ways(random);
  // A group that has lost too many stores shows only safety, and its lost replicas show nothing more.
  const IfFatal if_fatal = draft.one_in(5) ? IfFatal::stays : IfFatal::passes;
  for (std::uint64_t left = random.between(2, 12); left > 0; --left) {
    std::uint64_t ms = random.below(kFaultPhaseMs);
    ReplicaId replica = draft.any_replica();
    const bool goes_round = random.percent(30);
    for (std::uint64_t strikes = random.between(1, goes_round ? o.replicas : 3); strikes > 0; --strikes) {
      draw_strike(draft, ways, replica, if_fatal, ms);
      if (goes_round) replica = ReplicaId(replica.next().value % o.replicas);
      else ms += random.below(1000);
    }
  }
  for (std::uint64_t left = random.below(4); left > 0; --left) {
    const std::uint64_t ms = random.below(kFaultPhaseMs);
    draft.add(ms, fault::PowerCut{draft.any_replica(), random.below(20)}, fault::RestartAll{}, 300, 2000);
  }
}

}  // namespace breakwater::scenario
