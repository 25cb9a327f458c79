// Finds the files in which a gateway or feed has saved events that the group's history contradicts. They may be the
// only record of lost bookings, so `doctor` and an alert report them until an operator moves them away.
#pragma once

#include <filesystem>
#include <vector>

#include "admin/health/finding.hpp"

namespace breakwater {

// `follower` is a directory in followers/. Neither function throws.
std::vector<std::filesystem::path> discarded_events_in(const std::filesystem::path& follower);
std::filesystem::path unused_name_for_discarded_events(const std::filesystem::path& follower);

// Adds one finding for each such file.
void add_discarded_events_findings(const std::filesystem::path& cluster_dir, std::vector<Finding>& findings);

}  // namespace breakwater
