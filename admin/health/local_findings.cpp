#include "admin/health/local_findings.hpp"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <fstream>
#include <sstream>

#include "admin/health/volume.hpp"
#include "core/text/printable.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

namespace {

std::filesystem::path certificate_record(const std::filesystem::path& cluster_dir, unsigned number) {
  return cluster_dir / "followers" / fmt::format("certificate-{}", number);
}

std::vector<std::filesystem::path> entries_with_prefix(const std::filesystem::path& dir, std::string_view prefix) {
  std::vector<std::filesystem::path> found;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(dir, error); !error && entry != end(entry); entry.increment(error)) {
    if (entry->path().filename().string().starts_with(prefix)) found.push_back(entry->path());
  }
  return found;
}

}  // namespace

ServedCertificate::ServedCertificate(const std::filesystem::path& cluster_dir) {
  try {
    create_directories_durably(cluster_dir / "followers");
    for (unsigned number = 1; !lock_ || !lock_->take(); ++number)
      lock_.emplace(file_ = certificate_record(cluster_dir, number));
  } catch (const std::runtime_error&) {  // `doctor` has no record then, but the log and the metrics show the expiry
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

static std::vector<Finding> certificate_findings(const std::filesystem::path& cluster_dir) {
  std::vector<Finding> findings;
  for (unsigned number = 1;; ++number) {
    const std::filesystem::path file = certificate_record(cluster_dir, number);
    const FileDescriptor record(::open(file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!record.is_open()) return findings;
    if (::flock(record.get(), LOCK_SH | LOCK_NB) == 0) continue;  // its gateway has stopped
    std::time_t end = 0;
    std::filesystem::path chain_file;
    if (!(std::istringstream(read_state_file(file)) >> end >> chain_file)) continue;
    if (std::optional<Finding> finding = certificate_finding(chain_file, end)) {
      findings.push_back(std::move(*finding));
    }
  }
}

std::vector<std::filesystem::path> discarded_events_in(const std::filesystem::path& follower) {
  return entries_with_prefix(follower, "discarded-events-");
}

std::filesystem::path unused_name_for_discarded_events(const std::filesystem::path& follower) {
  for (unsigned number = 1;; ++number) {
    std::filesystem::path file = follower / fmt::format("discarded-events-{}.sqlite", number);
    if (std::error_code unknown; !std::filesystem::exists(file, unknown)) return file;
  }
}

std::vector<Finding> follower_findings(const std::filesystem::path& cluster_dir) {
  std::vector<Finding> findings = certificate_findings(cluster_dir);
  for (const std::filesystem::path& follower : entries_with_prefix(cluster_dir / "followers", "")) {
    for (const std::filesystem::path& file : discarded_events_in(follower)) {
      findings.push_back(
          {"history_discarded", std::nullopt,
           "a gateway or feed had a history that the group contradicts, so the group may have lost bookings",
           fmt::format("compare the events in {} with the group's, and then move that file away",
                       printable(file.string()))});
    }
  }
  return findings;
}

std::vector<Finding> unfit_volumes(const ClusterDir& cluster) {
  std::vector<Finding> warnings;
  for (const ReplicaId id : cluster.quorums().ids()) {
    const std::optional<std::string> defect = defect_of_volume(cluster.store_file(id));
    if (!defect) continue;
    warnings.push_back({"unfit_volume", id, fmt::format("the store of replica {} is on {}", id.value, *defect),
                        "stop the replica, and move its directory to ext4 or XFS with their default options; see "
                        "docs/operate/capacity.md, 'Volumes'"});
  }
  return warnings;
}

}  // namespace breakwater
