#include "admin/gap.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sdk/config/user_error.hpp"

namespace breakwater {

std::string describe(const Gap& gap) {
  if (gap.is_accepted) return fmt::format("{} (accepted with {})", gap.what, gap.accepted_by);
  if (gap.accepted_by.empty()) return gap.what;
  return fmt::format("{}. To accept that, give {}", gap.what, gap.accepted_by);
}

void expect_accepted(const std::vector<Gap>& gaps) {
  std::vector<std::string> refusals;
  for (const Gap& gap : gaps) {
    if (!gap.is_accepted) refusals.push_back(describe(gap));
  }
  if (!refusals.empty()) throw UserError(fmt::format("nothing was changed. {}", fmt::join(refusals, ". ")));
}

}  // namespace breakwater
