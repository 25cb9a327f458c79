// Says what a restore loses, or may lose. Only this file claims that nothing is lost.
#pragma once

#include "audit/export/survivors.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// What the exports of the old group lead to.
struct MergedExports {
  ClusterConfig known;  // they may know later configurations and clients than cluster.toml
  audit::LongestHistory history;
  audit::Survivors survivors;
  bool group_answers = false;  // the old group was asked, and still runs
};

struct LossReport {
  bool is_nothing_lost = false;        // the exports prove that the restore keeps every answered command
  std::vector<std::string> sentences;  // the first one says why
};

// It also looks for later slots and for earlier restores in `old`. `own_id` is the new group's, if it has one yet.
LossReport report_loss(const MergedExports& merged, const ClusterDir& old, const Digest& own_id = {});

}  // namespace breakwater
