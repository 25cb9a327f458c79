#include "gateway/feed/shared_copies.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/files.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater::feed {

namespace {

using std::filesystem::path;

bool is_of_database(const path& copy) { return copy.filename().string().starts_with("database-"); }

std::vector<path> copies_in(const path& followers) {
  std::vector<path> copies;
  std::error_code none;
  for (const std::filesystem::directory_entry& copy : std::filesystem::directory_iterator(followers, none)) {
    const bool is_shared = copy.path().filename().string().starts_with(kSharedCopy);
    if ((is_shared || is_of_database(copy)) && !copy.is_symlink() && exists(copy.path() / "events.sqlite", none))
      copies.push_back(copy);
  }
  std::ranges::sort(copies);
  return copies;
}

// Whether the learner has not moved an old store aside there, or saved discarded events.
bool has_only_present_copy(const path& copy) {
  return std::ranges::all_of(std::filesystem::directory_iterator(copy), [](const path& entry) {
    const std::string name = entry.filename();
    return name == "lock" || name == "store" || name.starts_with("events.sqlite");
  });
}

}  // namespace

std::vector<path> copies_with_slot(const path& followers, std::uint64_t slot) {
  std::vector<path> copies = copies_in(followers);
  std::erase_if(copies, [&](const path& copy) {
    try {
      const Journal::Span span = Journal(copy / "events.sqlite").span();
      return slot < span.pruned_to || slot > span.last;
    } catch (const std::runtime_error&) {
      return true;
    }
  });
  return copies;
}

path choose_copy(const path& followers, std::uint64_t slot) {
  if (slot == 0) return {};
  for (const path& copy : copies_with_slot(followers, slot)) {
    FileLock lock(copy / "lock");
    if (!lock.take()) continue;
    if (!is_of_database(copy)) return copy;

    path shared;
    for (int number = 1; shared.empty() || exists(shared); ++number)
      shared = followers / fmt::format("{}-{}", kSharedCopy, number);
    if (rename_durably(copy, shared)) return shared;
  }
  return {};
}

void remove_superseded_copies(const path& followers, Journal& journal) {
  for (const path& copy : copies_in(followers)) {
    if (!is_of_database(copy)) continue;
    try {
      FileLock lock(copy / "lock");
      if (!lock.take() || !has_only_present_copy(copy)) continue;
      if (Journal old(copy / "events.sqlite"); journal.supersedes(old)) remove_all(copy);
    } catch (const std::runtime_error&) {
      continue;
    }
  }
}

}  // namespace breakwater::feed
