// What a newer program may have more of: the versions of the rules, and the service that obeys them.
#pragma once

#include <memory>
#include <string>

#include "replication/state_machine.hpp"

namespace breakwater {

// A rule that changes a result needs a new version. The service applies it only if CommandContext::rules_version
// allows that, so programs can be replaced one by one before an operator orders the switch.
struct Program {
  std::uint32_t latest_rules;
  // `seed` must be unknown to clients. It never affects a result.
  std::unique_ptr<StateMachine> (*make_service)(std::uint64_t seed);
  // Set for a service other than the bookings. Its commands and results are text. The simulator sends these commands.
  std::string (*sample_command)(std::uint64_t random) = nullptr;

  bool books() const { return sample_command == nullptr; }
};

Program this_program();

// This program, with another service in place of the bookings (docs/own-service.md).
template <class Service>
Program program_of() {
  return {this_program().latest_rules,
          [](std::uint64_t) -> std::unique_ptr<StateMachine> { return std::make_unique<Service>(); },
          Service::sample_command};
}

}  // namespace breakwater
