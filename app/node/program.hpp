// What distinguishes one program from another: its service, and the versions of the rules that it runs.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "core/state_machine.hpp"

namespace breakwater {

inline constexpr std::string_view kBookingService = "booking";

// The name of a service has 1 to 64 lowercase letters, digits or hyphens.
constexpr bool is_service_name(std::string_view name) {
  return !name.empty() && name.size() <= 64 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == name.npos;
}

// A rule that changes a result needs a new version. The service applies it only if CommandContext::rules_version
// allows that, so programs can be replaced one by one before an operator orders the switch.
struct Program {
  // A cluster records this name, and a program with another one refuses that cluster.
  std::string_view service;
  std::uint32_t latest_rules;
  // `seed` must be unknown to clients. It never affects a result.
  std::unique_ptr<StateMachine> (*make_service)(std::uint64_t seed);
  // Set for a service other than the bookings. Its commands and results are text. The simulator sends these commands.
  std::string (*sample_command)(std::uint64_t random) = nullptr;

  bool books() const { return service == kBookingService; }
};

Program this_program();

// This program, with another service in place of the bookings (docs/own-service.md). `Service` provides
// `static constexpr std::string_view kName` and `sample_command`.
template <class Service>
Program program_of() {
  static_assert(is_service_name(Service::kName), "kName must have 1 to 64 lowercase letters, digits or hyphens");
  static_assert(Service::kName != kBookingService, "kName must differ from the name of the booking service");
  return {Service::kName, this_program().latest_rules,
          [](std::uint64_t) -> std::unique_ptr<StateMachine> { return std::make_unique<Service>(); },
          Service::sample_command};
}

}  // namespace breakwater
