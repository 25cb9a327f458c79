// What each peer has said in its last status message, and whether its link is closed. A Byzantine peer controls both,
// so safety never depends on them.
#pragma once

#include <algorithm>
#include <map>

#include "core/engine/link_monitor.hpp"
#include "pbft/messages.hpp"
#include "pbft/state/clock.hpp"

namespace breakwater::pbft {

class Peers {
 public:
  struct Peer {
    std::uint64_t number = 0;             // the number of the peer's last status
    std::uint64_t heard_at = 0;           // the tick at which that status came
    SequenceNumber decided;               // the peer has every slot up to here
    std::optional<ViewNumber> entered;    // the view that it works in; absent during its view change
    std::optional<ViewNumber> suspected;  // the view whose primary it complains about
    bool declines_lead = false;           // it wants to be skipped as a primary
    bool has_other_clock = false;         // its clock was beyond the allowed skew from this replica's
  };

  Peers(const Config& config, const Clock& clock)
      : config_(config), clock_(clock), links_(config.quorums, silence_ticks()) {}

  // Returns whether the set of disconnected peers has changed.
  bool tick() { return links_.tick(clock_.timing().closed_links); }
  // Stores a status. Returns whether the peer has come back: it was silent for a while, or either side restarted.
  bool record(const Status& m);

  const std::map<ReplicaId, Peer>& all() const { return peers_; }
  const Peer* find(ReplicaId id) const;
  std::size_t count(const auto& predicate) const {
    return std::ranges::count_if(peers_, [&](const auto& entry) { return predicate(entry.second); });
  }
  // Whether the peer's last status is at most `intervals` idle status intervals old.
  bool is_recent(const Peer& peer, std::uint64_t intervals) const {
    return clock_.ticks() - peer.heard_at <= intervals * config_.idle_status_interval_ticks;
  }
  // Whether the peer has sent a status recently. A peer that has sent none counts as heard when this replica started.
  bool is_heard(ReplicaId id) const;
  bool hears_quorum() const;
  // Whether the clocks of f+1 peers differ from this replica's by more than the allowed skew.
  bool contradict_own_clock() const {
    return count([](const Peer& peer) { return peer.has_other_clock; }) >= config_.quorums.weak;
  }
  // True for a while after the peer's link closes. By the end of that time, is_heard() is false for a dead peer.
  bool is_disconnected(ReplicaId id) const { return id != config_.self && links_.is_disconnected(id); }
  // Whether a backup of `view` has entered that view or a later one. One is enough: a Byzantine primary may give its
  // new-view to a single correct replica, which must then be able to bring in the others.
  bool has_any_entered(ViewNumber view) const;

 private:
  std::uint64_t silence_ticks() const { return 2 * config_.idle_status_interval_ticks; }

  const Config& config_;
  const Clock& clock_;
  std::map<ReplicaId, Peer> peers_;  // the other members that have sent a status since the start
  LinkMonitor links_;
};

}  // namespace breakwater::pbft
