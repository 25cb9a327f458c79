// Why a replica is not making progress. Programs read this code; EngineStatus::waiting_for explains it to people.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace breakwater {

enum class WaitCause : std::uint8_t {
  none,
  requests,      // it holds requests that have not executed
  decided_slot,  // the group has decided a slot that it lacks
  leader,        // a view change or an election is under way
  clock,
  rollback_check,  // its peers have not confirmed that its store is the latest copy
  repair,
  state_transfer,
  members,  // no member serves this learner, or this member hears no other
  full_disk,
  file_size_limit,  // the process has reached its limit on file size
  full_store,       // the store has reached its maximum size
  descriptors,
  host,  // it lacks an address, a port or another resource of its host
};
inline constexpr std::array<std::string_view, 14> kWaitCauseNames = {
    "none",           "requests", "decided_slot", "leader",          "clock",      "rollback_check", "repair",
    "state_transfer", "members",  "full_disk",    "file_size_limit", "full_store", "descriptors",    "host"};
constexpr std::string_view name_of(WaitCause cause) { return kWaitCauseNames[static_cast<std::size_t>(cause)]; }

}  // namespace breakwater
