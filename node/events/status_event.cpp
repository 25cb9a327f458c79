#include "node/events/status_event.hpp"

namespace breakwater::events {

Event status_event(const StatusReport& report, std::uint64_t ms, std::uint64_t missed) {
  return {"status",
          ms,
          report.replica,
          {{"role", std::string(name_of(report.role))},
           {"view", report.view.value},
           {"chosen", report.chosen.value},
           {"executed", report.executed.value},
           {"commands", report.commands},
           {"latency_us", report.commits.recent_us},
           {"waits_for", report.waiting_for.substr(0, 200)},
           {"strategy", report.byzantine.substr(0, 100)},
           {"lies", report.lies},
           {"cut", numbers_of(report.cut_off)},
           {"slow", numbers_of(report.slowed)},
           {"suspects", numbers_of(report.suspects)},
           {"missed", missed}}};
}

}  // namespace breakwater::events
