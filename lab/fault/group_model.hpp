// Follows faults without a group, to tell which replicas they leave down, and which links they leave faulty.
#pragma once

#include "lab/fault/fault.hpp"

namespace breakwater::fault {

// It ignores the faults that strike later, such as `crash-at-send`.
class GroupModel final : private Processes {
 public:
  explicit GroupModel(const std::vector<ReplicaId>& members) : links(members) {}

  void apply(const Fault& fault) { apply_to(links, fault), apply_to(*this, fault); }

  LinkState links;
  std::set<ReplicaId> down;

 private:
  bool crash(ReplicaId id) override { return down.insert(id).second; }
  void kill_all() override {}
  void restart(ReplicaId id, bool has_amnesia) override {
    if (has_amnesia) without_store_.erase(id);
    if (!without_store_.contains(id)) down.erase(id);
  }
  void start_stopped() override { down = without_store_; }
  bool pause(ReplicaId, std::uint64_t) override { return false; }
  bool wipe_store(ReplicaId id) override { return crash(id), without_store_.insert(id).second; }
  void start_twin(ReplicaId) override {}
  void set_strategy(ReplicaId, const std::string&) override {}
  void recover() override { start_stopped(), links.heal(); }

  std::set<ReplicaId> without_store_;
};

}  // namespace breakwater::fault
