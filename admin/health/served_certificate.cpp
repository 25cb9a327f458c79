#include "admin/health/served_certificate.hpp"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <sys/file.h>

#include <fstream>

#include "core/text/printable.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/file_descriptor.hpp"

namespace breakwater {

namespace {
std::filesystem::path certificate_record(const std::filesystem::path& cluster_dir, unsigned number) {
  return cluster_dir / "followers" / fmt::format("certificate-{}", number);
}
}  // namespace

ServedCertificate::ServedCertificate(const std::filesystem::path& cluster_dir) {
  try {
    create_directories_durably(cluster_dir / "followers");
    for (unsigned number = 1; !lock_ || !lock_->take(); ++number)
      lock_.emplace(file_ = certificate_record(cluster_dir, number));
  } catch (const std::runtime_error&) {  // doctor misses it, but the log and the metrics show the expiry
    lock_.reset();
  }
}

void ServedCertificate::record(const std::filesystem::path& chain_file, std::time_t end) const {
  if (lock_) std::ofstream(file_) << end << ' ' << std::filesystem::absolute(chain_file) << '\n';
}

std::optional<Finding> certificate_finding(const std::filesystem::path& chain_file, std::time_t end) {
  constexpr std::time_t kWarningSeconds = std::time_t{14} * 24 * 3600;
  const std::time_t now = std::time(nullptr);
  if (end > now + kWarningSeconds) return std::nullopt;
  return Finding{
      end < now ? "certificate_expired" : "certificate_expiring", std::nullopt,
      fmt::format("the gateway's certificate {} at {:%F %R} UTC", end < now ? "expired" : "expires", fmt::gmtime(end)),
      fmt::format("renew {} and its key; the gateway needs no restart", printable(chain_file.string()))};
}

void add_certificate_findings(const std::filesystem::path& cluster_dir, std::vector<Finding>& findings) {
  for (unsigned number = 1;; ++number) {
    const std::filesystem::path file = certificate_record(cluster_dir, number);
    const FileDescriptor record(::open(file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!record.is_open()) return;
    if (::flock(record.get(), LOCK_SH | LOCK_NB) == 0) continue;  // its gateway has stopped
    std::time_t end = 0;
    std::filesystem::path chain_file;
    if (!(std::ifstream(file) >> end >> chain_file)) continue;
    if (std::optional<Finding> finding = certificate_finding(chain_file, end)) {
      findings.push_back(std::move(*finding));
    }
  }
}

}  // namespace breakwater
