// What `doctor` finds in this machine's files, without asking the group: TLS certificates that expire, events that a
// gateway or feed has discarded, and volumes that may lose data.
#pragma once

#include <ctime>
#include <filesystem>
#include <fstream>
#include <vector>

#include "admin/files.hpp"
#include "admin/health/health_check.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// What a gateway tells `doctor`: a file such as followers/certificate-N in its cluster directory. It counts only while
// the gateway holds its lock. A gateway that cannot write there has no record. One thread.
class GatewayRecord {
 public:
  explicit GatewayRecord(std::filesystem::path cluster_dir) : cluster_dir_(std::move(cluster_dir)) {}

  // One record is for one of these.
  void note_certificate(const std::filesystem::path& chain_file, std::time_t end);
  void note_few_files(std::uint64_t limit, std::uint64_t needed);

 private:
  std::ofstream open(std::string_view kind);

  const std::filesystem::path cluster_dir_;
  std::filesystem::path file_;
  std::optional<FileLock> lock_;
};

// Returns a finding if the certificate has expired, or expires within 14 days.
std::optional<Finding> certificate_finding(const std::filesystem::path& chain_file, std::time_t end);

// The files in which a gateway or feed has saved events that the group's history contradicts. They may be the only
// record of lost bookings, so `doctor` and an alert report them until an operator moves them away.
// `follower` is a directory in followers/. Neither function throws.
std::vector<std::filesystem::path> discarded_events_in(const std::filesystem::path& follower);
std::filesystem::path unused_name_for_discarded_events(const std::filesystem::path& follower);

// Returns the findings about the certificates and the discarded events of the gateways and feeds in this directory.
std::vector<Finding> follower_findings(const std::filesystem::path& cluster_dir);

// Returns a warning for each replica, and each gateway of this directory, that has too few descriptors for its limits.
std::vector<Finding> low_file_limits(const HealthCheck& health_check);

// Returns one warning for each store of this machine whose volume may lose synced votes (docs/operate/capacity.md,
// "Volumes"). A warning changes no verdict: the group works until the power fails.
std::vector<Finding> unfit_volumes(const ClusterDir& cluster);

}  // namespace breakwater
