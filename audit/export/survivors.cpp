#include "audit/export/survivors.hpp"

#include <algorithm>

namespace breakwater::audit {

namespace {

// An older export is no survivor, because an export cannot show that its replica has stayed down since it was made.
constexpr std::uint64_t kMaxSurvivorAgeUs = 3'600'000'000;

// The time at which the group is last known to have run. If wrong clocks have moved agreed time into the future, and
// the export was made after that, then only the batches with a possible time tell.
AgreedTime last_run_of(const LongestHistory& history, const ExportFile& file, const Chain& chain, AgreedTime now) {
  if (!is_time_ahead(file, chain, now) || time_of_last_slot(file, chain) < history.time) return history.time;
  AgreedTime last;
  for (const BatchPtr& batch : history.batches) {
    if (batch->time <= now) last = std::max(last, batch->time);
  }
  return last;
}

std::optional<std::string_view> why_votes_may_be_missing(const ExportFile& file, const AuditedGroup& group,
                                                         AgreedTime of_last_slot, AgreedTime now) {
  if (!file.has_origin())
    return "an older program made it, so it shows neither its settings nor whether its store voted";
  const Origin& origin = file.origin;
  if (origin.is_incomplete) return "its store was damaged, so it is incomplete";
  if (file.reconfigurations.size() + 1 < group.periods().size()) return "it is from an earlier configuration";
  if (!group.members().contains(file.replica) || origin.votes_in != group.latest().name())
    return "its store does not vote in the latest configuration";
  if (origin.is_old_copy) return "its store is an old copy";
  if (!file.is_authentic)
    return "its member has not signed it; export the store again on a host that still has that member's key";
  if (origin.was_live || origin.made_at < of_last_slot) return "it was made before the group had stopped for good";
  if (now > origin.made_at && now.value - origin.made_at.value > kMaxSurvivorAgeUs)
    return "it is more than an hour old, and its replica may have run since";
  return std::nullopt;
}

}  // namespace

std::set<ReplicaId> convicted_members(const std::map<std::string, ExportFile>& exports, const AuditedGroup& group) {
  std::set<ReplicaId> convicted = group.chain()->latest().configuration.with_standing(Standing::convicted);
  for (const auto& [name, file] : exports) {
    for (const Bytes& piece : file.origin.evidence) {
      if (const std::optional<ReplicaId> id = member_convicted_by(piece, group)) convicted.insert(*id);
    }
  }
  return convicted;
}

Survivors survivors_among(const std::map<std::string, ExportFile>& exports, const AuditedGroup& group,
                          const LongestHistory& history, AgreedTime now, const std::set<ReplicaId>& marked) {
  const Quorums quorums = group.chain()->latest().configuration.quorums();
  Survivors survivors;
  survivors.needed = quorums.n - quorums.quorum + 1;
  survivors.convicted = convicted_members(exports, group);
  survivors.liars = survivors.convicted;
  survivors.liars.insert(marked.begin(), marked.end());
  for (const auto& [name, file] : exports) {
    if (file.is_authentic && file.origin.is_marked_as_liar) survivors.liars.insert(file.replica);
  }

  for (const auto& [name, file] : exports) {
    if (const auto why = why_votes_may_be_missing(file, group, last_run_of(history, file, *group.chain(), now), now)) {
      survivors.others[name] = *why;
    } else if (survivors.convicted.contains(file.replica)) {
      survivors.others[name] = "its replica is convicted";
    } else if (survivors.liars.contains(file.replica)) {
      survivors.others[name] = "its replica counts as a liar";
    } else {
      survivors.members.insert(file.replica);
      survivors.last_known = std::max(survivors.last_known, file.last_decided());
      for (const Bytes& record : file.undecided)
        survivors.last_known =
            std::max(survivors.last_known, verified_undecided(record, group.latest()).value().sequence);
    }
  }
  return survivors;
}

}  // namespace breakwater::audit
