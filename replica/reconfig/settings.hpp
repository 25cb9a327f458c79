// The settings that all members of a configuration share.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "breakwater/state_machine.hpp"

namespace breakwater {

inline constexpr std::uint64_t kLongestLogWindow = 1024;  // slots

// The [protocol] section of cluster.toml, with its defaults.
struct ProtocolSettings {
  std::uint64_t checkpoint_interval = 128;  // K, in slots
  std::uint64_t log_window = 512;           // L, in slots: a multiple of K, at least 2K
  std::uint32_t max_batch_requests = 64;
  std::uint32_t pipeline = 2;  // how many undecided slots a primary or leader may have, on a local network
  std::uint32_t tick_ms = 10;
  std::uint64_t archive_retention = 1000000;  // decided slots kept, at least 100,000
  std::uint64_t archive_mib = 16384;          // the most disk space that those slots may take
  std::uint32_t max_clock_skew_ms = 5000;
  std::uint32_t operators_needed = 1;  // how many operators must approve a change of the group or its clients
  // These six are optional: each keeps its default unless EngineDescriptor::settings lists it.
  std::uint32_t view_change_timeout_ms = 2000;
  std::uint32_t view_change_timeout_cap_ms = 30000;
  std::uint32_t primary_term_ms = 20000;  // how long a primary leads; idle time does not count
  std::uint32_t verify_threads = 0;       // workers that verify requests; 0: each replica chooses by its cores
  std::uint32_t election_timeout_ms = 1000;
  std::uint32_t heartbeat_ms = 100;
  // The limits that decide the results of bookings.
  ServiceSettings service;

  // Converts milliseconds to ticks, rounding up to at least one.
  std::uint64_t ticks(std::uint64_t ms) const { return ms <= tick_ms ? 1 : (ms + tick_ms - 1) / tick_ms; }
  bool operator==(const ProtocolSettings&) const = default;
};

// One setting, as cluster.toml and `group change --set` name it.
struct Setting {
  std::string_view name;
  bool is_optional;  // if false, every engine has it
  std::uint64_t low, high;
  std::uint64_t (*get)(const ProtocolSettings&);
  void (*set)(ProtocolSettings&, std::uint64_t);  // the caller guarantees the range

  std::string range() const;  // "must be a whole number from ... to ..."
};
// The order is part of a configuration's encoding.
std::span<const Setting> all_settings();

// The group settings that the replicated state depends on.
struct ExecutionSettings {
  std::uint64_t checkpoint_interval = 1;  // K, slots
  ServiceSettings service = {};
  std::uint32_t version = kLatestProtocolVersion;
};

}  // namespace breakwater
