#include "replica/reconfig/settings.hpp"

#include "core/request.hpp"

namespace breakwater {

namespace {

#define BREAKWATER_SETTING(name, field, engine, low, high)                                        \
  Setting {                                                                                       \
    name, engine, low, high, [](const ProtocolSettings& p) -> std::uint64_t { return p.field; },  \
        [](ProtocolSettings& p, std::uint64_t v) { p.field = static_cast<decltype(p.field)>(v); } \
  }
#define BREAKWATER_PLAIN(name, engine, low, high) BREAKWATER_SETTING(#name, name, engine, low, high)

constexpr Setting kSettings[] = {
    BREAKWATER_PLAIN(checkpoint_interval, "", 1, kLongestLogWindow / 2),
    BREAKWATER_PLAIN(log_window, "", 2, kLongestLogWindow),
    BREAKWATER_PLAIN(max_batch_requests, "", 1, kMaxRequestsPerBatch),
    BREAKWATER_PLAIN(pipeline, "", 1, kLongestLogWindow),
    BREAKWATER_PLAIN(tick_ms, "", 1, 1000),
    BREAKWATER_PLAIN(archive_retention, "", 100000, 1000000000000),
    BREAKWATER_PLAIN(archive_mib, "", 64, 1 << 30),
    BREAKWATER_PLAIN(max_clock_skew_ms, "", 100, 3600000),
    BREAKWATER_SETTING("max_hold_seconds", service.max_hold_seconds, "", 1, kLongestHoldSeconds),
    BREAKWATER_SETTING("max_holds_per_client", service.max_holds_per_client, "", 1, 1000000),
    BREAKWATER_PLAIN(operators_needed, "", 1, 64),
    BREAKWATER_PLAIN(lowest_request, "", 0, INT64_MAX / 2),
    BREAKWATER_PLAIN(view_change_timeout_ms, "pbft", 50, 600000),
    BREAKWATER_PLAIN(view_change_timeout_cap_ms, "pbft", 50, 3600000),
    BREAKWATER_PLAIN(verify_threads, "pbft", 0, 64),
    BREAKWATER_PLAIN(election_timeout_ms, "raft", 10, 600000),
    BREAKWATER_PLAIN(heartbeat_ms, "raft", 1, 60000),
};

#undef BREAKWATER_PLAIN
#undef BREAKWATER_SETTING

}  // namespace

std::string Setting::range() const {
  return "must be a whole number from " + std::to_string(low) + " to " + std::to_string(high);
}

std::span<const Setting> all_settings() { return kSettings; }

std::optional<std::string> validation_error(const ProtocolSettings& p, std::string_view engine) {
  for (const Setting& setting : kSettings) {
    const std::uint64_t value = setting.get(p);
    if (value < setting.low || value > setting.high) return std::string(setting.name) + " " + setting.range();
    if (!setting.is_for(engine) && value != setting.get({})) {
      return std::string(setting.name) + " is a setting of " + std::string(setting.engine) + " only";
    }
  }
  if (p.log_window % p.checkpoint_interval != 0 || p.log_window < 2 * p.checkpoint_interval) {
    return "log_window must be a multiple of checkpoint_interval, at least twice as large";
  }
  if (p.view_change_timeout_cap_ms < p.view_change_timeout_ms) {
    return "view_change_timeout_cap_ms must not be below view_change_timeout_ms";
  }
  if (engine != "raft") return std::nullopt;
  if (p.ticks(p.election_timeout_ms) <= 2 * p.ticks(p.heartbeat_ms)) {
    return "election_timeout_ms must be longer than two heartbeats, each heartbeat_ms rounded up to ticks";
  }
  if (p.max_clock_skew_ms < p.election_timeout_ms) {
    return "max_clock_skew_ms must not be below election_timeout_ms: a follower's last message may be that old";
  }
  return std::nullopt;
}

}  // namespace breakwater
