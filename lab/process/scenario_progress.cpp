#include "lab/process/scenario_progress.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <chrono>

#include "store/files/new_files.hpp"

namespace breakwater {

namespace {
// All processes of a host have the same steady clock.
std::uint64_t host_time_ms(const Clocks& clocks) {
  return clocks.steady().time_since_epoch() / std::chrono::milliseconds(1);
}
}  // namespace

ScenarioProgress::ScenarioProgress(const std::filesystem::path& cluster_dir, std::size_t rules) {
  if (rules == 0) return;
  const FileDescriptor file = create_file(cluster_dir / kScenarioProgressFile, O_RDWR);
  if (!file.is_open()) return;

  const std::size_t bytes = (1 + rules) * sizeof(std::uint64_t);
  const bool has_space = ::posix_fallocate(file.get(), 0, static_cast<off_t>(bytes)) == 0;
  void* const at = has_space ? ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0) : MAP_FAILED;
  if (at == MAP_FAILED) return;

  const std::shared_ptr<void> mapping(at, [bytes](void* address) { ::munmap(address, bytes); });
  auto* const words = static_cast<std::uint64_t*>(at);
  start_time_ms_ = std::shared_ptr<std::uint64_t>(mapping, words);
  rule_counts_ = adversary::RuleCounts(mapping, words + 1);
}

void ScenarioProgress::begin(const Clocks& clocks) {
  if (is_mapped()) std::atomic_ref(*start_time_ms_).store(host_time_ms(clocks));
}

std::uint64_t ScenarioProgress::elapsed_ms(const Clocks& clocks) const {
  const std::uint64_t start_ms = is_mapped() ? std::atomic_ref(*start_time_ms_).load() : 0;
  return start_ms == 0 ? 0 : host_time_ms(clocks) - start_ms;
}

}  // namespace breakwater
