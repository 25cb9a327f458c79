#include "gateway/dashboard/report_reader.hpp"

#include <sstream>

#include "node/events/status_event.hpp"

namespace breakwater::gateway {

bool ReportReader::is_new(const events::NumberedEvent& read) {
  if (read.event.type == "suites") return std::exchange(suites_, read.event.fields) != read.event.fields;
  if (read.n <= last_) return false;
  if (last_ != 0) missed_ += read.n - last_ - 1;
  last_ = read.n;
  return true;
}

void ReportReader::take(const StatusReport& report, std::uint64_t now_ms, std::vector<events::Event>& out) {
  if (std::exchange(first_, report.first_event) != report.first_event) last_ = 0;  // the replica has restarted
  credit_ = std::min(kMaxEventBytes, credit_ + kBytesPerReport);
  std::istringstream lines(report.events);
  std::string line;
  for (std::size_t count = 0; count < kMaxEventsInReport && std::getline(lines, line); ++count) {
    auto read = events::read_event(line);
    if (!read || read->event.replica != replica_ || !events::is_emitted_by_replica(read->event)) {
      ++missed_;
      continue;
    }
    if (!is_new(*read)) continue;
    const std::size_t bytes = events::line_of(read->event, 0).size();  // escapes can make it six times as long
    if (bytes > std::min(credit_, events::Event::kMaxBytes)) {
      ++missed_;
      suites_.clear();
      continue;
    }
    credit_ -= bytes;
    // Each report has a delay of its own. The replica's events must keep their order all the same.
    const std::uint64_t age_ms = report.clock_ms - std::min(report.clock_ms, read->event.ms);
    read->event.ms = last_ms_ = std::min(now_ms, std::max(last_ms_, now_ms - std::min(now_ms, age_ms)));
    out.push_back(std::move(read->event));
  }
  out.push_back(events::status_event(report, now_ms, missed_));
}

}  // namespace breakwater::gateway
