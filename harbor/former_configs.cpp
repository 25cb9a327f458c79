#include "harbor/former_configs.hpp"

#include <algorithm>

#include "node/former_stores.hpp"

namespace breakwater {

namespace {

constexpr std::string_view kName = "cluster.toml.given-up-at-";

std::filesystem::path place(const Harbor& harbor, SequenceNumber checkpoint, std::size_t others) {
  const std::string name = std::string(kName) + std::to_string(checkpoint.value);
  return harbor.dir / (others == 0 ? name : name + "-" + std::to_string(others));
}

}  // namespace

std::vector<FormerConfig> former_configs(const Harbor& harbor) {
  std::set<SequenceNumber> checkpoints;
  std::error_code none;
  for (const auto& entry : std::filesystem::directory_iterator(harbor.dir, none)) {
    const std::string name = entry.path().filename().string();
    if (name.starts_with(kName)) checkpoints.emplace(std::strtoull(name.c_str() + kName.size(), nullptr, 10));
  }
  std::vector<FormerConfig> found;
  for (const SequenceNumber checkpoint : checkpoints) {
    for (std::size_t i = 0; std::filesystem::exists(place(harbor, checkpoint, i)); ++i) {
      const std::filesystem::path file = place(harbor, checkpoint, i);
      auto config = load_cluster_config(file);
      if (config && config->cluster == harbor.config.cluster) found.push_back({file, checkpoint, std::move(*config)});
    }
  }
  return found;
}

std::filesystem::path keep_former_config(const Harbor& harbor, ReplicaId id, SequenceNumber checkpoint) {
  for (const FormerConfig& former : former_configs(harbor)) {
    // Since that copy was saved, only other replicas may have got new keys, and only by this restore.
    const auto is_covered = [&](const auto& entry) {
      const auto& [other, now] = entry;
      const bool was_restored = other != id && now.readmitted == kBeforeAnyCheckpoint && now.effective == checkpoint;
      return was_restored || former.config.replicas.at(other).incarnation == now.incarnation;
    };
    if (former.given_up_at == checkpoint && std::ranges::all_of(harbor.config.replicas, is_covered)) return former.file;
  }
  const std::filesystem::path file = unused(place(harbor, checkpoint, 0));
  if (const auto saved = save_cluster_config(file, harbor.config); !saved) throw UserError(saved.error().message);
  return file;
}

}  // namespace breakwater
