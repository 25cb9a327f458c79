// Tells the operator what a restore loses, or may lose. Only this code may claim that nothing is lost.
#pragma once

#include "admin/gap.hpp"
#include "audit/export/survivors.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// The history and configuration of the old group, merged from all its exports.
struct MergedExports {
  ClusterConfig known;  // cluster.toml, plus later configurations and clients from the exports
  audit::LongestHistory history;
  audit::Survivors survivors;
  bool group_answers = false;      // the old group was asked, and still runs
  AgreedTime first_time = {};      // the agreed time in `history.leaves`; below `history.time` if it was set back
  std::string missing_slots = {};  // names the slots without which it is a risk to set the time back, if any
};

inline constexpr const char *kRiskLostSlots = "--risk-lost-slots", *kAbandonSuccessor = "--abandon-successor";

// The losses that the operators have named.
struct AcceptedLosses {
  bool later_slots = false;  // --until: all slots after the restored ones
  bool risk = false;         // --risk-lost-slots: whatever the old group may have decided unknown to the exports
  bool successor = false;    // --abandon-successor: all that an earlier restore's group has decided
};

struct LossReport {
  bool is_nothing_lost = false;        // the exports prove that the restore keeps every answered command
  std::vector<std::string> sentences;  // the first one explains `is_nothing_lost`
  std::vector<Gap> gaps;               // those of the sentences that say what is lost, or may be
};

// Builds the report. It also searches `old` for stores with later slots, and for restores other than that to `own_id`.
LossReport report_loss(const MergedExports& merged, const ClusterDir& old, const AcceptedLosses& accepted,
                       const Digest& own_id = {});

}  // namespace breakwater
