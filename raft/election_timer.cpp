#include "raft/election_timer.hpp"

#include "core/random.hpp"

namespace breakwater::raft {

// The deadline is one to two timeouts away. It differs for each election and replica, so that votes do not stay split.
void ElectionTimer::restart(ViewNumber term) {
  // After a reconfiguration, clients wait for the first leader. So one member campaigns at once, and at each heartbeat.
  if (config_.base.value > 0 && term.value == 0 && config_.self == config_.quorums.first) {
    deadline_ = clock_.now() + (campaigns_ == 0 ? 0 : config_.heartbeat_ticks);
    return;
  }

  const std::uint64_t timeout = clock_.election_timeout();
  Random jitter((term.value << 20) ^ (campaigns_ << 8) ^ config_.self.value);
  deadline_ = clock_.now() + timeout + jitter.below(timeout);
  if (clock_.timing().is_slow_host) deadline_ += 2 * timeout;  // every other replica campaigns first
  if (is_leader_disconnected()) expire_early(timeout / 4);
}

void ElectionTimer::watch_links(bool has_leader) {
  const bool has_changed = links_.tick(clock_.timing().closed_links);
  if (has_changed && has_leader && is_leader_disconnected()) expire_early(1);  // the others may notice a tick later
}

void ElectionTimer::on_leader_heard(ViewNumber term, ReplicaId leader) {
  heard_tick_ = clock_.now();
  last_leader_ = {term, leader};
  restart(term);
}

bool ElectionTimer::hears_leader() const {
  return heard_tick_ && clock_.now() - *heard_tick_ < clock_.election_timeout() && !is_leader_disconnected();
}

// All followers see the leader's connections close at the same moment. So that they do not split the vote, they take
// turns in the cyclic order of their ids, from the leader's on.
void ElectionTimer::expire_early(std::uint64_t delay_ticks) {
  if (clock_.timing().should_not_lead()) return;

  const auto distance = [&](ReplicaId id) { return (id.value - last_leader_->second.value) % Quorums::kIdLimit; };
  const auto goes_first = [&](ReplicaId id) {
    return distance(id) < distance(config_.self) && !clock_.timing().closed_links[id.value];
  };
  const auto turn = static_cast<std::uint64_t>(std::ranges::count_if(config_.quorums.ids(), goes_first));
  const std::uint64_t turn_ticks = 3 + 2 * clock_.round_trip();
  deadline_ = std::min(deadline_, clock_.now() + delay_ticks + turn * turn_ticks);
}

}  // namespace breakwater::raft
