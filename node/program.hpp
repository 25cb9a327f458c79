// What a newer program may have more of: the versions of the rules, and the service that obeys them.
#pragma once

#include <memory>

#include "replication/state_machine.hpp"

namespace breakwater {

// A rule that changes a result needs a new version. The service applies it only if CommandContext::rules_version
// allows that, so programs can be replaced one by one before an operator orders the switch.
struct Program {
  std::uint32_t latest_rules;
  // `seed` must be unknown to clients. It never affects a result.
  std::unique_ptr<StateMachine> (*make_service)(std::uint64_t seed);
};

Program this_program();

}  // namespace breakwater
