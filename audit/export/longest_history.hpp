// Merges the exports of a group's survivors, and executes the longest history that they prove. docs/protocol.md,
// "Restoring a group", has the argument.
#pragma once

#include "audit/export/export_file.hpp"

namespace breakwater::audit {

struct LongestHistory {
  SequenceNumber decided;  // the exports show the decision of each slot up to this one
  SequenceNumber last;     // the slots between the two are voted for, and may have been decided
  // The state after `last`. The leaves are in no order.
  Digest root = {};
  Leaves leaves = {};
  Clients clients = {};
  AgreedTime time = {};
  // The name of an export whose state nothing proves, if the history had to begin from that. Otherwise empty.
  std::string unproven = {};
  SequenceNumber available = {};  // the exports lead up to this slot; above `last` only if `until` has cut them
  SequenceNumber reached = {};    // the group has decided at least this slot
  std::string claimant = {};      // the name of the export that claims `reached`, if nothing proves it
  // Slot `last` ends its configuration, and the chain lacks the next one, which may have decided more.
  bool ends_configuration = false;
};

// The keys of `exports` are names for messages. There must be at least one, and each must have passed refusal_of() with
// the chain of `group`. The error is a sentence: two exports contradict each other, a state does not decode, the
// service fails in a slot, or no export begins early enough. It includes the fix. No slot after `until` is executed.
std::expected<LongestHistory, std::string> longest_history(const std::map<std::string, ExportFile>& exports,
                                                           const AuditedGroup& group,
                                                           std::optional<SequenceNumber> until = std::nullopt);

}  // namespace breakwater::audit
