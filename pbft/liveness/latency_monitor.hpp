// Judges the primary's speed: a backup compares how long requests wait with how long they usually do
// (docs/protocol.md, "A slow primary"; the argument is in docs/adr/0019-primaries-rotate-and-are-timed.md).
#pragma once

#include <deque>
#include <map>

#include "core/engine/ready.hpp"
#include "pbft/config.hpp"

namespace breakwater::pbft {

// A backup times a request from the moment at which its client tells the backup of it, until it executes. The primary's
// *debt* grows while any timed request waits. Each slot repays a little more than the time that it would usually take.
// What is usual comes from the *baselines*: this tenure so far, and the last tenures of f+1 primaries, of which one
// was correct. A slot is in time if, against each baseline, it keeps either the latency or the throughput. So a rush,
// which raises both, causes no debt.
//
// Times are in microseconds. Safety never depends on this class. One thread. Bounded by kMaxTimed, and by the number
// of clients.
class LatencyMonitor {
 public:
  static constexpr std::uint64_t kDebtLimitUs = 400'000;  // below a client's first retransmission
  static constexpr std::size_t kMaxTimed = 16384;

  explicit LatencyMonitor(const Config& config) : config_(config) {}

  // Call at the start of each round, with Timing::now_us. If that time stands still, no primary is ever slow.
  void advance(std::uint64_t now_us);
  // Begins to time a request that has not executed, unless it is timed already.
  void time(const RequestKey& request);
  void note_execution(const BatchPtr& batch, const Execution& execution);
  // Stops timing all requests, and forgives the debt. Call it when this replica cannot tell who delays them.
  void forget_requests();
  // Ends the tenure of `primary`, which becomes a baseline if any of its slots was timed.
  void close_tenure(ReplicaId primary);

  // Whether the debt is at its limit now. Always false until some slot has been timed.
  bool is_primary_slow() const { return debt_limit_us_ > 0 && debt_us_ >= debt_limit_us_; }
  // Whether this tenure was ever slow, or has halved the rate of some client that kept waiting.
  bool was_tenure_slow() const;
  std::size_t timed_requests() const { return arrivals_.size(); }

 private:
  // What one client got in one tenure.
  struct Service {
    std::uint64_t executed = 0;
    std::uint64_t timed = 0, waited_us = 0;  // the executed requests that were timed, and the sum of their latencies

    double latency_us() const { return static_cast<double>(waited_us) / static_cast<double>(timed); }
  };
  struct Tenure {
    ReplicaId primary;
    std::uint64_t length_us = 0;
    // These sums cover the slots that executed while a timed request waited. Work is in units of work_of().
    double slots = 0, work = 0, waiting_us = 0, latency_times_work = 0;
    std::map<ClientId, Service> clients = {};
    bool was_slow = false;

    // The latency that the average unit of work has met. A slow primary does little work, so it hardly raises this.
    double latency_us() const { return latency_times_work / work; }
    // The factor by which a slot may be slower than this tenure's. A few slots may have been quick by chance.
    double tolerance() const { return 1.5 + 8 / slots; }
  };

  void repay(double work, double latency_us);
  void drop_old_arrivals();
  bool has_halved(const Service& now, const Service& before, const Tenure& baseline) const;

  const Config& config_;
  std::uint64_t last_round_us_ = 0;
  std::uint64_t clock_us_ = 0;      // it runs only while a timed request waits
  bool is_clock_running_ = false;   // a timed request has waited since the last round began
  std::uint64_t last_slot_us_ = 0;  // on that clock, as are the next two
  std::map<RequestKey, std::uint64_t> timed_since_;
  std::deque<std::pair<RequestKey, std::uint64_t>> arrivals_;  // oldest first; the first is still in `timed_since_`
  double debt_us_ = 0;
  double debt_limit_us_ = 0;  // kDebtLimitUs and twice the usual latency; 0 while nothing is usual
  Tenure tenure_;
  std::deque<Tenure> earlier_;  // at most f+1, of different primaries, oldest first
};

}  // namespace breakwater::pbft
