#include "admin/health/local_findings.hpp"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <fstream>
#include <sstream>

#include "admin/health/volume.hpp"
#include "core/text/printable.hpp"
#include "net/transport/limits.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

namespace {

constexpr std::string_view kCertificate = "certificate", kFewFiles = "few-files";

std::filesystem::path record_file(const std::filesystem::path& cluster_dir, std::string_view kind, unsigned number) {
  return cluster_dir / "followers" / fmt::format("{}-{}", kind, number);
}

std::vector<std::istringstream> records_of_running_gateways(const std::filesystem::path& cluster_dir,
                                                            std::string_view kind) {
  std::vector<std::istringstream> records;
  for (unsigned number = 1;; ++number) {
    const std::filesystem::path file = record_file(cluster_dir, kind, number);
    const FileDescriptor record(::open(file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!record.is_open()) return records;
    if (::flock(record.get(), LOCK_SH | LOCK_NB) != 0) records.emplace_back(read_state_file(file));
  }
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

std::ofstream GatewayRecord::open(std::string_view kind) try {
  create_directories_durably(cluster_dir_ / "followers");
  for (unsigned number = 1; !lock_ || !lock_->take(); ++number)
    lock_.emplace(file_ = record_file(cluster_dir_, kind, number));
  return std::ofstream(file_);
} catch (const std::runtime_error&) {  // `doctor` has no record then, but the gateway's log says the same
  lock_.reset();
  return {};
}

void GatewayRecord::note_certificate(const std::filesystem::path& chain_file, std::time_t end) {
  open(kCertificate) << end << ' ' << std::filesystem::absolute(chain_file) << '\n';
}

void GatewayRecord::note_few_files(std::uint64_t limit, std::uint64_t needed) {
  open(kFewFiles) << limit << ' ' << needed << '\n';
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
  for (std::istringstream& record : records_of_running_gateways(cluster_dir, kCertificate)) {
    std::time_t end = 0;
    std::filesystem::path chain_file;
    if (!(record >> end >> chain_file)) continue;
    if (std::optional<Finding> finding = certificate_finding(chain_file, end)) findings.push_back(std::move(*finding));
  }
  return findings;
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

std::vector<Finding> low_file_limits(const HealthCheck& health_check) {
  const auto fix = [](std::uint64_t needed) {
    return fmt::format("raise ulimit -n to {}, and start it again", needed);
  };
  std::vector<Finding> warnings;
  for (const auto& [id, report] : health_check.group.reports) {
    const std::uint64_t limit = figure_of(report.debug_counters, std::string("open_file_limit"));
    if (limit == 0 || limit >= kDescriptorsOfReplica) continue;
    warnings.push_back(
        {"few_files", id,
         fmt::format("replica {} may open {} files, which lowers its limits; it takes {} connections of clients",
                     id.value, limit, client_connection_limits(limit).admitted),
         fix(kDescriptorsOfReplica)});
  }
  for (std::istringstream& record : records_of_running_gateways(health_check.cluster.dir, kFewFiles)) {
    std::uint64_t limit = 0, needed = 0;
    if (!(record >> limit >> needed)) continue;
    warnings.push_back(
        {"few_files", std::nullopt,
         fmt::format("a gateway may open {} files, which lowers its limits on connections or streams", limit),
         fix(needed)});
  }
  return warnings;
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
