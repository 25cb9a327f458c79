#include "replica/reconfig/settings.hpp"

#include <fmt/format.h>

#include "breakwater/booking.hpp"
#include "core/request.hpp"

namespace breakwater {

namespace {

constexpr bool kCommon = false, kOptional = true;

#define BREAKWATER_SETTING(name, is_optional, low, high)                                              \
  Setting {                                                                                           \
    #name, is_optional, low, high, [](const ProtocolSettings& p) -> std::uint64_t { return p.name; }, \
        [](ProtocolSettings& p, std::uint64_t v) { p.name = static_cast<decltype(p.name)>(v); }       \
  }

template <const ServiceSetting& kSetting>
constexpr Setting service_setting(std::uint64_t low, std::uint64_t high) {
  return {kSetting.name,
          kCommon,
          low,
          high,
          [](const ProtocolSettings& p) { return p.service.get(kSetting); },
          [](ProtocolSettings& p, std::uint64_t v) { p.service.set(kSetting, v); }};
}

constexpr Setting kSettings[] = {
    BREAKWATER_SETTING(checkpoint_interval, kCommon, 1, kLongestLogWindow / 2),
    BREAKWATER_SETTING(log_window, kCommon, 2, kLongestLogWindow),
    BREAKWATER_SETTING(max_batch_requests, kCommon, 1, kMaxRequestsPerBatch),
    BREAKWATER_SETTING(pipeline, kCommon, 1, kLongestLogWindow),
    BREAKWATER_SETTING(tick_ms, kCommon, 1, 1000),
    BREAKWATER_SETTING(archive_retention, kCommon, 100000, 1000000000000),
    BREAKWATER_SETTING(archive_mib, kCommon, 64, 1 << 30),
    BREAKWATER_SETTING(max_clock_skew_ms, kCommon, 100, 3600000),
    service_setting<booking::kMaxHoldSeconds>(1, booking::kMaxTtlSeconds),
    service_setting<booking::kMaxHoldsPerClient>(1, 1000000),
    service_setting<booking::kMaxSuites>(1, 1000000000),
    service_setting<kIdempotencyWindow>(1, kLongestIdempotencyWindow),
    service_setting<kIdempotencyTableBytes>(65536, std::uint64_t{1} << 40),
    BREAKWATER_SETTING(operators_needed, kCommon, 1, 64),
    BREAKWATER_SETTING(view_change_timeout_ms, kOptional, 50, 600000),
    BREAKWATER_SETTING(view_change_timeout_cap_ms, kOptional, 50, 3600000),
    BREAKWATER_SETTING(primary_term_ms, kOptional, 500, 86400000),
    BREAKWATER_SETTING(verify_threads, kOptional, 0, 64),
    BREAKWATER_SETTING(election_timeout_ms, kOptional, 10, 600000),
    BREAKWATER_SETTING(heartbeat_ms, kOptional, 1, 60000),
};

#undef BREAKWATER_SETTING

}  // namespace

std::string Setting::range() const { return fmt::format("must be a whole number from {} to {}", low, high); }

std::span<const Setting> all_settings() { return kSettings; }

}  // namespace breakwater
