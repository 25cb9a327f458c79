// Copies of a learner's state, from which a reader of the change feed can begin, and a cache that shares them among the
// HTTP callers that read the whole state from a gateway.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "booking/state_events.hpp"
#include "gateway/feed/event_text.hpp"
#include "gateway/feed/journal.hpp"

namespace breakwater::feed {

// A plain value, about as large as the state. Several threads may read it.
struct StateSnapshot {
  booking::BookingMachine machine;
  ClientNames client_names;
  EventId end;      // the id from which a reader continues
  Mark mark;        // of its slot
  AgreedTime time;  // this host's clock when the copy was made

  // One of its booking::StateEvents as a line of JSON. It has no id.
  std::string line_of(const booking::Event& event) const { return event_json(event, {end.slot}, time, client_names); }
};

// A snapshot may be large, so all readers share one, and slow readers keep at most one more alive. One thread.
class SnapshotCache {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kLifetime{60};

  // A reader holds this while it reads. If `snapshot` becomes null, the reader must stop.
  struct Entry {
    std::shared_ptr<const StateSnapshot> snapshot;
  };

  explicit SnapshotCache(std::function<std::shared_ptr<const StateSnapshot>()> make) : make_(std::move(make)) {}

  // Returns a snapshot from which a reader can continue in a journal with that span. While two snapshots have readers,
  // the newer one is used beyond kLifetime. Once the journal has dropped the events after the newer one, a third is
  // made, and the readers of the oldest are cut off; they could not continue anyway.
  std::shared_ptr<const Entry> get(const Journal::Span& span, Clock::time_point now) {
    const bool has_readers = latest_.use_count() > 1;
    const std::shared_ptr<Entry> earlier = earlier_.lock();
    if (latest_) {
      const std::uint64_t slot = latest_->snapshot->end.slot;
      if (slot >= span.pruned_to && (slot == span.last || now < expires_at_ || (has_readers && earlier)))
        return latest_;
    }
    if (has_readers && earlier) earlier->snapshot.reset();
    if (has_readers) earlier_ = latest_;
    latest_.reset();  // before the next one takes memory
    expires_at_ = now + kLifetime;
    return latest_ = std::make_shared<Entry>(Entry{make_()});
  }

 private:
  std::function<std::shared_ptr<const StateSnapshot>()> make_;
  std::shared_ptr<Entry> latest_;
  std::weak_ptr<Entry> earlier_;
  Clock::time_point expires_at_;
};

}  // namespace breakwater::feed
