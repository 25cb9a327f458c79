// Decides which exports count as survivors: those that hold every vote of a present member. This is the premise of the
// theorem `restore_keeps_decisions` in docs/spec/theorems.py.
#pragma once

#include "audit/export/longest_history.hpp"

namespace breakwater::audit {

struct Survivors {
  std::set<ReplicaId> members;
  std::uint32_t needed = 0;  // how many survivors include a member of every quorum
  // Why each other export does not count, by its name. The restore still uses its slots.
  std::map<std::string, std::string_view> others;
  std::set<ReplicaId> convicted;  // present members, by the configuration or by evidence in any export
  std::set<ReplicaId> liars;      // those, and the members that fault injection has marked
  SequenceNumber last_known;      // the last slot that one of `members` has decided or voted for
};

// Returns the present members that the configuration, or evidence in any export, convicts.
std::set<ReplicaId> convicted_members(const std::map<std::string, ExportFile>& exports, const AuditedGroup& group);

// `history` is the longest_history() of `exports` and `group`. `now` is the time of the plan. `marked` are the
// members whose marks as liars the caller has found.
Survivors survivors_among(const std::map<std::string, ExportFile>& exports, const AuditedGroup& group,
                          const LongestHistory& history, AgreedTime now, const std::set<ReplicaId>& marked = {});

}  // namespace breakwater::audit
