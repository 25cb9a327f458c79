// Measures how well a replica works: how long slots and writes take, whose votes are missing, and why views end.
#pragma once

#include <array>
#include <deque>
#include <map>

#include "core/engine/message.hpp"
#include "core/engine/slow_disk_detector.hpp"
#include "net/codec/status.hpp"
#include "node/os/clocks.hpp"

namespace breakwater {

// A histogram of durations, with fixed buckets.
class Histogram {
 public:
  // The buckets' upper bounds: dense around the view-change timeouts, by which a failed primary delays a request.
  static constexpr auto kBoundsUs = std::to_array<std::uint64_t>(
      {250,     500,       1'000,     2'500,     5'000,     10'000,    25'000,    50'000,    100'000,   250'000,
       500'000, 1'000'000, 1'500'000, 2'000'000, 2'500'000, 3'000'000, 4'000'000, 5'000'000, 7'500'000, 10'000'000});

  void add(std::chrono::nanoseconds duration);
  Durations report() const;

 private:
  std::array<std::uint64_t, kBoundsUs.size() + 1> counts_{};
  std::array<std::uint64_t, 5> latest_us_{};
  std::uint64_t sum_us_ = 0, count_ = 0;
};

// The figures are only for monitoring: nothing in the protocol depends on them. A Byzantine peer can distort only the
// figures about itself. Memory is bounded. One thread.
class Metrics {
 public:
  // A vote that has not come this long after its slot was executed is missed.
  static constexpr std::chrono::seconds kVoteTimeout{1};
  static constexpr std::size_t kMaxProposals = 1024;

  explicit Metrics(Clocks clocks) : clocks_(std::move(clocks)) {}

  void begin_configuration(std::vector<ReplicaId> peers, SequenceNumber executed);
  // Starts a slot's timer if `message`, which this replica sent or its engine admitted, is a proposal.
  void note_proposal(const Message& message);
  // Records the vote in `message`, if it is one. It may be any message that came over the channel of `from`.
  void note_vote(ReplicaId from, const Message& message);
  void executed(SequenceNumber slot);
  void synced(std::chrono::nanoseconds duration) {
    syncs_.add(duration);
    disk_.synced(static_cast<std::uint64_t>(duration.count()) / 1000);
  }
  SlowDiskDetector& disk() { return disk_; }
  // Updates the figures. Call it once a tick. It counts missed votes only while this replica answers clients.
  void observe(const EngineStatus& status);
  // A slot that was known to be decided some seconds ago. A replica that has not executed it is stuck, or far behind.
  SequenceNumber settled() const { return recently_chosen_.front(); }

  void report(StatusReport& out) const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Peer {
    SequenceNumber voted;
    std::uint64_t missed = 0;
  };

  Clocks clocks_;
  Histogram commits_, syncs_;
  SlowDiskDetector disk_;
  std::deque<std::pair<SequenceNumber, Clock::time_point>> proposals_;  // of slots that have not executed, in order
  std::map<ReplicaId, Peer> peers_;
  SequenceNumber executed_;
  SequenceNumber counted_, due_;  // the votes on the slots in (counted_, due_] are counted at next_count_
  Clock::time_point next_count_;
  std::array<SequenceNumber, 4> recently_chosen_{};  // the decided slot in each of the last four seconds, oldest first
  std::optional<ViewNumber> view_;
  std::map<ViewChangeReason, std::uint64_t> view_changes_;
  std::optional<Clock::time_point> stalled_since_;
};

}  // namespace breakwater
