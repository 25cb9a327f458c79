// What the result of a command lacks. Exit code 0 means that a result is complete and confirmed, so each gap makes its
// command fail, unless the user has given the option that accepts it. Printer::finish() applies that rule.
#pragma once

#include <string>
#include <vector>

namespace breakwater {

// No text ends with a period.
struct Gap {
  std::string kind;              // for scripts, such as "stale"
  std::string what;              // for people: what is lacking or unconfirmed
  std::string fix = {};          // what to do in order to get it, if anything helps
  std::string accepted_by = {};  // the option that names this loss, if there is one
  bool is_accepted = false;      // the user has given that option
};

// Returns one line for people. For a gap that is not accepted, it has the fix and the option.
std::string describe(const Gap& gap);

// For a command that has changed nothing yet: throws UserError for the gaps that are not accepted, if there are any.
void expect_accepted(const std::vector<Gap>& gaps);

}  // namespace breakwater
