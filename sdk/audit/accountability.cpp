#include "sdk/audit/accountability.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "sdk/audit/blame.hpp"

namespace breakwater::audit {

std::span<Conflict> conflicts_in(const Period& period, Report& report) {
  const auto after = [&](SequenceNumber n) {
    return std::ranges::upper_bound(report.conflicts, n, {}, &Conflict::sequence);
  };
  return {period.base().value == 0 ? report.conflicts.begin() : after(period.base()),
          period.end == nullptr ? report.conflicts.end() : after(period.end->slot)};
}

void account_for_conflicts(const AuditedGroup& group, Report& report) {
  if (report.conflicts.empty()) return;
  const auto unexplained = std::ranges::find_if(group.periods(), [&](const Period& period) {
    const std::span<Conflict> conflicts = conflicts_in(period, report);
    return period.signatures ? !is_accounted_for(conflicts, period.signatures->config.quorums.weak)
                             : !conflicts.empty();
  });
  if (unexplained == group.periods().end()) {
    report.accountability = Accountability::complete;
    return;
  }
  report.accountability = Accountability::indeterminate;
  if (!unexplained->signatures && group.has_changed()) {
    report.indeterminate_because = fmt::format("the members of configuration {} sign nothing, so there is no proof",
                                               unexplained->chain_entry->configuration.number);
  } else if (!unexplained->signatures) {
    report.indeterminate_because = "the members of this group sign nothing, so there is no proof";
  } else if (report.transcripts == 0) {
    report.indeterminate_because =
        "no store here kept a new-view, so the promises made between the views of the decisions are not known";
  } else {
    report.indeterminate_because = "the new-views that these stores kept do not show who broke a promise";
  }
}

}  // namespace breakwater::audit
