#include "admin/gap.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "sdk/config/user_error.hpp"

namespace breakwater {

std::string describe(const Gap& gap) {
  if (gap.is_accepted) return fmt::format("{} (accepted with {})", gap.what, gap.accepted_by);
  std::string line = gap.fix.empty() ? gap.what : fmt::format("{}; {}", gap.what, gap.fix);
  if (gap.accepted_by.empty()) return line;
  return fmt::format("{}{} accept it with {}", line, gap.fix.empty() ? ";" : ", or else", gap.accepted_by);
}

// One reason for each option is enough to decide on it.
void expect_accepted(const std::vector<Gap>& gaps) {
  std::vector<std::string> refusals;
  std::set<std::string> options;
  for (const Gap& gap : gaps) {
    if (!gap.is_accepted && options.insert(gap.accepted_by).second) refusals.push_back(describe(gap));
  }
  if (!refusals.empty()) throw UserError(fmt::format("{}. Nothing was changed", fmt::join(refusals, ". Besides, ")));
}

}  // namespace breakwater
