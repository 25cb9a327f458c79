// Merges the exports of a group's survivors, and executes the longest history that they prove. docs/design/restore.md,
// "Restoring a group", has the argument.
//
// A restore can set a wrong agreed time back. Say that the old group ends at the agreed time T, and the new one begins
// at N, before T. W is the longest `idempotency_window` that the group has had. `Application::set_time_back()` makes
// the first state so that this holds:
//
// - Nothing that has expired revives. The first state is judged at T. A lease that had ended is released, a hold that
//   was due stays due, and expired tombstones and outcomes are deleted. What still ran ends at most its own length
//   after N.
// - No call executes twice. A signed request names its group, so a first attempt that arrives late cannot execute in
//   the new one. But a caller may repeat a call there, with its key and any deadline. An attempt at the agreed time A,
//   with the deadline D, was promised a record until max(A, D) + W. The rule is: the first state has a record for every
//   key whose promise lasts until N or later. If the jump has erased the record, the restore finds the attempt in the
//   exported slots, and writes one that answers `call_too_old`. It never leaves one out for lack of room. So the new
//   group keeps every promise, as if the clocks had never passed N.
// - No deadline revives. A call that the old group refused gets such a record too, until D + W. An unknown key with a
//   deadline before N gets `call_too_old`, because `deadline_passed` would claim that it never executed.
// - Only all slots prove the rule. Agreed time is the greatest time of any batch so far. So a batch gives only a lower
//   bound: the clocks may have been behind in that batch, or ahead in an earlier one. Nothing but T limits the promises
//   in a missing slot. Therefore the time goes back only if the exports hold every slot since slot 1. Otherwise the
//   plan keeps T, and says what is missing.
// - A liar gains nothing. The operators sign the first state, and each computes it again. Under PBFT the older slots
//   have their commit certificates, so a liar can only leave some out, and another export supplies them. The planner's
//   clock and an exporting host's clock must both say that the time is ahead, and the later one counts. A signer
//   refuses if its own clock disagrees. A liar's export with a false clock therefore cannot move N before the planner's
//   clock.
//
// These cheaper cures fail:
//
// - Count deadlines from agreed time. Calls would work at once, but while the time stands still, no deadline would
//   pass, no hold would end, and the idempotency table would fill. A gateway cannot move a caller's deadline: a repeat
//   of a forgotten call would execute.
// - An offset between agreed time and the clocks. It has the same fault, and every time in a result or a receipt would
//   be false.
// - Wait for 2W instead of asking the operators. That covers clocks that were behind, but not an earlier jump ahead in
//   a missing slot.
// - Replicas ignore a jump of their clock. They cannot tell it from the correction of a clock that was behind, or from
//   a resumed virtual machine. A replica that starts with the wrong clock sees no jump at all.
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

// Sets agreed time in `history.leaves` back to the present, or near to it. The other fields still describe the
// old group. The time stays unless both `clock` and the clock of an export's host say that it is ahead.
FirstTime set_time_back(LongestHistory& history, const std::map<std::string, ExportFile>& exports,
                        const AuditedGroup& group, AgreedTime clock, MissingSlots if_missing);

}  // namespace breakwater::audit
