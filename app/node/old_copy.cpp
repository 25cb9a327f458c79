#include "app/node/old_copy.hpp"

#include <fmt/format.h>

#include "sdk/config/cluster_config.hpp"
#include "sdk/config/suggested_commands.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

namespace {
std::filesystem::path marker_path(const std::filesystem::path& store_directory) { return store_directory / "refused"; }
}  // namespace

void mark_old_copy(const std::filesystem::path& store_directory) { write_mark(marker_path(store_directory)); }

std::expected<void, std::string> refuse_old_copy(const std::filesystem::path& store_directory, const Store& store) {
  std::error_code error;
  if (!std::filesystem::exists(marker_path(store_directory), error)) return {};
  return std::unexpected(
      fmt::format("{} is an old copy, as other replicas have shown: a replica that forgot what it promised must not "
                  "vote again; run: {}",
                  store.where(), rejoin_command(store_directory, store.identity().replica)));
}

void clear_old_copy_mark(const std::filesystem::path& store_directory) {
  std::error_code error;
  std::filesystem::remove(marker_path(store_directory), error);
  static_cast<void>(sync_directory(store_directory));
}

}  // namespace breakwater
