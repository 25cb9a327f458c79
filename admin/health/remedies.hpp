// Steps that several findings advise. Each depends on whether a replica's files are on this machine.
#pragma once

#include "admin/health/health_check.hpp"

namespace breakwater::doctor {

std::string log_of(const ClusterDir& cluster, const Member& member);
std::string replacement_of(const ClusterDir& cluster, const Member& member);
// Says how to bring back a member without a usable store. A change of the group needs a quorum of the others.
std::string way_back_for(const HealthCheck& health_check, const Member& member);
// Returns the commands for an audit, which needs the stores of all replicas in one directory.
std::string audit_advice(const ClusterDir& cluster);

}  // namespace breakwater::doctor
