#include "node/old_copy.hpp"

#include <fmt/format.h>

#include "sdk/config/suggested_commands.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

namespace {
std::filesystem::path old_copy_mark(const std::filesystem::path& directory) { return directory / "refused"; }
std::filesystem::path lost_store_mark(const std::filesystem::path& data_dir) { return data_dir / "store-lost"; }
}  // namespace

void mark_old_copy(const std::filesystem::path& store_directory) { write_mark(old_copy_mark(store_directory)); }

std::expected<void, std::string> refuse_old_copy(const std::filesystem::path& store_directory, const Store& store) {
  std::error_code error;
  if (!std::filesystem::exists(old_copy_mark(store_directory), error)) return {};
  return std::unexpected(
      fmt::format("{} is an old copy, as other replicas have shown: a replica that forgot what it promised must not "
                  "vote again; run: {}",
                  store.where(), lost_store_command(store_directory, store.identity().replica)));
}

bool is_marked_as_old_copy(const std::filesystem::path& store_directory) {
  return std::filesystem::exists(old_copy_mark(store_directory)) ||
         std::filesystem::exists(lost_store_mark(store_directory.parent_path()));
}

void clear_old_copy_mark(const std::filesystem::path& store_directory) {
  std::error_code error;
  std::filesystem::remove(old_copy_mark(store_directory), error);
  static_cast<void>(sync_directory(store_directory));
}

bool mark_lost_store(const std::filesystem::path& data_dir, std::optional<std::uint64_t> transactions) {
  std::error_code error;
  return std::filesystem::exists(lost_store_mark(data_dir), error) ||
         write_mark(lost_store_mark(data_dir), transactions ? Writer().u64(*transactions).take() : Bytes());
}

// The mark holds the lost store's count of transactions. A replica sends nothing before its transaction is synced, so a
// store with that many holds all that the replica has said. An incomplete or unreadable mark refuses every store.
std::expected<void, std::string> refuse_replaced_store(const std::filesystem::path& data_dir, const Store& store) {
  if (!std::filesystem::exists(lost_store_mark(data_dir))) return {};
  const std::string mark = read_state_file(lost_store_mark(data_dir));
  Reader in(as_bytes(mark));
  if (const std::uint64_t needed = in.u64(); in.finished() && store.head().transactions >= needed) {
    clear_lost_store_mark(data_dir);
    return {};
  }
  return std::unexpected(
      fmt::format("{} is an old copy, as an earlier run has found: a replica that forgot what it promised must not "
                  "vote again; run: {}",
                  store.where(), lost_store_command(store.where(), store.identity().replica)));
}

void clear_lost_store_mark(const std::filesystem::path& data_dir) {
  if (std::filesystem::remove(lost_store_mark(data_dir))) static_cast<void>(sync_directory(data_dir));
}

}  // namespace breakwater
