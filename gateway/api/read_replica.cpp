#include "gateway/api/read_replica.hpp"

#include <utility>

namespace breakwater::gateway {

void ReadReplica::start(std::function<void(const OwnExecution&)> on_execute) {
  const auto wake = [this] {
    if (!has_update_.exchange(true)) server_.post([this] { on_progress(); });
  };
  learner_->start(wake, std::move(on_execute));
}

bool ReadReplica::has(std::uint64_t slot) const {
  return progress_.span.last >= slot && (progress_.has_caught_up || (progress_.is_stalled && progress_.span.last > 0));
}

bool ReadReplica::can_read() const {
  return has(0) && learner_->booking_state().slot() >= progress_.span.last &&
         learner_->progress().fault != feed::EmbeddedLearner::Fault::no_storage;
}

// If too many requests wait, fails the one for the highest slot, so that far future slots cannot crowd out the others.
void ReadReplica::await(std::uint64_t slot, std::chrono::milliseconds timeout, std::function<void(bool)> then) {
  if (has(slot)) return then(true);
  waiters_.emplace(slot, Waiter{Clock::now() + std::min(timeout, timeout_), std::move(then)});
  if (waiters_.size() > kMaxWaiting) waiters_.extract(std::prev(waiters_.end())).mapped().then(false);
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
  while (!waiters_.empty() && has(waiters_.begin()->first)) waiters_.extract(waiters_.begin()).mapped().then(true);
  if (progress_.last_event_slot != before.last_event_slot || progress_.ids != before.ids) server_.wake_streams();
}

HttpResponse ReadReplica::with_age(HttpResponse response) const {
  constexpr std::chrono::seconds kMinAge{5};
  const auto age = std::chrono::ceil<std::chrono::seconds>(learner_->state_age());
  if (age > kMinAge) response.headers["Age"] = std::to_string(age.count());
  return response;
}

HttpResponse ReadReplica::stale_response() const {
  using Fault = feed::EmbeddedLearner::Fault;
  const feed::EmbeddedLearner::Progress now = learner_->progress();
  switch (now.fault) {
    case Fault::cluster_file:
      return unavailable("cluster", "the gateway's cluster.toml is unusable, or names another group; see its log");
    case Fault::no_key: return unavailable("no_key", "the key of the gateway's reader cannot be used; see its log");
    case Fault::no_storage:
      return unavailable("no_storage", "the gateway cannot use its files in followers/; see its log");
    case Fault::disk_full:
      return unavailable("disk_full", "the disk of the gateway's followers/ is full; free some space");
    case Fault::other_settings:
      return unavailable("other_rules", "the gateway's cluster.toml or program does not fit the group; see its log");
    case Fault::no_network: return unavailable("no_network", "the gateway cannot open its sockets; see its log");
    case Fault::diverged:
      return unavailable("diverged", "the gateway's state differed from the group's, and is being rebuilt; try again");
    case Fault::none: break;
  }
  if (now.is_isolated)
    return unavailable("disconnected", "no replica answers the gateway's reader; run 'breakwater doctor' on its host");
  return unavailable("behind", "the gateway's state is not up to date yet; try again, and if this lasts, read its log");
}

}  // namespace breakwater::gateway
