#include "lab/sim/plan/plan_changes.hpp"

#include <fmt/format.h>

namespace breakwater::sim {

namespace {

constexpr std::uint32_t kSpareHosts = 4;
constexpr std::uint64_t kShortRetention = 50;            // slots; more than any log window
constexpr std::uint64_t kReconfigurationPhaseMs = 2500;  // long enough for a view change
constexpr std::uint64_t kCrashSteps = 5;                 // prepare, commit, last checkpoint, new configuration, keys
constexpr std::uint32_t kLeaver = 1, kNewcomer = 4;
constexpr std::uint64_t kSchedules = 16'384;

// Adds faults at about the time at which a change reconfigures the group, which is some round trips after it begins.
void aim_at_change(Plan& plan, Random& random, std::uint64_t change_ms) {
  constexpr FaultKind kKinds[] = {FaultKind::crash_at_commit, FaultKind::crash_at_send, FaultKind::sync_error,
                                  FaultKind::disk_full,       FaultKind::isolate,       FaultKind::split,
                                  FaultKind::kill_all};
  const FaultKind kind = kKinds[random.below(std::size(kKinds))];
  const std::uint64_t at_ms = change_ms + random.below(100 + 15 * plan.options.max_delay_ms);
  const auto host = static_cast<std::uint32_t>(random.below(plan.options.hosts()));
  plan.faults.push_back({at_ms, kind, host, 0, kind == FaultKind::split ? random.next() : random.below(8)});
  const bool cuts = kind == FaultKind::isolate || kind == FaultKind::split;
  const FaultKind end = cuts                           ? FaultKind::heal
                        : kind == FaultKind::disk_full ? FaultKind::disk_freed
                                                       : FaultKind::restart;
  plan.faults.push_back({at_ms + random.between(200, 4000), end, host, 0, 0});
}

}  // namespace

void plan_changes(Plan& plan, std::uint64_t phase_ms) {
  ClusterOptions& o = plan.options;
  Random random(o.seed * 104729 + 3);
  o.may_change = o.falsifies_chain = true;
  o.spare_hosts = kSpareHosts;
  if (random.percent(40)) o.max_lag = 8;
  // With a short archive, neither a newcomer nor an audit can get the first slots. So pick seeds that are not audited.
  if (o.seed % 4 == 2) o.archive_retention = kShortRetention;
  const auto spare = [&] { return o.replicas + static_cast<std::uint32_t>(random.below(kSpareHosts)); };
  const auto founder = [&] { return static_cast<std::uint32_t>(random.below(o.replicas)); };
  const bool is_calm = plan.faults.empty();
  if (!o.byzantine.empty() && random.percent(60)) {
    const std::string strategy = o.byzantine.begin()->second;
    o.byzantine[spare()] = strategy;
  }
  for (FaultEvent& fault : plan.faults) {
    if (fault.kind != FaultKind::disk_full && fault.kind != FaultKind::disk_freed && random.percent(20))
      fault.host = spare();
  }
  const auto add = [&](std::uint64_t at_ms, FaultKind kind) {
    plan.faults.push_back({at_ms, kind, 0, static_cast<std::uint32_t>(random.below(2)), random.next()});
  };
  for (std::uint64_t left = random.between(1, 4); left > 0; --left) {
    const std::uint64_t at_ms = random.below(phase_ms);
    add(at_ms, FaultKind::change_group);
    if (random.percent(25)) add(at_ms + random.below(500), FaultKind::change_group);
    if (random.percent(30)) add(at_ms + random.below(500), FaultKind::change_client);
    if (random.percent(40)) add(at_ms + random.below(3000), FaultKind::leak_keys);
    if (is_calm) continue;
    if (random.percent(25)) plan.faults.push_back({random.below(at_ms + 500), FaultKind::wipe_disk, founder(), 0, 0});
    while (random.percent(60)) aim_at_change(plan, random, at_ms);
  }
  while (random.percent(50)) add(random.below(phase_ms), FaultKind::change_client);
}

ReconfigurationSchedule reconfiguration_schedule(std::uint32_t number) {
  const auto digit = [&](std::uint32_t base) { return std::exchange(number, number / base) % base; };
  ReconfigurationSchedule schedule;
  schedule.byzantine_id = digit(2) == 0 ? 0 : 3;  // the primary, or a backup
  const std::uint32_t first_correct = schedule.byzantine_id == 0 ? 1 : 0;
  schedule.gets_commits = digit(8) << first_correct;
  schedule.gets_byzantine_vote = digit(8) << first_correct;
  schedule.vote_delivered_from = digit(8) << first_correct;
  if (const std::uint32_t crash = digit(1 + 3 * kCrashSteps); crash > 0) {
    schedule.crash = FaultEvent{0, FaultKind::crash_at_commit, first_correct + (crash - 1) % 3, 0, (crash - 1) / 3};
  }
  return schedule;
}

void plan_reconfiguration(Plan& plan) {
  ClusterOptions& o = plan.options;
  o.reconfiguration_schedule = static_cast<std::uint32_t>((o.seed - 1) % kSchedules);
  const ReconfigurationSchedule schedule = reconfiguration_schedule(*o.reconfiguration_schedule);
  o.may_change = true;
  o.spare_hosts = 1;
  o.real_crypto = false;
  o.byzantine[schedule.byzantine_id] = "silent:from=1000000000";  // it misbehaves only by what the schedule holds back
  plan.faults.push_back({kReconfigurationPhaseMs / 2, FaultKind::restart, 0, 0, 0});
  plan.faults.push_back({kReconfigurationPhaseMs / 2, FaultKind::leak_keys, 0, 0, 0});
  plan.faults_end_ms = kReconfigurationPhaseMs;
}

void apply_reconfiguration_schedule(Cluster& world, const ReconfigurationSchedule& schedule) {
  world.group_changes().start({.add = {kNewcomer}, .remove = {kLeaver}});
  world.network().filter([&world, schedule, last = std::optional<adversary::Range>()](ReplicaId from, ReplicaId to,
                                                                                      const Message& m) mutable {
    const auto has = [](std::uint32_t set, ReplicaId id) { return (set >> id.value & 1) != 0; };
    if (!last && may_end_configuration(world.group().engine().lab.messages.proposed_batch(m))) {
      last = adversary::subject_of(m).slots;
      if (schedule.crash) world.faults().apply(*schedule.crash);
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
      schedule.crash ? "; then " + describe(*schedule.crash) : "");
}

}  // namespace breakwater::sim
