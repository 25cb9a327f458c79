// Marks a cluster directory whose group a restore has replaced, so that the old group is not started again. The file
// restored-as-<new id> has one line: the old group's id, and `applied_at`.
#pragma once

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct RestoreMark {
  std::filesystem::path file;
  std::string successor;      // the first hex digits of the new group's id
  SequenceNumber applied_at;  // in microseconds since 1970, and at least the new group's first slot; 0 if unreadable
};

// Writes the mark. An earlier mark for `successor` stays as it is. A read-only directory is no error.
void mark_as_restored(const ClusterDir& old, const Digest& successor, SequenceNumber applied_at);

// Returns the marks of the group in `old`, except that for the successor `except`.
std::vector<RestoreMark> restore_marks(const ClusterDir& old, const Digest& except = {});

// Throws UserError if there is a mark.
void expect_not_restored(const ClusterDir& cluster);

}  // namespace breakwater
