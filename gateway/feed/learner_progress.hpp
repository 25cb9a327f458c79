// What an embedded learner (gateway/feed/embedded_learner.hpp) reports about itself. All are plain values.
#pragma once

#include "gateway/feed/journal.hpp"

namespace breakwater::feed {

// Why the learner does not follow the group. It prints the details on stderr.
enum class LearnerFault : std::uint8_t {
  none,
  cluster_file,  // cluster.toml cannot be read, or names another group
  no_key,
  no_storage,
  disk_full,
  other_settings,  // its cluster.toml or its program differs from the members'
  no_network,
  diverged,  // it has discarded its state, and has not caught up again
};

// Whether the learner hears the members of the group, and has caught up with them.
struct SyncStatus {
  bool is_connected = false;   // a member answers
  bool has_caught_up = false;  // at some moment since the learner's start or last error
  bool is_isolated = false;    // no member has answered for two seconds
  bool hears_quorum = false;   // a quorum of members answers now
  bool is_stalled = false;     // no quorum confirms the learner's state, and no slot has come for two seconds
  bool operator==(const SyncStatus&) const = default;
};

// What the learner last read from its replica.
struct ReplicaReadings {
  std::uint64_t group_slot = 0;     // the last decided slot, as the members report it
  std::uint64_t fetched_bytes = 0;  // the bytes that state transfer has fetched
  double call_table_usage = 0;      // see CallTable::usage()
  bool operator==(const ReplicaReadings&) const = default;
};

struct LearnerProgress : SyncStatus, ReplicaReadings {
  LearnerFault fault = LearnerFault::none;
  EventIds ids;  // they change before the learner discards its log; what was read under the old ids is then invalid
  Journal::Span span;
  std::uint64_t last_event_slot = 0;  // no later slot has an event
  bool operator==(const LearnerProgress&) const = default;
};

}  // namespace breakwater::feed
