#include "app/admin/backup/pre_restore_files.hpp"

#include <fmt/format.h>

#include "app/node/startup/former_stores.hpp"

namespace breakwater {

namespace {

std::string first_pre_restore_file(const ClusterDir& cluster, SequenceNumber checkpoint) {
  return fmt::format("{}.given-up-at-{}", cluster.cluster_file().string(), checkpoint.value);
}

}  // namespace

std::vector<ClusterConfig> pre_restore_files(const ClusterDir& cluster, SequenceNumber checkpoint) {
  const std::string first = first_pre_restore_file(cluster, checkpoint);
  std::vector<ClusterConfig> files;
  for (std::size_t i = 0; i < FormerStores::kLimit; ++i) {
    auto file = load_cluster_config(i == 0 ? first : fmt::format("{}-{}", first, i));
    if (file && file->cluster == cluster.config.cluster) files.push_back(std::move(*file));
  }
  return files;
}

void save_pre_restore_file(const ClusterDir& cluster, SequenceNumber checkpoint) {
  const std::vector<ClusterConfig> kept = pre_restore_files(cluster, checkpoint);
  if (!kept.empty() && to_toml(kept.back()) == to_toml(cluster.config)) return;
  const auto saved = save_cluster_config(unused(first_pre_restore_file(cluster, checkpoint)), cluster.config);
  if (!saved) throw UserError(saved.error().message);
}

}  // namespace breakwater
