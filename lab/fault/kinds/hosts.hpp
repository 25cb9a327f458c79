// The faults of a host's disk and clock, and the crashes that wait for a certain send or transaction.
#pragma once

#include "lab/fault/kind.hpp"

namespace breakwater::fault {

inline constexpr Field kSkip{"skip"}, kOffset{.key = "by_ms", .example = "-5000", .high = 1'000'000'000};

// Names the send or transaction that comes after `skip` more.
inline std::string next_in_words(std::string_view what, std::uint64_t skip) {
  return skip == 0 ? fmt::format("its next {}", what) : fmt::format("its {} number {} from now", what, skip + 1);
}

struct CrashAtSend {
  ReplicaId replica;
  std::uint64_t skip = 0;

  static constexpr Kind kKind{.name = "crash-at-send", .is_counted_later = true};
  static void fields(auto& f, auto& visit) { visit(kReplica, f.replica), visit(kSkip, f.skip); }
  std::string describe(const Group& group) const {
    return group.does(replica, "will crash before " + next_in_words("message", skip));
  }
  void apply(HostState& host) const { host.crash_before_send(skip); }
};

template <CommitFailure kFailure>
struct FailCommit {
  ReplicaId replica;
  std::uint64_t skip = 0;

  static constexpr Kind kKind{.name = name_of(kFailure), .is_counted_later = true};
  static void fields(auto& f, auto& visit) { visit(kReplica, f.replica), visit(kSkip, f.skip); }
  std::string describe(const Group& group) const {
    constexpr std::array kWill = {"crash", "get a write error", "get a sync error", "find its disk full"};
    const char* const will = kWill[std::to_underlying(kFailure)];
    return group.does(replica, fmt::format("will {} in {}", will, next_in_words("transaction", skip)));
  }
  void apply(HostState& host) const { host.fail_commit(skip, kFailure); }
};
using CrashAtCommit = FailCommit<CommitFailure::crash>;
using CommitError = FailCommit<CommitFailure::write_error>;
using SyncError = FailCommit<CommitFailure::sync_error>;
using DiskFull = FailCommit<CommitFailure::disk_full>;

struct FreeDisk {
  ReplicaId replica;

  static constexpr Kind kKind{"free-disk", "disk-room"};
  static void fields(auto& f, auto& visit) { visit(kReplica, f.replica); }
  std::string describe(const Group& group) const { return group.does(replica, "has free disk space again"); }
  static bool apply(HostState& host) { return std::exchange(host.is_disk_full, false); }
};

struct SlowDisk {
  ReplicaId replica;
  std::uint64_t sync_ms = 0;

  static constexpr Kind kKind{.name = "slow-disk", .is_counted_later = true};
  static void fields(auto& f, auto& visit) { visit(kReplica, f.replica), visit(kMilliseconds, f.sync_ms); }
  std::string describe(const Group& group) const {
    return group.does(replica, fmt::format("needs {} ms for each sync", sync_ms));
  }
  void apply(HostState& host) const { host.sync_ms = sync_ms; }
};

struct SkewClock {
  ReplicaId replica;
  std::int64_t by_ms = 0;

  static constexpr Kind kKind{"skew-clock", "clock-skew"};
  static void fields(auto& f, auto& visit) { visit(kReplica, f.replica), visit(kOffset, f.by_ms); }
  std::string describe(const Group& group) const {
    return fmt::format("the clock of {} is off by {:+g} s", group.name(replica), static_cast<double>(by_ms) / 1000);
  }
  void apply(HostState& host) const { host.clock_skew_us = by_ms * 1000; }
};

struct StepClocks {
  std::int64_t by_ms = 0;

  static constexpr Kind kKind{"step-clocks", "clock-step"};
  static void fields(auto& f, auto& visit) { visit(kOffset, f.by_ms); }
  std::string describe(const Group&) const {
    return fmt::format("all clocks are off by {:+g} s", static_cast<double>(by_ms) / 1000);
  }
  void apply(HostState& host) const { host.clock_skew_us = by_ms * 1000; }
};

struct FreezeClock {
  ReplicaId replica;

  static constexpr Kind kKind{"freeze-clock", "clock-frozen"};
  static void fields(auto& f, auto& visit) { visit(kReplica, f.replica); }
  std::string describe(const Group& group) const { return fmt::format("the clock of {} stops", group.name(replica)); }
  static void apply(HostState& host) { host.frozen_at_us = host.wall_clock_us(host.true_time_us()); }
};

}  // namespace breakwater::fault
