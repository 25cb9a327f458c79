#include "replica/reconfig/settings.hpp"

#include <fmt/format.h>

#include "breakwater/booking.hpp"
#include "core/request.hpp"

namespace breakwater {

namespace {

#define BREAKWATER_SETTING(name, engine, low, high)                                              \
  Setting {                                                                                      \
    #name, engine, low, high, [](const ProtocolSettings& p) -> std::uint64_t { return p.name; }, \
        [](ProtocolSettings& p, std::uint64_t v) { p.name = static_cast<decltype(p.name)>(v); }  \
  }

template <const ServiceSetting& kSetting>
constexpr Setting service_setting(std::uint64_t low, std::uint64_t high) {
  return {kSetting.name,
          "",
          low,
          high,
          [](const ProtocolSettings& p) { return p.service.get(kSetting); },
          [](ProtocolSettings& p, std::uint64_t v) { p.service.set(kSetting, v); }};
}

constexpr Setting kSettings[] = {
    BREAKWATER_SETTING(checkpoint_interval, "", 1, kLongestLogWindow / 2),
    BREAKWATER_SETTING(log_window, "", 2, kLongestLogWindow),
    BREAKWATER_SETTING(max_batch_requests, "", 1, kMaxRequestsPerBatch),
    BREAKWATER_SETTING(pipeline, "", 1, kLongestLogWindow),
    BREAKWATER_SETTING(tick_ms, "", 1, 1000),
    BREAKWATER_SETTING(archive_retention, "", 100000, 1000000000000),
    BREAKWATER_SETTING(archive_mib, "", 64, 1 << 30),
    BREAKWATER_SETTING(max_clock_skew_ms, "", 100, 3600000),
    service_setting<booking::kMaxHoldSeconds>(1, booking::kMaxTtlSeconds),
    service_setting<booking::kMaxHoldsPerClient>(1, 1000000),
    service_setting<booking::kMaxSuites>(1, 1000000000),
    service_setting<kIdempotencyWindow>(1, 7 * 24 * 3600),
    service_setting<kIdempotencyTableBytes>(65536, std::uint64_t{1} << 40),
    BREAKWATER_SETTING(operators_needed, "", 1, 64),
    BREAKWATER_SETTING(view_change_timeout_ms, "pbft", 50, 600000),
    BREAKWATER_SETTING(view_change_timeout_cap_ms, "pbft", 50, 3600000),
    BREAKWATER_SETTING(primary_term_ms, "pbft", 500, 86400000),
    BREAKWATER_SETTING(verify_threads, "pbft", 0, 64),
    BREAKWATER_SETTING(election_timeout_ms, "raft", 10, 600000),
    BREAKWATER_SETTING(heartbeat_ms, "raft", 1, 60000),
};

#undef BREAKWATER_SETTING

}  // namespace

std::string Setting::range() const { return fmt::format("must be a whole number from {} to {}", low, high); }

std::span<const Setting> all_settings() { return kSettings; }

std::optional<std::string> validation_error(const ProtocolSettings& p, std::string_view engine) {
  for (const Setting& setting : kSettings) {
    const std::uint64_t value = setting.get(p);
    if (value < setting.low || value > setting.high) return fmt::format("{} {}", setting.name, setting.range());
    if (!setting.is_for(engine) && value != setting.get({})) {
      return fmt::format("{} is a setting of {} only", setting.name, setting.engine);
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
