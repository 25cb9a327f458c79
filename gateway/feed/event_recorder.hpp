// Gives ids to the booking events of an embedded learner, and writes them to its journal in whole slots.
#pragma once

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

  // Extends the journal to slot `last`, and keeps `retention` slots. Returns whether the journal has advanced.
  bool write(Journal& journal, std::uint64_t last, std::uint64_t retention, const ClientNames& names) {
    // After a restart, the learner executes some slots again. The journal has their events already.
    std::vector<Journal::Line> lines;
    for (const auto& [id, time, event] : take_pending()) {
      if (id.slot > span_.last) lines.push_back({id, event_json(event, id, time, names)});
    }
    if (last <= span_.last) return false;

    const Journal::Span next{std::max(span_.pruned_to, last - std::min(last, retention)), last};
    journal.append(lines, span_, next);
    span_ = next;
    if (!lines.empty()) last_event_slot_ = lines.back().id.slot;
    return true;
  }

  // State transfer has skipped the slots up to this one. The journal may have no gap, so it begins again there.
  void skip_to(Journal& journal, std::uint64_t slot) {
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

  Journal::Span span_;                 // of the journal
  std::uint64_t last_event_slot_ = 0;  // no later slot of the journal has an event
  std::vector<Pending> pending_;       // not written yet
  std::size_t ended_ = 0;              // how many of `pending_` have their id
};

}  // namespace breakwater::feed
