#include "admin/health/discarded_events.hpp"

#include <fmt/format.h>

#include "core/text/printable.hpp"

namespace breakwater {

namespace {
std::vector<std::filesystem::path> entries_with_prefix(const std::filesystem::path& dir, std::string_view prefix) {
  std::vector<std::filesystem::path> found;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(dir, error); !error && entry != end(entry); entry.increment(error)) {
    if (entry->path().filename().string().starts_with(prefix)) found.push_back(entry->path());
  }
  return found;
}
}  // namespace

std::vector<std::filesystem::path> discarded_events_in(const std::filesystem::path& follower) {
  return entries_with_prefix(follower, "discarded-events-");
}

std::filesystem::path unused_name_for_discarded_events(const std::filesystem::path& follower) {
  for (unsigned number = 1;; ++number) {
    std::filesystem::path file = follower / fmt::format("discarded-events-{}.sqlite", number);
    if (std::error_code unknown; !std::filesystem::exists(file, unknown)) return file;
  }
}

void add_discarded_events_findings(const std::filesystem::path& cluster_dir, std::vector<Finding>& findings) {
  for (const std::filesystem::path& follower : entries_with_prefix(cluster_dir / "followers", "")) {
    for (const std::filesystem::path& file : discarded_events_in(follower)) {
      findings.push_back(
          {"history_discarded", std::nullopt,
           "a gateway or feed had a history that the group contradicts, so the group may have lost bookings",
           fmt::format("compare the events in {} with the group's, and then move that file away",
                       printable(file.string()))});
    }
  }
}

}  // namespace breakwater
