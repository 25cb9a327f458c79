// Restores a group after a disaster: operators begin a new configuration from a checkpoint, on their own authority.
#pragma once

#include <functional>
#include <ostream>

#include "app/admin/reconfig/change_options.hpp"
#include "replica/reconfig/commands.hpp"

namespace breakwater {

struct RestorePlan {
  PlannedChange change;
  Configuration given_up;
  std::set<ReplicaId> without_request;  // this machine makes their keys; until then they are vacant
  std::uint32_t signers;                // how many operators must sign
};

// Adds the signature of the operator `as`, but only to the restore that `options` describe. With enough signatures, it
// gives up the present configuration: it changes cluster.toml, and fills the stores of the members that sent no
// request. `on_plan` gets the plan before it is signed. A dry run ends there, changes nothing and returns nothing.
// Throws GroupCommandError or UserError; after that, the same command goes on. It takes the ClusterLock.
std::optional<Reconfiguration> restore_group(const std::filesystem::path& dir, const std::string& checkpoint_file,
                                             const ChangeOptions& options, const std::string& as, bool is_dry_run,
                                             const std::function<void(const RestorePlan&)>& on_plan,
                                             std::ostream& advice);

}  // namespace breakwater
