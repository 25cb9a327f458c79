// Merges the exports of a group's survivors, and executes the longest history that they prove. docs/protocol.md,
// "Restoring a group", has the argument.
#pragma once

#include "sdk/audit/export/export_file.hpp"

namespace breakwater::audit {

struct LongestHistory {
  SequenceNumber decided;  // an export shows the decision of this slot
  SequenceNumber last;     // the slots between the two are voted for, and may have been decided
  // The state after `last`. The leaves are in no order.
  Digest root = {};
  std::vector<std::pair<Bytes, Bytes>> leaves = {};
  Clients clients = {};
  AgreedTime time = {};
  // The name of an export whose state nothing proves, if the history had to begin from that. Otherwise empty.
  std::string unproven = {};
};

// The keys of `exports` are names for messages. There must be at least one, and each must have passed refusal_of() with
// the chain of `group`. The error is a sentence: two exports contradict each other, or a state does not decode.
std::expected<LongestHistory, std::string> longest_history(const std::map<std::string, ExportFile>& exports,
                                                           const AuditedGroup& group);

}  // namespace breakwater::audit
