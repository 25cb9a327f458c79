#include "node/monitoring/log.hpp"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/ostream_sink.h>
#include <iostream>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "core/text/plural.hpp"
#include "core/text/printable.hpp"
#include "node/monitoring/log_queue.hpp"
#include "node/monitoring/systemd.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater {

namespace {

// In spdlog's payload, the fields follow the message after this byte, as a JSON object. No message contains it: a
// path cannot, and all texts of peers are made printable.
constexpr char kBeforeFields = '\0';

using Json = nlohmann::ordered_json;

// A path may be in any encoding, so bytes that are not UTF-8 become U+FFFD.
std::string dump(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

Severity severity_of(spdlog::level::level_enum level) {
  switch (level) {
    case spdlog::level::critical: return Severity::critical;
    case spdlog::level::err: return Severity::error;
    case spdlog::level::warn: return Severity::warning;
    case spdlog::level::info: return Severity::info;
    default: return Severity::debug;
  }
}

class LineFormatter final : public spdlog::formatter {
 public:
  LineFormatter(ReplicaId self, bool is_json) : self_(self), is_json_(is_json) {}

  void format(const spdlog::details::log_msg& event, spdlog::memory_buf_t& out) override {
    const std::string_view payload(event.payload.data(), event.payload.size());
    const std::size_t end = std::min(payload.find(kBeforeFields), payload.size());
    const std::string_view fields = payload.substr(std::min(end + 1, payload.size()));
    const std::string message = printable(std::string(payload.substr(0, end)));
    const spdlog::string_view_t level = spdlog::level::to_string_view(event.level);
    spdlog::memory_buf_t time;
    time_.format(event, time);
    const auto to = std::back_inserter(out);
    if (is_journal_) fmt::format_to(to, "{}", journal_prefix(severity_of(event.level)));
    if (is_json_) {
      Json line = {{"time", fmt::to_string(time)},
                   {"level", std::string(level.data(), level.size())},
                   {"replica", self_.value},
                   {"message", message}};
      if (const Json more = Json::parse(fields, nullptr, false); more.is_object()) line.update(more);
      fmt::format_to(to, "{}", dump(line));
    } else {
      fmt::format_to(to, "{} [replica {}] {}: {}", fmt::to_string(time), self_.value, level, message);
    }
    out.push_back('\n');
  }
  std::unique_ptr<spdlog::formatter> clone() const override { return std::make_unique<LineFormatter>(self_, is_json_); }

 private:
  ReplicaId self_;
  bool is_json_;
  bool is_journal_ = is_stderr_journal();
  spdlog::pattern_formatter time_{"%Y-%m-%dT%H:%M:%S.%eZ", spdlog::pattern_time_type::utc, ""};
};

}  // namespace

std::shared_ptr<spdlog::logger> make_log(ReplicaId self, const LogSettings& settings) {
  auto log = std::make_shared<spdlog::logger>("replica", std::make_shared<spdlog::sinks::ostream_sink_mt>(std::cerr));
  log->set_formatter(std::make_unique<LineFormatter>(self, settings.format == "json"));
  log->set_level(spdlog::level::from_str(settings.level));
  return log;
}

void queue_log(ReplicaId self, const LogSettings& settings) {
  queue_stderr([self, is_json = settings.format == "json"](std::uint64_t dropped) {
    const std::string message = fmt::format("dropped {} that the log could not take", plural(dropped, "line"));
    spdlog::memory_buf_t line;
    LineFormatter(self, is_json).format({"", spdlog::level::warn, message}, line);
    return fmt::to_string(line);
  });
}

void log_event(spdlog::logger& log, spdlog::level::level_enum level, std::string_view event, const std::string& message,
               std::initializer_list<LogField> fields) {
  Json json = {{"event", std::string(event)}};
  for (const auto& [name, value] : fields) {
    if (const auto* number = std::get_if<std::uint64_t>(&value)) json[std::string(name)] = *number;
    else json[std::string(name)] = printable(std::string(std::get<std::string_view>(value)));
  }
  const std::string payload = printable(message) + kBeforeFields + dump(json);
  log.log(level, spdlog::string_view_t(payload.data(), payload.size()));
}

}  // namespace breakwater
