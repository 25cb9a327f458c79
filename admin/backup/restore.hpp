// Restores a group after a disaster: its operators create a new group that begins from the exports of survivors
// (docs/design/restore.md, "Restoring a group"). `old` is the cluster directory of the group that is given up. Each
// step checks everything before it writes, and throws UserError or GroupCommandError.
#pragma once

#include "admin/backup/loss_report.hpp"
#include "admin/backup/manifest.hpp"
#include "admin/reconfig/change_options.hpp"
#include "node/program.hpp"

namespace breakwater {

struct RestoreInput {
  std::vector<std::string> exports;  // at least one
  std::string manifest;
  std::filesystem::path into;           // the new cluster directory
  const Program& program;               // executes the exported slots
  bool trusts_state = false;            // the operator accepts a state that nothing proves
  bool risks_double_execution = false;  // the operator lets agreed time go back although slots are missing
  bool abandons_successor = false;      // the operator gives up the group that an earlier restore has founded
};

struct RestorePlan {
  Manifest manifest;
  SequenceNumber decided;  // the last slot known to be decided; see audit::LongestHistory
  AgreedTime time;         // the agreed time of the last slot
  AgreedTime first_time;   // the agreed time with which the new group begins; below `time` if it is set back
  LossReport loss;
  std::string missing_slots;    // see MergedExports
  double call_table_usage = 0;  // of the first state, if plan_restore() sets the time back; see CallTable::usage()
};

// Writes the manifest, without signatures. The new members come from the key request files in `options.requests`.
// Without those, they get the old addresses as changed by the other options, and their keys and unused stores are made
// in `input.into`. Slots above `until` are dropped. It refuses any other loss of slots, and a possible one unless
// `risks_lost_slots`. The manifest records both choices for the later steps.
RestorePlan plan_restore(const ClusterDir& old, const RestoreInput& input, const ChangeOptions& options,
                         std::optional<SequenceNumber> until, bool risks_lost_slots);

// Checks the manifest against `old` and the exports. Unless `as` is empty, it then adds the signature of that
// operator, unless who_still_answers() names somebody. Like apply_restore(), it refuses a manifest that is older than
// another applied restore, or that has not accepted a loss which this machine can see.
RestorePlan sign_restore(const ClusterDir& old, const RestoreInput& input, const std::string& as);

struct AppliedRestore {
  ClusterDir cluster;
  std::vector<Gap> gaps;  // all accepted
};

// Fills the blank stores in `input.into`, copies the clients' directories and the gateway's token from `old`, and
// writes cluster.toml last. Running it again finishes an interrupted run, and never touches a
// store that was filled. A root process continues as the owner of `input.into`.
AppliedRestore apply_restore(const ClusterDir& old, const RestoreInput& input);

}  // namespace breakwater
