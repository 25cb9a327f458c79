// All that an embedded learner's thread shares with other threads: the bookings, the clients' names, and its progress.
#pragma once

#include "gateway/feed/learner_progress.hpp"
#include "gateway/feed/locked_machine.hpp"
#include "gateway/feed/state_snapshot.hpp"

namespace breakwater::feed {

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
      return std::make_shared<const StateSnapshot>(StateSnapshot{machine, names_, progress_.ids.end_of(slot), now});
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
