// Applies the faults of a plan or of a scenario to the other parts of a simulated cluster.
#pragma once

#include "lab/sim/adversary/attacker.hpp"
#include "lab/sim/cluster/caller.hpp"
#include "lab/sim/cluster/group_changes.hpp"

namespace breakwater::sim {

class Faults {
 public:
  Faults(Context& context, Group& group, Network& network, Hosts& hosts, Clients& clients, GroupChanges& changes)
      : context_(context), group_(group), network_(network), hosts_(hosts), clients_(clients), changes_(changes) {}

  // Applies one fault of a plan now. A fault without effect, such as crashing a replica that is down, is not counted.
  void apply(const FaultEvent& fault);
  // Restarts every replica that can start. Ends partitions and message loss, fixes clocks, and cancels pending crashes.
  // Liars go on, and stalled connections stay as they are.
  void end();
  bool has_streams() const { return attacker_.has_streams(); }
  void end_streams() { attacker_.end_streams(); }  // of hostile frames
  const FaultCounts& counts() const { return context_.counts; }

  // Partitions the network: each host gets a side. It replaces earlier sides, and lasts until FaultKind::heal or end().
  void set_sides(const std::vector<std::uint32_t>& sides);
  // Restarts a replica that is down with an empty store and its old key, as if nothing had happened.
  void restart_with_amnesia(std::uint32_t replica);

  // Gives every replica the rules of a scenario. Until they end, fired() says how often each has fired.
  void set_rules(const std::vector<adversary::Rule>& rules);
  std::vector<std::uint64_t> fired() const { return adversary::read_counts(rule_counts_, rules_.size()); }
  void end_rules();
  // Sets a strategy; an empty text ends it. The caller guarantees a Byzantine replica, and a strategy of its engine.
  void set_strategy(std::uint32_t replica, const std::string& strategy);
  // Starts a second process of a Byzantine replica on a copy of its disk, unless there is one.
  void start_twin(std::uint32_t replica);
  // Adds a host that is down, with the present rules and the strategy of its id.
  Host& add_host(std::uint32_t id);

  // Starts a caller whose first attempt comes late. The result lives as long as the cluster.
  const Caller& call_late(const LateCall& call);
  void tick();
  bool are_callers_done() const { return std::ranges::all_of(callers_, &Caller::is_done); }

 private:
  void give_strategy(Host& host);
  void give_rules(Host& host);
  void flip_bit(Host& host, std::uint64_t which);
  void roll_back(Host& host, const MemoryDisk& old);
  void split(std::uint64_t sides);
  void stall(Host& host, Stall which);
  void swizzle(std::uint32_t index, std::uint64_t within_ms);

  Context& context_;
  Group& group_;
  Network& network_;
  Hosts& hosts_;
  Clients& clients_;
  GroupChanges& changes_;
  Attacker attacker_{context_, group_, network_, hosts_, clients_};
  std::vector<adversary::Rule> rules_;
  adversary::RuleCounts rule_counts_;
  std::deque<Caller> callers_;
};

}  // namespace breakwater::sim
