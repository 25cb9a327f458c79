// What `doctor` finds in this machine's files, without asking the group: TLS certificates that expire, events that a
// gateway or feed has discarded, and volumes that may lose data.
#pragma once

#include <ctime>
#include <filesystem>
#include <vector>

#include "admin/files.hpp"
#include "admin/health/health_check.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// A gateway's record of the certificate that it serves: the file followers/certificate-N in its cluster directory. It
// counts only while the gateway holds its lock. A gateway that cannot write there has no record. One thread.
class ServedCertificate {
 public:
  explicit ServedCertificate(const std::filesystem::path& cluster_dir);
  void record(const std::filesystem::path& chain_file, std::time_t end) const;

 private:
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

// Returns one warning for each store of this machine whose volume may lose synced votes (docs/operate/capacity.md,
// "Volumes"). A warning changes no verdict: the group works until the power fails.
std::vector<Finding> unfit_volumes(const ClusterDir& cluster);

}  // namespace breakwater
