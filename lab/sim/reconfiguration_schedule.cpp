#include "lab/sim/reconfiguration_schedule.hpp"

#include <fmt/format.h>

namespace breakwater::sim {

namespace {

constexpr std::uint64_t kCrashSteps = 5;  // prepare, commit, last checkpoint, new configuration, keys
constexpr std::uint32_t kLeaver = 1, kNewcomer = 4;

}  // namespace

ReconfigurationSchedule reconfiguration_schedule(std::uint32_t number) {
  const auto digit = [&](std::uint32_t base) { return std::exchange(number, number / base) % base; };
  ReconfigurationSchedule schedule;
  schedule.byzantine_id = digit(2) == 0 ? 0 : 3;  // the primary, or a backup
  const std::uint32_t first_correct = schedule.byzantine_id == 0 ? 1 : 0;
  schedule.gets_commits = digit(8) << first_correct;
  schedule.gets_byzantine_vote = digit(8) << first_correct;
  schedule.vote_delivered_from = digit(8) << first_correct;
  if (const std::uint32_t crash = digit(1 + 3 * kCrashSteps); crash > 0) {
    schedule.crash = {first_correct + (crash - 1) % 3, (crash - 1) / 3};
  }
  return schedule;
}

void apply_reconfiguration_schedule(Cluster& world, const ReconfigurationSchedule& schedule) {
  world.group_changes().start({.add = {kNewcomer}, .remove = {kLeaver}});
  world.network().filter([&world, schedule, last = std::optional<adversary::Range>()](ReplicaId from, ReplicaId to,
                                                                                      const Message& m) mutable {
    const auto has = [](std::uint32_t set, ReplicaId id) { return (set >> id.value & 1) != 0; };
    if (!last && may_end_configuration(world.group().engine().lab.messages.proposed_batch(m))) {
      last = adversary::subject_of(m).slots;
      if (schedule.crash) world.host(schedule.crash->replica).condition().fail_commit(schedule.crash->skip);
    }
    if (!last || to.value == schedule.byzantine_id || to.value == kNewcomer) return true;
    if (chain_body<EndVote>(m) != nullptr || chain_body<ChainResponse>(m) != nullptr) {
      return from.value == schedule.byzantine_id ? has(schedule.gets_byzantine_vote, to)
                                                 : has(schedule.vote_delivered_from, from);
    }
    const bool decides = m.kind() == MessageKind::commit || m.kind() == MessageKind::decided_slot;
    return !decides || adversary::subject_of(m).slots != last || has(schedule.gets_commits, to);
  });
}

std::string describe(const ReconfigurationSchedule& schedule) {
  const auto list = [](std::uint32_t set) {
    std::string ids;
    for (std::uint32_t id = 0; id < kNewcomer; ++id) ids += (set >> id & 1) != 0 ? fmt::format(" {}", id) : "";
    return ids.empty() ? " nobody" : ids;
  };
  return fmt::format(
      "at the reconfiguration: commits reach{}; the liar's end vote reaches{}; end votes arrive from{}{}",
      list(schedule.gets_commits), list(schedule.gets_byzantine_vote), list(schedule.vote_delivered_from),
      schedule.crash ? fmt::format("; then replica {} will crash in its transaction number {} from now",
                                   schedule.crash->replica, schedule.crash->skip + 1)
                     : "");
}

}  // namespace breakwater::sim
