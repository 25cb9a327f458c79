// All that an embedded learner's thread shares with other threads: the bookings, the clients' names, and its progress.
#pragma once

#include "gateway/feed/group_time.hpp"
#include "gateway/feed/journal.hpp"
#include "gateway/feed/locked_machine.hpp"
#include "gateway/feed/state_snapshot.hpp"

namespace breakwater::feed {

// Why the learner does not follow the group. It prints the details on stderr.
enum class LearnerFault : std::uint8_t {
  none,
  cluster_file,  // cluster.toml cannot be read, or names another group
  no_key,
  no_storage,
  disk_full,
  other_settings,  // its cluster.toml or its program differs from the members'
  no_network,
  diverged,  // it has discarded its state, and has not caught up again
};

// Whether the learner hears the members of the group, and has caught up with them.
struct SyncStatus {
  bool is_connected = false;   // a member answers
  bool has_caught_up = false;  // at some moment since the learner's start or last error
  bool is_isolated = false;    // no member has answered for two seconds
  bool hears_quorum = false;   // a quorum of members answers now
  bool is_stalled = false;     // no quorum confirms the learner's state, and no slot has come for two seconds
  bool operator==(const SyncStatus&) const = default;
};

// What the learner last read from its replica.
struct ReplicaReadings {
  std::uint64_t group_slot = 0;     // the last decided slot, as the members report it
  std::uint64_t fetched_bytes = 0;  // the bytes that state transfer has fetched
  double call_table_usage = 0;      // see CallTable::usage()
  GroupTime time = {};
  bool operator==(const ReplicaReadings&) const = default;
};

struct LearnerProgress : SyncStatus, ReplicaReadings {
  LearnerFault fault = LearnerFault::none;
  EventIds ids;  // they change before the learner discards its log; what was read under the old ids is then invalid
  Journal::Span span;
  Mark last_mark = kNoMark;           // of the span's last slot
  std::uint64_t last_event_slot = 0;  // no later slot has an event
  std::uint64_t resets = 0;           // how often it has begun with an empty journal, perhaps of another history
  bool operator==(const LearnerProgress&) const = default;
};

// Only the learner's thread writes. A thread that needs both locks takes that of the LockedMachine first.
class PublishedState {
 public:
  using Clock = std::chrono::steady_clock;

  // --- for any thread

  const LockedMachine& bookings() const { return bookings_; }
  Clock::duration age() const { return Clock::now() - current_at_.load(); }
  LearnerProgress progress() const {
    const std::lock_guard lock(mutex_);
    return progress_;
  }
  std::optional<std::string> client_name(ClientId id) const {
    const std::lock_guard lock(mutex_);
    const auto name = names_.find(id);
    return name == names_.end() ? std::nullopt : std::optional(name->second);
  }
  std::shared_ptr<const StateSnapshot> snapshot(AgreedTime now) const {
    return bookings_.inspect([&](const booking::BookingMachine& machine, std::uint64_t slot) {
      const std::lock_guard lock(mutex_);
      const Mark mark = bookings_.mark();
      return std::make_shared<const StateSnapshot>(
          StateSnapshot{machine, names_, progress_.ids.end_of(slot, mark), mark, now});
    });
  }

  // --- for the learner's thread

  LockedMachine& bookings() { return bookings_; }
  const ClientNames& names() const { return names_; }
  void set_names(ClientNames names) {
    const std::lock_guard lock(mutex_);
    names_ = std::move(names);
  }
  // Returns whether the progress has changed.
  bool set_progress(const LearnerProgress& progress, Clock::time_point current_at) {
    current_at_ = current_at;
    const std::lock_guard lock(mutex_);
    return std::exchange(progress_, progress) != progress;
  }

 private:
  LockedMachine bookings_;
  std::atomic<Clock::time_point> current_at_;  // when the bookings were last known to be up to date
  mutable std::mutex mutex_;                   // guards the next two
  LearnerProgress progress_;
  ClientNames names_;
};

}  // namespace breakwater::feed
