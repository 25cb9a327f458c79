#include "app/scenario/steps.hpp"

#include <fmt/format.h>

#include <cstring>

#include "app/events/step_recorder.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::scenario {

namespace {

void begin_steps_or_throw(const std::filesystem::path& file, const std::set<ReplicaId>& liars) {
  if (!events::begin_steps(file, liars))
    throw UserError(fmt::format("cannot write {}: {}; give --steps another path", file.string(), std::strerror(errno)));
}

}  // namespace

void record_steps(sim::Cluster& world, const std::filesystem::path& file) {
  std::set<ReplicaId> liars;
  for (std::uint32_t id = 0; id < world.options().hosts(); ++id) {
    if (world.is_byzantine(id)) liars.emplace(id);
  }
  begin_steps_or_throw(file, liars);
  world.observe_steps([file](ReplicaId id) { return std::make_unique<events::StepRecorder>(file, id); });
}

void record_steps(const ClusterDir& cluster, const std::set<ReplicaId>& liars, const std::filesystem::path& file) {
  begin_steps_or_throw(file, liars);
  for (const ReplicaId id : cluster.quorums().ids()) {
    if (!liars.contains(id))
      std::filesystem::create_symlink(std::filesystem::absolute(file),
                                      cluster.replica_dir(id) / events::kStepsFileName);
  }
}

}  // namespace breakwater::scenario
