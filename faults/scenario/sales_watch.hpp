// Notes to whom the correct replicas of a simulated world sell each suite.
#pragma once

#include "faults/sim/cluster/cluster.hpp"
#include "sdk/audit/models/sales.hpp"

namespace breakwater::scenario {

// The audit replays only slots whose certificates hold, so it misses a sale that a mutant decided with too few votes.
// This class sees each execution. It stops at the first accepted command that might free a suite.
class SalesWatch {
 public:
  // Call it before time begins, after others have set `on_start`. This object must outlive the world.
  void watch(sim::Cluster& world) {
    world.on_start = [this, &world, started = world.on_start](std::uint32_t place, Replica& replica) {
      if (started) started(place, replica);
      if (world.is_byzantine(world.id_at(place).value)) return;
      replica.on_execute = [this, executed = replica.on_execute](const Committed& slot, const auto& answers) {
        executed(slot, answers);
        for (const Application::Answer& answer : answers)
          audit::for_each_executed(answer, std::bind_front(&SalesWatch::note, this, slot.sequence));
      };
    };
  }

  std::vector<audit::DoubleSale> double_sold() const {
    std::vector<audit::DoubleSale> twice;
    for (const auto& [suite, sale] : sales_) {
      if (sale.bookings.size() > 1) twice.push_back(sale);
    }
    return twice;
  }

 private:
  void note(SequenceNumber slot, const booking::Command& command, const booking::Result& result) {
    if (!result.accepted || std::holds_alternative<booking::Open>(command)) return;
    const auto* const reserve = std::get_if<booking::Reserve>(&command);
    may_have_freed_suites_ |= reserve == nullptr;
    if (may_have_freed_suites_ || !reserve->target.suite) return;
    const audit::SuiteId suite{reserve->target.voyages.front(), *reserve->target.suite};
    sales_.try_emplace(suite, audit::DoubleSale{suite, {}, slot}).first->second.bookings.insert(reserve->booking);
  }

  std::map<audit::SuiteId, audit::DoubleSale> sales_;
  bool may_have_freed_suites_ = false;
};

}  // namespace breakwater::scenario
