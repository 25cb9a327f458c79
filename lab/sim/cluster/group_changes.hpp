// Starts the operators who reconfigure a simulated group, and keeps each planned configuration within its f faults.
#pragma once

#include "lab/sim/cluster/operator.hpp"

namespace breakwater::sim {

class GroupChanges {
 public:
  GroupChanges(Context& context, const Chain& history, Hosts& hosts, Clients& clients)
      : context_(context), history_(history), hosts_(hosts), clients_(clients) {}

  // Starts an operator, which lives as long as the cluster. With a proposal, it changes a client instead of the
  // configuration. The caller guarantees ClusterOptions::may_change.
  const Operator& start(Change change, std::optional<Proposal> proposal = {});
  void tick();
  bool are_done() const { return std::ranges::all_of(operators_, &Operator::is_done); }
  // Whether all members of the latest configuration that are not faulty vote in it.
  bool has_begun() const;
  // Whether this host may lose its store: no running or planned configuration would then have more than f faults.
  bool may_lose(const Host& host) const;

 private:
  bool is_within_budget(const Configuration& configuration, const std::set<ReplicaId>& faulty) const;

  Context& context_;
  const Chain& history_;
  Hosts& hosts_;
  Clients& clients_;
  std::deque<Operator> operators_;
  std::vector<PlannedChange> plans_;  // every plan that an operator has made
};

}  // namespace breakwater::sim
