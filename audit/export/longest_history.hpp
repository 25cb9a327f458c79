// Merges the exports of a group's survivors, and executes the longest history that they prove. docs/protocol.md,
// "Restoring a group", has the argument.
#pragma once

#include "audit/export/export_file.hpp"

namespace breakwater::audit {

struct LongestHistory {
  SequenceNumber decided;  // the exports show the decision of each slot up to this one
  SequenceNumber last;     // the last executed slot; the slots after `decided` have votes, and may have been decided
  // The state after `last`. The leaves are in no order.
  Digest root = {};
  Leaves leaves = {};
  Clients clients = {};
  AgreedTime time = {};
  // The name of the export that the history begins from, if nothing proves that export's state. Otherwise empty.
  std::string unproven = {};
  SequenceNumber available = {};  // the last slot that could be executed; above `last` only if `until` is lower
  SequenceNumber reached = {};    // the group has decided at least this slot
  std::string claimant = {};      // the name of the export that claims `reached`, if nothing proves it
  // Slot `last` ends its configuration, and the chain lacks the next one, which may have decided more.
  bool ends_configuration = false;
  // The batches of the slots up to `last`, in order, as far back as the exports have no gap.
  std::vector<BatchPtr> batches = {};
  SequenceNumber last_missing = {};  // the slot before those; 0 if they begin with slot 1
};

// Executes the merged exports up to slot `until`. `exports` has at least one file, each under a name for messages, and
// each has passed refusal_of() with the chain of `group`. The error is a sentence with a fix: two exports contradict
// each other, a state does not decode, the service fails in a slot, or no export begins early enough.
std::expected<LongestHistory, std::string> longest_history(const std::map<std::string, ExportFile>& exports,
                                                           const AuditedGroup& group,
                                                           std::optional<SequenceNumber> until = std::nullopt);

// What a restore does if the exports lack slots, whose calls might execute again at an earlier time.
enum class MissingSlots { keep_time, risk_double_execution };

struct FirstTime {
  AgreedTime time;           // the agreed time with which the new group begins
  bool lacks_slots = false;  // the time could go back, but only at the risk of executing a call twice
};

// Sets agreed time in `history.leaves` back to the present, or near to it (ADR 42). The other fields still describe the
// old group. The time stays unless both `clock` and the clock of an export's host say that it is ahead.
FirstTime set_time_back(LongestHistory& history, const std::map<std::string, ExportFile>& exports,
                        const AuditedGroup& group, AgreedTime clock, MissingSlots if_missing);

}  // namespace breakwater::audit
