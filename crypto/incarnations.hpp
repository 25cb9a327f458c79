// Records which incarnation of each replica signs for which slots. A replica that lost its store, or changes its key,
// comes back as its next incarnation (docs/protocol.md, "Readmission").
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "replication/ids.hpp"

namespace breakwater {

// A restore gives this as the slot that readmitted its keys. It comes before every checkpoint, so a replica that starts
// from a checkpoint knows those keys.
inline constexpr SequenceNumber kBeforeAnyCheckpoint(1);

// One incarnation of one replica. The first incarnation exists from the start, so both of its slots are 0.
struct Era {
  Incarnation incarnation;
  SequenceNumber readmitted;  // s: the slot whose execution readmitted it
  SequenceNumber effective;   // E: a checkpoint, at least one log window later; it votes on the slots beyond
  auto operator<=>(const Era&) const = default;
};

// Any thread. Eras are never removed. Replicas that have executed the same slots know the same eras. A replica that is
// behind knows fewer, and a replica with a newer configuration knows more.
class Incarnations {
 public:
  Incarnations();
  ~Incarnations();
  // A group of `replicas` in which each is in the incarnation `first`.
  static std::shared_ptr<Incarnations> of(std::uint32_t replicas, Incarnation first = Incarnation(0));

  // If two eras are given for one incarnation, the later one wins, because the executed readmission is the authority.
  void add(ReplicaId id, const Era& era);

  std::uint32_t replicas() const;
  bool knows(ReplicaId id, Incarnation incarnation) const;
  std::vector<Era> eras_of(ReplicaId id) const;  // ascending; empty for a stranger
  // The caller guarantees that the replica is known.
  Incarnation latest(ReplicaId id) const;
  // The E of the earliest known incarnation that is not before `incarnation`; beyond every slot when there is none.
  SequenceNumber effective_from(ReplicaId id, Incarnation incarnation) const;
  // The incarnation whose votes on slot `n` count: pre-prepare, prepare, commit, checkpoint, reply.
  Incarnation at(ReplicaId id, SequenceNumber n) const;
  bool votes_on(ReplicaId id, Incarnation incarnation, SequenceNumber n) const;
  // True if this incarnation's view-change from the low watermark `low` counts among view-changes whose highest low
  // watermark is `min_s`. The old incarnation counts while no replica is past the readmission. The new one counts from
  // E on, where no promise of the old one remains. In between, neither counts.
  bool asks(ReplicaId id, Incarnation incarnation, SequenceNumber low, SequenceNumber min_s) const;
  // Which incarnation's view-change from `low` counts, if any does.
  std::optional<Incarnation> asking_from(ReplicaId id, SequenceNumber low) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace breakwater
