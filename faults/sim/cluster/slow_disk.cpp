// A simulated replica whose syncs take time.
#include "faults/sim/cluster/cluster.hpp"

namespace breakwater::sim {

// The process stands still for the syncs of its last round. The simulator has no echoes, so the detector reads what
// each peer would report: the truth, or as a liar a disk that takes no time.
void Cluster::wait_for_syncs(Node& node, std::uint64_t syncs) {
  if (syncs == 0 || (node.sync_ms == 0 && !node.disk_detector)) return;
  const Quorums& quorums = node.protocol->quorums();
  if (!node.disk_detector) node.disk_detector.emplace(quorums.quorum);
  for (const Node& peer : nodes_) {
    if (peer.id == node.id || !quorums.has(peer.id) || peer.replica == nullptr) continue;
    if (network_.is_cut({peer.place, node.place})) continue;
    node.disk_detector->heard(peer.id, 1 + (is_byzantine(peer.id.value) ? 0 : 1000 * peer.sync_ms));
  }
  for (std::uint64_t i = 0; i < syncs; ++i) node.disk_detector->synced(1000 * node.sync_ms);
  if (node.sync_ms == 0 || node.paused_until_ms > now_ms_) return;
  took_effect(FaultKind::slow_disk);
  node.paused_until_ms = now_ms_ + syncs * node.sync_ms;
  at(node.paused_until_ms, [this, &node] {
    if (node.paused_until_ms != now_ms_) return;
    resume(node);
    if (node.replica != nullptr) tick(node);  // it may be waiting for its disk at each regular tick
  });
}

}  // namespace breakwater::sim
