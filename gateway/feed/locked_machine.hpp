// An embedded learner's bookings. One thread executes slots, and others read between two slots.
#pragma once

#include <atomic>
#include <mutex>

#include "booking/booking_machine.hpp"
#include "gateway/feed/position.hpp"

namespace breakwater::feed {

// A slot's first change takes a lock, and commit_slot() releases it. So a reader never sees half of a slot.
class LockedMachine final : public StateMachine {
 public:
  // For any thread. Returns `visit(machine, slot)`.
  auto inspect(const auto& visit) const {
    const std::lock_guard lock(mutex_);
    return visit(machine_, slot_.load());
  }
  std::uint64_t slot() const { return slot_; }
  Mark mark() const { return mark_; }  // of slot(); call it within inspect()

  // The rest is for the thread that executes.
  void listen(std::function<void(booking::Event)> on_event) { machine_.on_event = std::move(on_event); }
  // Marks the state as the one after `slot`, and lets readers in.
  void commit_slot(std::uint64_t slot, Mark mark) {
    lock_for_write();
    slot_ = slot;
    mark_ = mark;
    writing_.unlock();
  }
  AgreedTime now() const { return now_; }
  std::optional<AgreedTime> next_expiry() const { return machine_.next_expiry(); }

  Applied apply(ByteView command, const CommandContext& context) override {
    lock_for_write();
    now_ = context.now;
    return machine_.apply(command, context);
  }
  bool load_leaf(ByteView key, ByteView value) override { return lock_for_write().load_leaf(key, value); }
  bool finish_loading() override { return lock_for_write().finish_loading(); }
  void clear() override { lock_for_write().clear(); }
  std::vector<Bytes> take_changed() override {
    const std::unique_lock lock = writing_ ? std::unique_lock<std::mutex>() : std::unique_lock(mutex_);
    return machine_.take_changed();
  }
  std::uint64_t extra_work(ByteView command, const CommandContext& context) const override {
    return machine_.extra_work(command, context);
  }
  FollowUp follow_up(ByteView command, const CommandContext& context) const override {
    return machine_.follow_up(command, context);
  }
  std::uint64_t capacity_used_percent(const ServiceSettings& settings) const override {
    return machine_.capacity_used_percent(settings);
  }
  double tombstone_usage(const ServiceSettings& settings, AgreedTime now) const override {
    return machine_.tombstone_usage(settings, now);
  }
  void prefetch(std::span<const ByteView> commands) const override { machine_.prefetch(commands); }
  bool is_overdue(AgreedTime time) const override { return machine_.is_overdue(time); }
  bool set_time_back(AgreedTime from, const CommandContext& context) override {
    return lock_for_write().set_time_back(from, context);
  }
  bool only_reads(ByteView command) const override { return machine_.only_reads(command); }
  Applied read(ByteView command, const CommandContext& context) const override {
    return machine_.read(command, context);
  }
  std::optional<Bytes> leaf(ByteView key) const override { return machine_.leaf(key); }

 private:
  booking::BookingMachine& lock_for_write() {
    if (!writing_) writing_.lock();
    return machine_;
  }

  booking::BookingMachine machine_;
  mutable std::mutex mutex_;
  std::unique_lock<std::mutex> writing_{mutex_, std::defer_lock};
  std::atomic<std::uint64_t> slot_ = 0;
  Mark mark_ = kNoMark;
  AgreedTime now_;  // of the last command
};

}  // namespace breakwater::feed
