// Creates a replica's log, which writes one line for each event to stderr, as text or JSON.
#pragma once

#include <spdlog/logger.h>

#include <memory>
#include <variant>

#include "core/ids.hpp"

namespace breakwater {

struct LogSettings;

// Text lines have the form "2026-01-31T12:00:00.123Z [replica 2] info: ...". A JSON line is one object with "time",
// "level", "replica", "message" and the event's fields. If stderr is systemd's journal, each line carries its level.
// Any thread may log. The caller owns it: there is no global logger, so that two replicas of one process never mix.
std::shared_ptr<spdlog::logger> make_log(ReplicaId self, const LogSettings& settings);

// Calls queue_stderr() (node/monitoring/log_queue.hpp), with a notice of dropped lines in the format of make_log().
void queue_log(ReplicaId self, const LogSettings& settings);

// Logs `message`, with fields for programs. Text lines leave the fields out, so the message must be complete.
using LogField = std::pair<std::string_view, std::variant<std::uint64_t, std::string_view>>;
void log_event(spdlog::logger& log, spdlog::level::level_enum level, std::string_view event, const std::string& message,
               std::initializer_list<LogField> fields);

}  // namespace breakwater
