#include "lab/trace/record_steps.hpp"

#include <fmt/format.h>

#include <cstring>

#include "lab/trace/step_recorder.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::scenario {

namespace {

void create_or_throw(const std::filesystem::path& file, const std::set<ReplicaId>& byzantine) {
  if (!events::create_steps_file(file, byzantine))
    throw UserError(fmt::format("cannot write {}: {}; give --steps another path", file.string(), std::strerror(errno)));
}

}  // namespace

void record_steps(sim::Cluster& world, const std::filesystem::path& file) {
  create_or_throw(file, world.options().byzantine_ids());
  world.observe_steps([file](ReplicaId id) { return std::make_unique<events::StepRecorder>(file, id); });
}

void record_steps(const ClusterDir& cluster, const std::set<ReplicaId>& byzantine, const std::filesystem::path& file) {
  create_or_throw(file, byzantine);
  for (const ReplicaId id : cluster.quorums().ids()) {
    if (!byzantine.contains(id))
      std::filesystem::create_symlink(std::filesystem::absolute(file),
                                      cluster.replica_dir(id) / events::kStepsFileName);
  }
}

}  // namespace breakwater::scenario
