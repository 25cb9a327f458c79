// The faults of a host's clock, disk and process. The simulator and real processes both take them from here.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

namespace breakwater {

// What happens to a transaction. All but the last end the process.
enum class CommitFailure : std::uint8_t {
  crash,        // nothing is written
  write_error,  // nothing is written, and the disk says so
  sync_error,   // all is written, but the disk reports an error
  disk_full,    // so are all later ones, until the disk has space again
};

constexpr std::string_view name_of(CommitFailure failure) {
  constexpr std::string_view kNames[] = {"crash-at-commit", "commit-error", "sync-error", "disk-full"};
  return kNames[std::to_underlying(failure)];
}

// Faults set these fields, and the host acts on them.
struct HostState {
  std::function<std::uint64_t()> true_time_us = [] { return 0; };  // the owner sets it
  std::int64_t clock_skew_us = 0;
  std::optional<std::uint64_t> frozen_at_us = {};
  std::uint64_t sync_ms = 0;  // how long each sync of the disk takes
  bool is_disk_full = false;
  std::optional<std::uint64_t> sends_left = {}, commits_left = {};  // before a fault strikes
  CommitFailure commit_failure = CommitFailure::crash;

  // The process dies before a send, after that send's transaction. With a `skip` of 0, it is the next send.
  void crash_before_send(std::uint64_t skip) { sends_left = skip; }
  void fail_commit(std::uint64_t skip, CommitFailure failure = CommitFailure::crash) {
    commits_left = skip;
    commit_failure = failure;
  }
  void end_faults() { *this = {.true_time_us = true_time_us}; }

  // The host calls these for each send and each transaction. They return whether the fault strikes it.
  bool count_send() { return count_down(sends_left); }
  bool count_commit() { return count_down(commits_left); }

  bool awaits_end_of_process() const {
    return sends_left || (commits_left && commit_failure != CommitFailure::disk_full);
  }
  std::uint64_t wall_clock_us(std::uint64_t true_us) const {
    return frozen_at_us.value_or(true_us + static_cast<std::uint64_t>(clock_skew_us));
  }

 private:
  static bool count_down(std::optional<std::uint64_t>& left) {
    if (!left || (*left)-- > 0) return false;
    left.reset();
    return true;
  }
};

}  // namespace breakwater
