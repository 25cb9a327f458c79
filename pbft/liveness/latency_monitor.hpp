// Judges the primary's speed: a backup compares how long requests wait with how long they usually do
// (docs/design/timing.md, "A slow primary").
#pragma once

#include <deque>
#include <map>
#include <set>

#include "core/engine/ready.hpp"
#include "pbft/config.hpp"

namespace breakwater::pbft {

// The primary's *debt* is the time by which it is slower than usual. What is usual comes from the *baselines*: this
// tenure so far, and the last tenures of f+1 primaries, of which one was correct.
//
// Times are in microseconds. Safety never depends on this class. One thread. Bounded by the number of clients.
class LatencyMonitor {
 public:
  static constexpr std::uint64_t kDebtLimitUs = 400'000;  // below a client's first retransmission
  static constexpr std::size_t kMaxTimedOfClient = 256;   // so that lying clients cannot crowd out the correct ones

  explicit LatencyMonitor(const Config& config) : config_(config) {}

  // Call at the start of each round, with Timing::now_us. If that time stands still, no primary is ever slow.
  // `has_open_slot`: this replica holds the proposal of the next slot, so it now waits for votes and not for the
  // primary.
  void advance(std::uint64_t now_us, bool has_open_slot);
  // Begins to time a request that has not executed, unless it is timed already or its client has its share.
  void time(const RequestKey& request);
  void note_execution(const BatchPtr& batch, const Execution& execution);
  // Stops timing all requests, and forgives the debt. Call it when this replica cannot tell who delays them.
  void forget_requests();
  // Ends the tenure of `primary`, which becomes a baseline if any of its slots was timed.
  void close_tenure(ReplicaId primary, bool was_short);

  // Whether the debt is at its limit now. Always false until some slot has been timed.
  bool is_primary_slow() const { return debt_limit_us_ > 0 && debt_us_ >= debt_limit_us_; }
  // Whether this tenure was ever slow, or has halved the rate of some client that kept waiting.
  bool was_tenure_slow() const;

 private:
  // A slot that has executed while a timed request waited.
  struct TimedSlot {
    double work = 0;        // in units of work_of()
    double latency_us = 0;  // of the oldest timed request
    bool is_large = false;  // as slots are when many requests queue
  };
  // What one client got in one tenure.
  struct Service {
    std::uint64_t executed = 0;
    std::uint64_t timed = 0, waited_us = 0;  // the executed requests that were timed, and the sum of their latencies

    double latency_us() const { return static_cast<double>(waited_us) / static_cast<double>(timed); }
  };
  struct TenureStatistics {
    ReplicaId primary;
    std::uint64_t length_us = 0;
    // These sums cover its timed slots.
    double slots = 0, work = 0, waiting_us = 0, latency_times_work = 0;
    std::map<ClientId, Service> clients = {};
    bool was_slow = false;

    // The mean latency, weighted by work. So a slow period, which does little work, hardly raises it.
    double latency_us() const { return latency_times_work / work; }
    // The factor by which a slot may be slower than this tenure's. A few slots may have been quick by chance.
    double tolerance() const { return 1.5 + 8 / slots; }
  };

  void repay(const TimedSlot& slot);
  void stop_timing(const RequestKey& request);
  bool has_halved(const Service& now, const Service& before, const TenureStatistics& baseline) const;

  const Config& config_;
  std::uint64_t last_round_us_ = 0;
  std::uint64_t clock_us_ = 0;      // it runs only while a timed request waits
  bool is_clock_running_ = false;   // a timed request has waited since the last round began
  bool had_open_slot_ = false;      // when the last round began
  std::uint64_t voting_us_ = 0;     // how long the clock has run with an open slot, since the last timed slot
  std::uint64_t last_slot_us_ = 0;  // on the clock, as are the next two
  std::map<ClientId, std::map<RequestNumber, std::uint64_t>> timed_since_;
  std::set<std::pair<std::uint64_t, RequestKey>> by_age_;  // the same requests, oldest first
  double debt_us_ = 0;
  double debt_limit_us_ = 0;  // kDebtLimitUs plus twice the usual latency; 0 while nothing is usual
  TenureStatistics tenure_;
  std::deque<TenureStatistics> earlier_;  // at most f+1, of different primaries, oldest first
  // Likewise, but only tenures that were neither short nor slow. Liars choose what one client gets in the others.
  std::deque<TenureStatistics> earlier_complete_;
};

}  // namespace breakwater::pbft
