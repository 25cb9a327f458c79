// Checks the invariants of a cluster's correct replicas by reading their stores.
#include <fmt/format.h>

#include <map>
#include <set>

#include "faults/sim/cluster/cluster.hpp"
#include "replica/superseded_history.hpp"

namespace breakwater::sim {

// Agreement: no two correct replicas decide different batches for one slot. Also checks for invalid records and gaps.
std::string Cluster::check_archive(const Node& node, std::map<SequenceNumber, Digest>& decided) const {
  std::string problem;
  std::optional<SequenceNumber> previous;
  std::set<SequenceNumber> taken_over_here;
  if (const auto store = Store::open_any(*node.disk))
    taken_over_here = installed_checkpoints(*store).value_or(taken_over_here);
  (void)node.disk->scan(Table::archive, {}, [&](ByteView key, ByteView sealed) {
    const std::string who = fmt::format("replica {}, archive key {}: ", node.place, to_hex(key));
    const auto value = unseal_value(Table::archive, key, sealed);
    if (!value) {
      problem = who + "damaged";
      return false;
    }
    const auto slot = protocols_.at(history_.of_slot(sequence_of_key(key).value()).name)->read_decided(*value);
    if (!slot) {
      problem = who + slot.error();
      return false;
    }
    const auto& [sequence, digest] = *slot;
    const bool is_next = previous && sequence == previous->next();
    const bool follows_a_state = sequence.value > 0 && taken_over_here.contains(SequenceNumber(sequence.value - 1));
    const bool came_with_state = options_.may_change && taken_over_here.contains(sequence);  // to a learner of Raft
    if (previous && !is_next && !follows_a_state && !came_with_state) problem = who + "a gap in the archive";
    previous = sequence;
    const auto [it, added] = decided.emplace(sequence, digest);
    if (!added && it->second != digest) problem = who + "agreement violated";
    return problem.empty();
  });
  return problem;
}

std::string Cluster::violation() const {
  if (!recorded_violation_.empty()) return recorded_violation_;
  std::map<SequenceNumber, Digest> decided;
  std::map<Bytes, Bytes> roots;
  for (std::uint32_t id = 0; id < nodes_.size(); ++id) {
    if (is_byzantine(id) || nodes_[id].lost) continue;
    std::string problem = check_archive(nodes_[id], decided);
    if (!problem.empty()) return problem;
    (void)nodes_[id].disk->scan(Table::roots, {}, [&](ByteView key, ByteView sealed) {
      const auto value = unseal_value(Table::roots, key, sealed);
      if (!value) return true;
      const auto [it, added] = roots.emplace(Bytes(key.begin(), key.end()), Bytes(value->begin(), value->end()));
      if (!added && !std::ranges::equal(it->second, *value)) {
        problem = fmt::format("replica {}: state digest differs at checkpoint {}", id, to_hex(key));
      }
      return true;
    });
    if (!problem.empty()) return problem;
    if (nodes_[id].replica != nullptr) {
      const EngineStatus now = status(id);
      const bool is_right_to_refuse = now.old_copy && nodes_[id].was_rolled_back;
      if (now.role == ReplicaRole::quarantined && !is_right_to_refuse)
        return fmt::format("correct replica {} is quarantined: {}", id, now.waiting_for);
    }
    if (nodes_[id].store != nullptr && (options_.engine == Engines::pbft || options_.may_change)) {
      for (const pbft::Conviction& conviction : convictions(id)) {
        if (!is_byzantine(conviction.accused.value)) return "an innocent replica is convicted: " + conviction.why;
      }
    }
  }
  return {};
}

}  // namespace breakwater::sim
