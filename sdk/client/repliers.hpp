// Chooses which replicas answer a request that the client did not send to them directly.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>

#include "core/ids.hpp"
#include "core/quorum.hpp"

namespace breakwater {

// An outcome needs only a weak quorum of answers, and every answer costs work at both ends. So a client that knows
// reliable replicas asks the others to stay silent. A silent replica answers only requests that the client sends to it
// directly. The client does that when an outcome is late or the answers disagree. Then, as at the start, all replicas
// answer until the client has made a new choice.
//
// The choice affects only how soon an outcome is known, never the outcome itself. One thread.
class ReplierSelector {
 public:
  // How many outcomes to observe before choosing. The number doubles after each bad choice, up to kLongestTrial.
  static constexpr std::uint32_t kFirstTrial = 32;
  static constexpr std::uint32_t kLongestTrial = 4096;

  using Clock = std::chrono::steady_clock;
  struct Times {
    Clock::time_point sent, first_answer, outcome;
  };

  explicit ReplierSelector(Quorums quorums) : quorums_(quorums) {}

  // Records that `from` replied to one of this client's requests.
  void heard(ReplicaId from) { heard_.insert(from); }
  // Records that a weak quorum agreed. `presumed_leader` orders requests and is asked directly. Returns true if the
  // choice has changed; see is_wanted().
  bool agreed(std::optional<ReplicaId> presumed_leader);
  // Records that the answer of `last` completed an outcome. A replica that keeps the client waiting much of the time is
  // no longer chosen. Returns true if all replicas should answer again.
  bool completed(ReplicaId last, const Times& times);
  // Records that `replica` contradicted a weak quorum, or stayed silent when it should have answered.
  void suspect(ReplicaId replica) { suspected_.insert(replica); }
  // Makes all replicas answer again.
  void want_all();

  bool has_choice() const { return chosen_.has_value(); }
  // Whether `replica` should answer without being asked directly.
  bool is_wanted(ReplicaId replica) const { return !chosen_ || chosen_->contains(replica); }

 private:
  struct Interval {
    Clock::time_point from, to;
  };
  // Adds a time in which an answer was late. Returns how much of it was not known yet.
  Clock::duration note_late(Interval interval);

  Quorums quorums_;
  std::set<ReplicaId> heard_;      // since the last want_all()
  std::set<ReplicaId> suspected_;  // not chosen while there are others
  std::optional<ReplicaId> presumed_leader_;
  std::optional<std::set<ReplicaId>> chosen_;  // a weak quorum without the presumed leader; unset means all
  std::uint32_t trial_ = kFirstTrial;
  std::uint32_t outcomes_ = 0;  // of this trial
  Clock::time_point last_outcome_;
  std::deque<Interval> late_;  // the latest times in which any answer was late, in order
  Clock::duration lost_{};     // the time spent waiting for late answers, beyond what is allowed
};

}  // namespace breakwater
