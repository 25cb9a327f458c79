#include "node/os/system_environment.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <fstream>

#include "breakwater/version.hpp"
#include "node/monitoring/log_queue.hpp"
#include "node/os/ports.hpp"
#include "node/os/processor_meter.hpp"
#include "node/os/scheduling.hpp"
#include "node/verification/pool.hpp"
#include "replica/reconfig/chain.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {

// Returns this process's resident memory in bytes, or 0 if the system does not report it.
std::uint64_t resident_bytes() {
  std::ifstream statm("/proc/self/statm");
  std::uint64_t total_pages = 0, resident_pages = 0;
  if (!(statm >> total_pages >> resident_pages)) return 0;
  return resident_pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

class SystemEnvironment final : public Environment {
  std::expected<std::unique_ptr<ReplicaTransport>, TransportError> prepare(ReplicaTransportConfig config) override {
    return ReplicaTransport::prepare(std::move(config));
  }
  std::expected<std::unique_ptr<ClientTransport>, TransportError> open(ClientTransportConfig config) override {
    return ClientTransport::open(std::move(config));
  }
  bool can_listen(const std::string& host, std::uint16_t port) const override {
    return breakwater::can_listen(host, port);
  }

  std::uint64_t random() override { return random_u64(); }
  const SignatureScheme& signature_scheme() const override { return kEd25519; }
  std::unique_ptr<EngineFactory> make_factory(const EngineContext& context) const override {
    return context.chain_entry.configuration.descriptor().make_factory(context);
  }
  std::size_t worker_threads(std::uint32_t setting) const override {
    return verification_threads(setting, usable_cores());
  }

  void add_problems_to(EngineStatus& status) const override {
    if (FileDescriptor(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)).is_open() || errno != EMFILE) return;
    status.wait_for(WaitCause::descriptors,
                    fmt::format("its host: it can open no connection; {}", fix_for_errno(EMFILE)));
  }
  void add_figures_to(StatusReport& report) const override {
    report.version = version();
    report.rss_bytes = resident_bytes();
    report.processor_us = processor_time_us();
    read_processor_meter().add_to(report);
    report.debug_counters["open_file_limit"] = open_file_limit();
    report.debug_counters["dropped_log_lines"] = dropped_log_lines();
  }
};

}  // namespace

Environment& system_environment() {
  static SystemEnvironment environment;
  return environment;
}

}  // namespace breakwater
