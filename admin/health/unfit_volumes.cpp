#include "admin/health/unfit_volumes.hpp"

#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/vfs.h>

namespace breakwater {

namespace {

// Returns nullptr if the volume has no known defect, or the file is not on this machine.
const char* defect_of_volume(const std::filesystem::path& file) {
  constexpr std::uint32_t kFuseMagic = 0x65735546;  // older headers lack it
  struct statfs volume{};
  if (::statfs(file.c_str(), &volume) != 0) return nullptr;
  switch (static_cast<std::uint32_t>(volume.f_type)) {
    case TMPFS_MAGIC: return "tmpfs, which loses it at a reboot";
    case RAMFS_MAGIC: return "ramfs, which loses it at a reboot";
    case kFuseMagic: return "FUSE, which may lose or damage it in a power cut";
    default: return nullptr;
  }
}

}  // namespace

std::vector<Finding> unfit_volumes(const ClusterDir& cluster) {
  std::vector<Finding> warnings;
  for (const ReplicaId id : cluster.quorums().ids()) {
    const char* const defect = defect_of_volume(cluster.store_file(id));
    if (defect == nullptr) continue;
    warnings.push_back({"unfit_volume", id, fmt::format("the store of replica {} is on {}", id.value, defect),
                        "stop the replica, and move its directory to ext4 or XFS; see docs/disk.md, Volumes"});
  }
  return warnings;
}

}  // namespace breakwater
