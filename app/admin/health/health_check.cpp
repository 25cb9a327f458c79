#include "app/admin/health/health_check.hpp"

#include <thread>

#include "booking/commands.hpp"
#include "app/admin/process/hosts.hpp"
#include "app/admin/interrupts.hpp"

namespace breakwater {

Trial try_a_command(const Harbor& harbor, std::chrono::milliseconds patience) {
  if (is_stopped(harbor)) return Trial::not_sent;
  HarborClient client(harbor, asking_client(harbor), nullptr, HarborClient::kOne);
  std::optional<Outcome> outcome;
  client.submit({booking::encode(booking::Release{"breakwater-trial", UINT64_MAX})}, patience,
                [&](const Outcome& o) { outcome = o; });
  while (!outcome && !was_interrupted()) pump({&client});
  if (!outcome || outcome->number == RequestNumber(0)) return Trial::not_sent;
  if (outcome->status == ReplyStatus::key_refused) return Trial::key_refused;
  return outcome->status == ReplyStatus::executed ? Trial::answered : Trial::unanswered;
}

// Looks again until all that answer have this slot, or until their time is over. `group` is then the last look.
static std::set<ReplicaId> laggards_after(GroupStatus& group, SequenceNumber slot,
                                          const std::function<GroupStatus()>& look) {
  constexpr std::chrono::milliseconds kPatience{1500}, kBetweenLooks{100};
  const auto end = Client::Clock::now() + kPatience;
  for (bool is_last = false;; group = look()) {
    std::set<ReplicaId> laggards;
    for (const auto& [id, report] : group.reports) {
      if (report.executed < slot) laggards.insert(id);
    }
    if (laggards.empty() || is_last || was_interrupted()) return laggards;
    std::this_thread::sleep_for(kBetweenLooks);
    is_last = Client::Clock::now() >= end;
  }
}

Checkup check_up(const std::filesystem::path& dir, std::chrono::milliseconds patience) {
  Harbor harbor = open_harbor(dir);
  const std::uint32_t on_file = harbor.config.number;
  const auto look = [&] {
    GroupStatus group = ask_group(harbor, std::min<std::chrono::milliseconds>(patience, std::chrono::seconds(3)), true);
    if (group.later) harbor.config.move_to(*group.later);
    return group;
  };
  const GroupStatus before = look();
  const Trial trial = try_a_command(harbor, patience);
  GroupStatus group = look();
  const auto reached = [&](const GroupStatus& g) { return g.reached(harbor.quorums(), &StatusReport::executed); };
  const bool has_moved_on = before.reports.size() >= harbor.quorums().weak && reached(group) > reached(before);
  const std::set<ReplicaId> laggards =
      trial == Trial::answered ? laggards_after(group, reached(group), look) : std::set<ReplicaId>();
  Checkup checkup{harbor, on_file, asking_client(harbor), trial, has_moved_on, std::move(group), {}, {}, laggards};
  for (const auto& [id, member] : harbor.config.replicas) {
    if (checkup.group.reports.contains(id)) continue;
    checkup.processes[id] = process_of(harbor, member);
    if (is_known_to_be_local(member.host) && is_listening(member)) checkup.listening.insert(id);
  }
  return checkup;
}

}  // namespace breakwater
