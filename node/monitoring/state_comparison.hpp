// Detects that this replica's state differs from a peer's. Only monitoring uses it: the protocol never does.
//
// Under load, two replicas are rarely at the same slot. So each keeps the Merkle roots of some recent states, and sends
// the latest with its echoes (periodic pings). All choose the same slots: checkpoints, the slot at which they go idle,
// and the first slot of each second of agreed time, unless the previous second had a checkpoint.
//
// Two different batches can lead to the same state. So only the first half of such a root comes from the state. The
// second half is a digest of the batches since the last checkpoint, or zero if this process has not executed them all.
#pragma once

#include <functional>
#include <map>

#include "core/engine/ready.hpp"
#include "net/codec/client.hpp"
#include "net/codec/hint.hpp"
#include "replica/reconfig/chain.hpp"
#include "store/store.hpp"

namespace breakwater {

// A mismatch stays until the configuration ends: a state transfer repairs the state, but not what clients were told. A
// Byzantine peer can cause only one mismatch, which names that peer. Memory is bounded. One thread.
class StateComparison {
 public:
  // `root` computes the root of the replica's present state.
  explicit StateComparison(std::function<Digest()> root) : root_(std::move(root)) {}

  // Loads the mismatches that `store` holds for this configuration.
  void begin_configuration(const ChainEntry& entry, const Store& store);
  void executed(const Committed& slot);
  // Returns the root to send. Call it once for each echo: if no slot has executed since the last, it takes a new root.
  std::optional<StateRoot> next_root(SequenceNumber executed);
  std::optional<StateRoot> latest_root() const;
  void heard(ReplicaId peer, const StateRoot& theirs, SequenceNumber executed);
  // The highest slot that at least `peers` peers say they have executed. They may be further by now.
  SequenceNumber reached_by(std::size_t peers) const;
  void add_mismatch(ReplicaId with, SequenceNumber slot);

  // Writes new mismatches. On a full disk, it leaves them for a later call. An error means fail-stop.
  std::expected<void, StoreError> save(Store& store);
  void report(StatusReport& out) const { out.mismatches = mismatches_; }

 private:
  void keep_root(SequenceNumber slot);
  void compare(ReplicaId peer, const StateRoot& theirs);

  std::function<Digest()> root_;
  Digest configuration_;
  SequenceNumber start_, last_;  // the last checkpoint or the configuration's base, and the last executed slot
  Digest log_;                   // a digest of the batches up to `last_`; zero if some are unknown
  std::map<SequenceNumber, Digest> roots_;
  std::map<ReplicaId, StateRoot> awaited_;  // roots of peers that are ahead of this replica
  std::map<ReplicaId, SequenceNumber> mismatches_;
  bool is_saved_ = true;
  std::uint64_t second_ = 0, checkpoint_second_ = 0;  // of agreed time
  SequenceNumber at_last_echo_;
};

}  // namespace breakwater
