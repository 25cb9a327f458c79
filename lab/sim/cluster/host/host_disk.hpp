// The condition of a simulated host, and its disk.
#pragma once

#include <fmt/format.h>

#include "lab/injection/faulty_disk.hpp"
#include "lab/sim/network/network.hpp"
#include "store/memory_disk.hpp"

namespace breakwater::sim {

// What the simulator knows of a host beside its faults. Tests set these fields too.
struct HostCondition : HostState {
  std::uint64_t commits = 0, sends = 0;  // how many the host has attempted, including those that failed
  bool is_dying = false;                 // nothing leaves the process any more, and it crashes after this round
  bool is_lost = false;                  // it stays down because its store is lost or damaged
  bool was_rolled_back = false;
  bool was_refused = false;                                        // damage to its files has cost it a store
  std::uint32_t latest_protocol_version = kLatestProtocolVersion;  // of the installed program
};

// Its transactions take time, and reach the oracles. Those of a process that is dying are discarded.
class HostDisk final : public FaultyDisk {
 public:
  HostDisk(Context& context, const HostEndpoint& host, HostCondition& condition, Disk& disk)
      : FaultyDisk(disk, condition), context_(context), host_(host), condition_(condition) {}
  std::function<std::expected<void, StoreError>(std::span<const Record>)> write_files;  // if set, it writes to `disk`
  std::function<void(std::chrono::nanoseconds)> on_sync;  // called with the time that each transaction takes

  std::expected<void, StoreError> commit(std::span<const Record> records) override {
    on_sync(std::chrono::milliseconds(condition_.sync_ms) + std::chrono::microseconds(1));
    if (condition_.sync_ms > 0) context_.count("slow-disk");

    const WorkMeter::Exemption exemption;
    ++condition_.commits;
    if (condition_.is_dying) return std::unexpected(StoreError{"the process died"});
    return FaultyDisk::commit(records);
  }
  std::string where() const override { return fmt::format("replica {}", host_.index); }

 private:
  void on_failure(CommitFailure failure) override {
    context_.count(name_of(failure));
    condition_.is_dying = failure != CommitFailure::disk_full;
  }
  std::expected<void, StoreError> write(std::span<const Record> records) override {
    auto done = write_files ? write_files(records) : FaultyDisk::write(records);
    if (done) report_writes(records);
    if (done && context_.hooks.on_commit) context_.hooks.on_commit(host_.index, records);
    return done;
  }
  void report_writes(std::span<const Record> records) const {
    if (context_.observer_of(host_.id) == nullptr) return;
    for (const Record& record : records) {
      Record unsealed{record.table, record.key, std::nullopt};
      if (const auto value = record.value ? unseal_value(record.table, record.key, *record.value) : std::nullopt)
        unsealed.value.emplace(value->begin(), value->end());
      context_.observer->wrote(host_.id, unsealed);
    }
  }

  Context& context_;
  const HostEndpoint& host_;
  HostCondition& condition_;
};

}  // namespace breakwater::sim
