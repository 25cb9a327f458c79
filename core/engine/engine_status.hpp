// EngineStatus: what an engine reports about itself, for status pages, metrics and tests.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/engine/replica_role.hpp"
#include "core/engine/view_change_reason.hpp"
#include "core/engine/wait_cause.hpp"
#include "core/ids.hpp"

namespace breakwater {

// The oldest slot that is not decided, though a request waits or somebody has voted on it.
struct OpenSlot {
  SequenceNumber slot;
  std::string phase;            // "pre-prepare", "prepare", "commit", "view-change"; "replication"
  std::set<ReplicaId> missing;  // the replicas whose message of that phase has not arrived

  bool operator==(const OpenSlot&) const = default;
};

// How many items of one kind an engine holds, and the limit that applies whatever peers and clients send.
struct ResourceUsage {
  std::string_view what;  // a literal that also gives the unit: "slots", "bytes of unchecked proposals"
  std::size_t count;
  std::size_t bound;
};

// A snapshot of the engine's progress. Use it for status pages and tests, never for decisions.
struct EngineStatus {
  ReplicaRole role = ReplicaRole::rollback_check;
  bool quarantined = false;          // its state is known to be wrong: it must not sign that state or answer from it
  bool old_copy = false;             // the store was restored from a copy: it lacks signed statements that peers hold
  bool withholds_replies = false;    // it answers no client: it is a learner, or its store may be an old copy
  ViewNumber view;                   // the view or term that it is in, or is changing to
  SequenceNumber chosen;             // highest sequence number known decided by a quorum
  SequenceNumber executed;           // every slot up to here is applied
  SequenceNumber stable_checkpoint;  // PBFT: the low watermark. Raft: its last checkpoint.
  std::vector<ReplicaId> suspects;   // the replicas that are proved or believed to be faulty
  bool answers = true;               // this replica sends results to clients; if false, another replica does
  WaitCause cause = WaitCause::none;
  std::string waiting_for;  // the cause in one line, empty when idle
  ViewChangeReason view_change_reason = ViewChangeReason::none;
  bool fetches_state = false;  // a state transfer is under way; the replica sets this, not the engine
  // The replica that orders requests now, if that is known and the view does not determine it. A client is redirected
  // there if its request was relayed, or refused as `not_leader` (dissertation 6.2).
  std::optional<ReplicaId> redirect;
  // Only with Detail::full:
  std::optional<OpenSlot> open_slot;  // absent if no slot waits, or if this replica cannot tell
  std::vector<ResourceUsage> held;    // every collection that others can grow, so that tests can check its bound

  void wait_for(WaitCause what, std::string line) {
    cause = what;
    waiting_for = std::move(line);
  }
};
enum class Detail : std::uint8_t { brief, full };

}  // namespace breakwater
