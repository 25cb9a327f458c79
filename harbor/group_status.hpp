// What the replicas of a harbor say of themselves, and what this machine knows of those that say nothing.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string_view>

#include "harbor/harbor.hpp"

namespace breakwater {

// Of a replica's process, as far as it can be seen from here. `hidden`: it lives here and listens, but is not to be
// seen.
enum class ReplicaProcess { runs, suspended, hidden, gone, elsewhere };
ReplicaProcess process_of(const Harbor& harbor, const ReplicaEntry& replica);

// Every replica lives on this machine, and none of them runs.
bool is_stopped(const Harbor& harbor);

// 0 when the replica does not tell it.
std::uint64_t counter(const StatusReport& report, std::string_view name);

struct GroupStatus {
  std::map<ReplicaId, StatusReport> reports;  // of those that answered
  bool quorum_healthy = false;                // a quorum is up, in one view, neither changing it nor quarantined
  std::set<ReplicaId> outdated;               // have the keys of an earlier incarnation: no other replica hears them
  // Who answered and votes, but more than f others have heard nothing of it for some seconds. And pairs: each of the
  // two says so of the other. No liar can say either of a correct replica that hears it.
  std::set<ReplicaId> unheard;
  std::map<ReplicaId, std::set<ReplicaId>> out_of_touch;
  // By how much their clocks are ahead of this machine's; and those that are too far from most others' to vote for what
  // a primary proposes, or to lead.
  std::map<ReplicaId, std::chrono::milliseconds> clocks_ahead;
  std::map<ReplicaId, std::chrono::milliseconds> astray;  // by how much, ahead of most others
  bool follows_any_clock = false;                         // whoever is astray votes, and does not lead

  // From `clocks_ahead`: more than `most` apart.
  void find_astray(const Quorums& quorums, std::chrono::milliseconds most);

  // Fills `unheard` and `out_of_touch`.
  void find_apart(const Quorums& quorums);
  // As many of `ids` as possible who all hear each other; less than a quorum if there is none.
  std::set<ReplicaId> in_touch(const std::set<ReplicaId>& ids, const Quorums& quorums) const;

  // Who answered and is beyond asking whether the group has a history.
  std::set<ReplicaId> joined() const;
  // Who answered and votes: none that is quarantined, readmitted and not counted yet, unheard, astray, or without room
  // on its disk.
  std::set<ReplicaId> voting() const;
  // How many of the group do not vote.
  std::uint32_t absent(const Quorums& quorums) const { return quorums.n - static_cast<std::uint32_t>(voting().size()); }
  // Its incarnations after the first, as a weak quorum says; ascending.
  std::vector<Readmitted> readmissions(ReplicaId id, const Quorums& quorums) const;
  // Proved to have lied, as a weak quorum says: it may stop voting at any time.
  std::set<ReplicaId> liars(const Quorums& quorums) const;
  // The highest slot that a weak quorum names: one of them at least does not lie. `but`: nor is this one asked.
  SequenceNumber reached(const Quorums& quorums, SequenceNumber StatusReport::* by,
                         std::optional<ReplicaId> but = std::nullopt) const;
  // Are far behind what a weak quorum has reached: they vote, but the group would have to wait for them.
  std::set<ReplicaId> behind(const Quorums& quorums) const;
  // How many more may stop until nothing is decided any more, liars and those behind not counted on; nothing when it
  // has come to that.
  std::optional<std::uint32_t> spare(const Quorums& quorums) const;
};

// Asks all replicas, and waits until all answered or `timeout` passed; a replica whose process is known to be gone
// (local, no pid) or suspended is not waited for.
GroupStatus ask_group(const Harbor& harbor, std::chrono::milliseconds timeout, bool with_state_digest);

// Asks again and again. Each look connects anew, which takes four round trips: so it waits longer after a look that no
// quorum answered. `harbor` must outlive it.
class GroupWatch {
 public:
  explicit GroupWatch(const Harbor& harbor) : harbor_(harbor) {}
  GroupStatus look();

 private:
  static constexpr std::chrono::milliseconds kLongest{2000};
  const Harbor& harbor_;
  std::chrono::milliseconds patience_{250};
};

}  // namespace breakwater
