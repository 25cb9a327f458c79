#include "node/first_start.hpp"

#include <sys/stat.h>

#include <fstream>
#include <sstream>

#include "node/cluster_config.hpp"
#include "node/commands_to_type.hpp"

namespace breakwater {

namespace {
constexpr std::string_view kPermit = "begins-empty.";
}

std::filesystem::path permit_to_begin(const std::filesystem::path& store_directory, Incarnation incarnation) {
  return store_directory / (std::string(kPermit) + std::to_string(incarnation.value));
}

namespace {

std::filesystem::path refusal_in(const std::filesystem::path& store_directory) { return store_directory / "refused"; }
std::filesystem::path mark_in(const std::filesystem::path& store_directory) {
  return store_directory / "stopped-by-rejoin";
}

// Describes the file's identity and last write time, so that a replaced file can be detected.
std::string description_of(const std::filesystem::path& file) {
  struct stat info{};
  if (::stat(file.c_str(), &info) != 0) return "";
  std::ostringstream out;
  out << info.st_dev << " " << info.st_ino << " " << info.st_size << " " << info.st_mtim.tv_sec << " "
      << info.st_mtim.tv_nsec << " " << info.st_ctim.tv_sec << " " << info.st_ctim.tv_nsec;
  return out.str();
}

}  // namespace

bool mark_as_sound(const std::filesystem::path& store_directory) {
  std::ofstream out(mark_in(store_directory));
  out << description_of(store_directory / "data.mdb") << "\n";
  out.close();
  return out && sync_directory(store_directory);
}

bool is_marked_as_sound(const std::filesystem::path& store_directory) {
  std::ifstream in(mark_in(store_directory));
  std::string marked;
  return std::getline(in, marked) && !marked.empty() && marked == description_of(store_directory / "data.mdb");
}

void take_mark_away(const std::filesystem::path& store_directory) {
  std::error_code error;
  if (std::filesystem::remove(mark_in(store_directory), error)) sync_directory(store_directory);
}

void forget_store(const std::filesystem::path& store_directory) {
  take_mark_away(store_directory);
  std::error_code error;
  std::filesystem::remove(refusal_in(store_directory), error);
  for (const auto& file : std::filesystem::directory_iterator(store_directory, error)) {
    if (file.path().filename().string().starts_with(kPermit)) std::filesystem::remove(file.path(), error);
  }
  sync_directory(store_directory);
}

void refuse_for_good(const std::filesystem::path& store_directory) {
  std::ofstream(refusal_in(store_directory)).flush();
  sync_directory(store_directory);
}

std::expected<void, std::string> begin_incarnation(const std::filesystem::path& store_directory, Store& store,
                                                   SequenceNumber decided) {
  const Incarnation incarnation = store.identity().incarnation;
  const std::string mend = "run: " + rejoin_command(store_directory, store.identity().replica);
  std::error_code error;
  take_mark_away(store_directory);
  if (std::filesystem::exists(refusal_in(store_directory), error)) {
    return std::unexpected(store.where() +
                           " is an old copy, as other replicas have shown: a replica that forgot what " +
                           "it promised must not vote again; " + mend);
  }
  if (incarnation == Incarnation(0)) {
    if (!store.was_empty() || decided == SequenceNumber(0)) return {};
    return std::unexpected(
        store.where() + " is empty, but cluster.toml knows of slot " + std::to_string(decided.value) +
        ": the group is not new. If it is being restored from a checkpoint, import that here too; otherwise " + mend);
  }
  const std::filesystem::path permit = permit_to_begin(store_directory, incarnation);
  if (store.was_empty()) {
    if (!std::filesystem::exists(permit, error)) {
      return std::unexpected(store.where() + " is empty, but incarnation " + std::to_string(incarnation.value) +
                             " of this replica has begun before: a replica that lost its store must not vote again; " +
                             mend);
    }
    if (const auto claimed = store.claim(); !claimed) return std::unexpected(claimed.error().message);
  }
  std::filesystem::remove(permit, error);  // if the process dies before this, the next one removes it
  return {};
}

}  // namespace breakwater
