// Records to which bookings the correct replicas of a simulated cluster sell each suite, to find double sales.
#pragma once

#include "audit/models/sales.hpp"
#include "lab/sim/cluster/cluster.hpp"

namespace breakwater::scenario {

// A cheap test of whether an attack is worth an audit, which costs much more. It sees each execution, and stops
// watching at the first accepted command that might free a suite.
class SalesWatch final : private ReplicaObserver {
 public:
  // Call it before time begins, and after any other code has set the hook `on_start`. This object must outlive `world`.
  void watch(sim::Cluster& world) {
    world.hooks().on_start = [this, &world, started = world.hooks().on_start](std::uint32_t host,
                                                                              Participant& replica) {
      if (started) started(host, replica);
      if (!world.options().is_byzantine(world.host(host).id().value)) replica.add_observer(*this);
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
  void on_execute(const Committed& slot, const Answers& answers) override {
    for (const Application::Answer& answer : answers)
      audit::for_each_executed(answer, std::bind_front(&SalesWatch::note, this, slot.sequence));
  }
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
