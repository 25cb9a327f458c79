// A replay whose results the audit's models check.
#pragma once

#include "audit/history.hpp"
#include "audit/models/calls.hpp"
#include "audit/models/occupancy.hpp"

namespace breakwater::audit {

// What the models have found, in any replay.
struct Violations {
  std::map<SuiteId, DoubleSale> double_sold;
  std::set<CallViolation> calls;

  void add(const DoubleSale& sale);
};

// One thread. `group` and `found` must outlive it.
class CheckedReplay {
 public:
  CheckedReplay(const AuditedGroup& group, Violations& found) : group_(group), found_(found), replay_(group) {}
  CheckedReplay(const CheckedReplay&) = delete;
  CheckedReplay& operator=(const CheckedReplay&) = delete;

  // Like Replay::begin_after(). If the leaves have that root, it also checks their state for double sales, and starts
  // the models from it.
  Replay::Loaded begin_after(const FirstState& checkpoint, const FrozenRecords& leaves);
  // Checks a slot that walk_history() has visited with replay().
  void check(const HistorySlot& slot);
  // Executes and checks the slot after replay().last(). Returns the root, at a checkpoint or a configuration's end.
  std::optional<Digest> execute(const StoredSlot& slot);

  Replay& replay() { return replay_; }

 private:
  const AuditedGroup& group_;
  Violations& found_;
  Replay replay_;
  OccupancyModel occupancy_;
  CallModel calls_{&replay_.earlier_calls()};
};

}  // namespace breakwater::audit
