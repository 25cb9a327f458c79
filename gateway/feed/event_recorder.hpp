// Gives ids to the booking events of an embedded learner, and writes them to its journal in whole slots.
#pragma once

#include <utility>

#include "gateway/feed/journal.hpp"

namespace breakwater::feed {

// For the learner's thread. The functions that take the journal throw UserError. A batch is given as for mark_of().
class EventRecorder {
 public:
  EventRecorder() = default;
  explicit EventRecorder(const Journal::Span& span) : span_(span), last_event_slot_(span.last) {}

  const Journal::Span& span() const { return span_; }
  std::uint64_t last_event_slot() const { return last_event_slot_; }
  Mark written_mark() const { return written_mark_; }    // of the journal's last slot
  Mark executed_mark() const { return executed_mark_; }  // of the learner's last slot

  void add(AgreedTime time, booking::Event event) { pending_.push_back({{}, time, std::move(event)}); }
  // Gives ids in this slot to the events that were added since the last call.
  void end_slot(std::uint64_t slot, const Digest& batch, const EventIds& ids);
  // Call it once the learner has replayed its store up to `executed`. `batch_of` reads that store's archive.
  void on_recovered(Journal& journal, std::uint64_t executed, const std::function<Digest(std::uint64_t)>& batch_of);

  // Whether the learner has executed a slot again that the journal has with another batch.
  bool contradicts(Journal& journal) const;
  // Writes the slots that have ended, and keeps `retention` slots. Returns whether the journal has advanced.
  bool write(Journal& journal, std::uint64_t retention, const ClientNames& names);
  // State transfer has skipped the slots up to this one. The journal may have no gap, so it begins again there.
  void skip_to(Journal& journal, std::uint64_t slot);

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
  Mark written_mark_of(Journal& journal, std::uint64_t slot) const;

  Journal::Span span_;                 // of the journal
  std::uint64_t last_event_slot_ = 0;  // no later slot of the journal has an event
  Mark written_mark_ = kNoMark, executed_mark_ = kNoMark;
  std::vector<Pending> pending_;                                 // not written yet
  std::vector<std::pair<std::uint64_t, Digest>> pending_slots_;  // the same, with their batches
  std::size_t ended_ = 0;                                        // how many of `pending_` have their id
};

}  // namespace breakwater::feed
