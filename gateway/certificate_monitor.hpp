// Reloads a gateway's TLS certificate when its files change, and tells the log and `doctor` when it expires.
#pragma once

#include <fmt/chrono.h>

#include <utility>

#include "admin/health/local_findings.hpp"
#include "gateway/http/server.hpp"

namespace breakwater::gateway {

// For the server's thread.
class CertificateMonitor {
 public:
  // Throws like TlsCertificate.
  CertificateMonitor(const std::filesystem::path& chain_file, const std::filesystem::path& key_file)
      : chain_file_(chain_file), certificate_(chain_file, key_file) {}

  const TlsCertificate& certificate() const { return certificate_; }
  // Sets where the expiry is recorded for `doctor`. Call it before the first tick.
  void record_in(const std::filesystem::path& cluster_dir) { record_.emplace(cluster_dir); }
  // Reloads the certificate if needed, and logs changes. Call it several times a second.
  void tick() {
    try {
      certificate_.reload();
    } catch (const UserError& error) {  // a renewal may have replaced only one of the two files so far
      log_to_stderr(fmt::format("the earlier certificate stays: {}", error.what()));
    }
    const auto [begin, end] = certificate_.validity();
    const std::optional<Finding> finding = certificate_finding(chain_file_, end);
    const std::string line =
        finding ? fmt::format("{}; {}", finding->what, finding->fix)
                : fmt::format("the gateway's certificate is valid from {:%F %R} UTC, and expires at {:%F %R} UTC",
                              fmt::gmtime(begin), fmt::gmtime(end));
    if (std::exchange(last_line_, line) == line) return;
    if (record_) record_->note_certificate(chain_file_, end);
    log_to_stderr(line);
  }

 private:
  std::filesystem::path chain_file_;
  TlsCertificate certificate_;
  std::optional<GatewayRecord> record_;
  std::string last_line_;
};

}  // namespace breakwater::gateway
