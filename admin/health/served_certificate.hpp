// Lets `doctor` find out when the TLS certificate of a running gateway expires.
#pragma once

#include <ctime>
#include <vector>

#include "admin/file_lock.hpp"
#include "admin/health/finding.hpp"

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
// Adds such a finding for each gateway that runs from this cluster directory.
void add_certificate_findings(const std::filesystem::path& cluster_dir, std::vector<Finding>& findings);

}  // namespace breakwater
