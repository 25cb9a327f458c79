#include "app/gateway/api/read_replica.hpp"

#include <utility>

namespace breakwater::gateway {

ReadReplica::ReadReplica(HttpServer& server, std::unique_ptr<feed::EmbeddedLearner> learner,
                         std::chrono::milliseconds timeout)
    : server_(server), timeout_(timeout), learner_(std::move(learner)) {}

void ReadReplica::start(std::function<void(const OwnExecution&)> on_execute) {
  const auto wake = [this] {
    if (!has_update_.exchange(true)) server_.post([this] { on_progress(); });
  };
  learner_->start(wake, std::move(on_execute));
}

bool ReadReplica::has(std::uint64_t slot) const {
  return progress_.span.last >= slot && (progress_.has_caught_up || (progress_.is_stalled && progress_.span.last > 0));
}

bool ReadReplica::can_read() const { return has(0) && learner_->booking_state().slot() >= progress_.span.last; }

// Callers that ask for slots in the far future must not take the places of the others.
void ReadReplica::await(std::uint64_t slot, std::function<void(bool)> then) {
  if (has(slot)) return then(true);
  waiters_.emplace(slot, Waiter{Clock::now() + timeout_, std::move(then)});
  if (waiters_.size() > kMaxWaiting) waiters_.extract(std::prev(waiters_.end())).mapped().then(false);
}

void ReadReplica::serve_waiters() {
  while (!waiters_.empty() && has(waiters_.begin()->first)) waiters_.extract(waiters_.begin()).mapped().then(true);
}

void ReadReplica::tick() {
  const Clock::time_point now = Clock::now();
  for (auto next = waiters_.begin(); next != waiters_.end();) {
    const auto waiter = next++;
    if (waiter->second.until < now) waiters_.extract(waiter).mapped().then(false);
  }
}

void ReadReplica::on_progress() {
  has_update_ = false;
  const feed::EmbeddedLearner::Progress before = std::exchange(progress_, learner_->progress());
  server_.set_slot(progress_.span.last);
  serve_waiters();
  if (progress_.last_event_slot != before.last_event_slot) server_.wake_streams();
}

HttpResponse ReadReplica::stale_response() {
  return unavailable("behind", "the gateway's state is not that new yet; try again, and if this lasts, read its log");
}

}  // namespace breakwater::gateway
