#include "app/gateway/certificate_monitor.hpp"

#include <fmt/chrono.h>

#include <utility>

#include "app/gateway/http/server.hpp"

namespace breakwater::gateway {

void CertificateMonitor::tick() {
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
  if (record_) record_->record(chain_file_, end);
  log_to_stderr(line);
}

}  // namespace breakwater::gateway
