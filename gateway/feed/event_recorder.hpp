// Gives ids to the booking events of an embedded learner, and writes them to its journal in whole slots.
#pragma once

#include <future>
#include <utility>

#include "gateway/feed/journal.hpp"

namespace breakwater::feed {

// For the learner's thread. The functions that take the journal throw UserError.
class EventRecorder {
 public:
  EventRecorder() = default;
  explicit EventRecorder(const Journal::Span& span) : span_(span), last_event_slot_(span.last) {}

  const Journal::Span& span() const { return span_; }
  std::uint64_t last_event_slot() const { return last_event_slot_; }

  void add(AgreedTime time, booking::Event event) { pending_.push_back({{}, time, std::move(event)}); }
  // Gives ids in this slot to the events that were added since the last call.
  void end_slot(std::uint64_t slot, const EventIds& ids) {
    for (std::uint64_t index = ids.first_index_of(slot); ended_ < pending_.size(); ++index)
      pending_[ended_++].id = {slot, index};
  }

  // Extends the journal to slot `last`, and keeps `retention` slots. Returns whether span() has advanced.
  // With `may_overlap`, another thread writes a large batch while the learner executes the next slots. span() then
  // advances in a later call, and the caller must wait() before it uses the journal's connection itself.
  bool write(Journal& journal, std::uint64_t last, std::uint64_t retention, const ClientNames& names,
             bool may_overlap) {
    constexpr std::size_t kMinOverlappedEvents = 512, kMaxWaitingEvents = 65'536;
    const bool is_busy = writing_.valid() && writing_.wait_for(std::chrono::seconds(0)) == std::future_status::timeout;
    if (may_overlap && is_busy && pending_.size() < kMaxWaitingEvents) return false;
    const bool has_advanced = finish_write();
    std::vector<Pending> events = take_pending();
    if (last <= span_.last) return has_advanced;

    const bool overlaps = may_overlap && events.size() >= kMinOverlappedEvents;
    next_ = {std::max(span_.pruned_to, last - std::min(last, retention)), last};
    writing_ = std::async(overlaps ? std::launch::async | std::launch::deferred : std::launch::deferred, append,
                          std::ref(journal), std::move(events), span_, next_, names);
    return overlaps ? has_advanced : finish_write();
  }
  // Returns when no other thread uses the journal. It reports no error.
  void wait() const {
    if (writing_.valid()) writing_.wait();
  }
  // Readers of the journal may have seen events up to this slot.
  std::uint64_t last_offered() const { return std::max(span_.last, next_.last); }

  // State transfer has skipped the slots up to this one. The journal may have no gap, so it begins again there.
  void skip_to(Journal& journal, std::uint64_t slot) {
    finish_write();
    take_pending();
    if (slot > span_.last) journal.clear(span_ = {slot, slot});
  }

 private:
  struct Pending {
    EventId id;  // slot 0 until its slot has ended
    AgreedTime time;
    booking::Event event;
  };
  std::vector<Pending> take_pending() {
    ended_ = 0;
    return std::exchange(pending_, {});
  }

  // Returns the slot of the last event that it has written, or 0.
  static std::uint64_t append(Journal& journal, const std::vector<Pending>& events, const Journal::Span& before,
                              const Journal::Span& after, const ClientNames& names) {
    // After a restart, the learner executes some slots again. The journal has their events already.
    std::vector<Journal::Line> lines;
    for (const auto& [id, time, event] : events) {
      if (id.slot > before.last) lines.push_back({id, event_json(event, id, time, names)});
    }
    journal.append(lines, before, after);
    return lines.empty() ? 0 : lines.back().id.slot;
  }
  bool finish_write() {
    if (!writing_.valid()) return false;
    last_event_slot_ = std::max(last_event_slot_, writing_.get());
    span_ = next_;
    return true;
  }

  Journal::Span span_;                  // of the journal
  std::uint64_t last_event_slot_ = 0;   // no later slot of the journal has an event
  std::vector<Pending> pending_;        // not written yet
  std::size_t ended_ = 0;               // how many of `pending_` have their id
  std::future<std::uint64_t> writing_;  // valid while span_ has yet to become next_
  Journal::Span next_;
};

}  // namespace breakwater::feed
