// Decides when a replica takes its leader for dead, and campaigns (dissertation 3.4). Safety never depends on it.
#pragma once

#include "core/engine/link_monitor.hpp"
#include "raft/clocks.hpp"

namespace breakwater::raft {

// Deviation: the timer also expires soon after the leader's connections close (docs/design/timing.md, "Failover").
class ElectionTimer {
 public:
  ElectionTimer(const Config& config, const TickClock& clock) : config_(config), clock_(clock) {}

  void restart(ViewNumber term);
  void watch_links(bool has_leader);  // call it at each tick
  void count_campaign() { ++campaigns_; }
  void on_leader_heard(ViewNumber term, ReplicaId leader);
  void on_term_adopted() { heard_tick_.reset(); }

  bool has_expired() const { return clock_.now() >= deadline_; }
  bool hears_leader() const;
  bool was_last_leader(ViewNumber term, ReplicaId id) const { return last_leader_ == std::pair(term, id); }

 private:
  bool is_leader_disconnected() const { return last_leader_ && links_.is_disconnected(last_leader_->second); }
  void expire_early(std::uint64_t delay_ticks);

  const Config& config_;
  const TickClock& clock_;

  LinkMonitor links_{config_.quorums, config_.election_timeout_ticks};
  std::uint64_t deadline_ = 0;               // the tick at which the timer expires
  std::uint64_t campaigns_ = 0;              // the pre-votes and votes that this replica has begun since it started
  std::optional<std::uint64_t> heard_tick_;  // when it last heard a leader
  std::optional<std::pair<ViewNumber, ReplicaId>> last_leader_;  // the last leader followed, with its term
};

}  // namespace breakwater::raft
