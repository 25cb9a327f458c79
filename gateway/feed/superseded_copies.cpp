#include "gateway/feed/superseded_copies.hpp"

#include <algorithm>

#include "admin/files.hpp"

namespace breakwater::feed {

// Whether the learner has not moved an old store aside there, or saved discarded events.
static bool has_only_present_copy(const std::filesystem::path& copy) {
  return std::ranges::all_of(std::filesystem::directory_iterator(copy), [](const std::filesystem::path& entry) {
    const std::string name = entry.filename();
    return name == "lock" || name == "store" || name.starts_with("events.sqlite");
  });
}

void remove_superseded_copies(const std::filesystem::path& followers, Journal& journal, std::uint64_t first_slot) {
  for (const std::filesystem::directory_entry& copy : std::filesystem::directory_iterator(followers)) {
    if (!copy.path().filename().string().starts_with("database-") || copy.is_symlink()) continue;
    try {
      FileLock lock(copy.path() / "lock");
      if (!lock.take() || !has_only_present_copy(copy)) continue;
      if (Journal old(copy.path() / "events.sqlite"); journal.supersedes(old, first_slot)) remove_all(copy);
    } catch (const std::runtime_error&) {
      continue;
    }
  }
}

}  // namespace breakwater::feed
