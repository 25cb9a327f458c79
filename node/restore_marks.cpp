#include "node/restore_marks.hpp"

#include <fmt/format.h>

#include <sstream>

#include "core/text/printable.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

namespace {

constexpr std::string_view kRestoredMark = "restored-as-";

std::string restored_mark_of(const Digest& id) {
  return fmt::format("{}{}", kRestoredMark, to_hex(id.view().first(8)));
}

}  // namespace

void mark_as_restored(const ClusterDir& old, const Digest& successor, SequenceNumber applied_at) {
  const std::string line = fmt::format("{} {}\n", old.id(), applied_at.value);
  static_cast<void>(write_durably(old.dir / restored_mark_of(successor), as_bytes(line)));
}

std::vector<RestoreMark> restore_marks(const ClusterDir& old, const Digest& except) {
  std::vector<RestoreMark> marks;
  std::error_code is_unreadable;
  for (const auto& entry : std::filesystem::directory_iterator(old.dir, is_unreadable)) {
    const std::string name = entry.path().filename().string();
    if (!name.starts_with(kRestoredMark) || name == restored_mark_of(except)) continue;

    std::string group;
    std::uint64_t time = 0;
    const bool is_read = entry.is_regular_file(is_unreadable) &&
                         std::istringstream(read_state_file(entry.path())) >> group >> time && time < INT64_MAX / 4;
    if (is_read && group != old.id()) continue;  // the directory holds another group now
    marks.push_back({entry.path(), printable(name.substr(kRestoredMark.size())), SequenceNumber(is_read ? time : 0)});
  }
  return marks;
}

void expect_not_restored(const ClusterDir& cluster) {
  const std::vector<RestoreMark> marks = restore_marks(cluster);
  if (marks.empty()) return;
  throw UserError(
      fmt::format("this group was restored as the group {}, and two groups would sell the same suites; start that "
                  "one, or if it is given up for good, remove {}",
                  marks.front().successor, printable(marks.front().file.string())));
}

}  // namespace breakwater
