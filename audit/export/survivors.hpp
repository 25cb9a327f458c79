// Decides which exports count as survivors: those that hold every vote of a present member. This is the premise of the
// theorem `restore_keeps_decisions` in docs/design/spec/theorems.py.
#pragma once

#include "audit/export/longest_history.hpp"

namespace breakwater::audit {

struct Survivors {
  std::set<ReplicaId> members;
  std::uint32_t needed = 0;  // the fewest survivors that include a member of every quorum
  // Why each other export does not count, by its name. The restore still uses its slots.
  std::map<std::string, std::string_view> others;
  std::set<ReplicaId> convicted;  // present members, by the configuration or by evidence in any export
  std::set<ReplicaId> liars;      // `convicted`, and the members that fault injection has marked as liars
  SequenceNumber last_known;      // the last slot that one of `members` has decided or voted for
};

// Returns the present members that the configuration, or evidence in any export, convicts.
std::set<ReplicaId> convicted_members(const std::map<std::string, ExportFile>& exports, const AuditedGroup& group);

// Sorts `exports` into survivors and others. `history` is their longest_history(). `now` is when the restore is
// planned. `marked` are the members that the caller knows fault injection to have marked as liars.
Survivors survivors_among(const std::map<std::string, ExportFile>& exports, const AuditedGroup& group,
                          const LongestHistory& history, AgreedTime now, const std::set<ReplicaId>& marked = {});

}  // namespace breakwater::audit
