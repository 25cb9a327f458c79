// Runs Breakwater's whole command line with a service of your own. Link breakwater::server. See
// docs/integrate/service.md.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "breakwater/booking.hpp"
#include "breakwater/state_machine.hpp"
#include "breakwater/version.hpp"

namespace breakwater {

// What distinguishes one program from another: its service, and the protocol versions that it runs. It is a plain
// value. Several threads may call its two functions at once.
struct Program {
  // A name with static storage that satisfies is_service_name(). A cluster records it, and other programs refuse that
  // cluster.
  std::string_view service;
  // The newest protocol version that the service knows; at least kOldestProtocolVersion. A change that affects a result
  // needs a new version, and applies only if CommandContext::protocol_version allows it. An operator can then replace
  // the programs one by one, and switch the group to the new version afterwards.
  std::uint32_t latest_protocol_version;
  // Returns the service in its empty state; never null.
  std::unique_ptr<StateMachine> (*make_service)();
  // Returns a command for the simulator, which must depend on `random` alone. Every service except the booking service
  // needs one. The command line shows the commands and results of such a service as text.
  std::string (*sample_command)(std::uint64_t random) = nullptr;

  // True for the booking service.
  bool books() const { return service == kBookingService; }
};

// Returns the program for `Service`: a StateMachine with a default constructor and these two static members.
//   static constexpr std::string_view kName;                  // see Program::service
//   static std::string sample_command(std::uint64_t random);  // see Program::sample_command
// An invalid name does not compile. Never fails; any thread.
template <class Service>
Program program_of() {
  static_assert(is_service_name(Service::kName), "kName must have 1 to 64 lowercase letters, digits or hyphens");
  static_assert(Service::kName != kBookingService, "kName must differ from the name of the booking service");
  return {Service::kName, kLatestProtocolVersion,
          []() -> std::unique_ptr<StateMachine> { return std::make_unique<Service>(); }, Service::sample_command};
}

// Runs the command that `argv` names, such as `start` or `audit`, and returns the exit code for main(): 0 done,
// 1 refused, 2 a mistake or a broken environment (with one line on stderr), 3 outcome unknown.
// Call it once, from main(), with main()'s arguments and before you start any thread. It sets signal handlers and
// limits, forks, and starts replicas by running this same executable again.
int run(int argc, char** argv, const Program& program);

}  // namespace breakwater
