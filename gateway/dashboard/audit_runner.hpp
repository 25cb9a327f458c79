// Runs `breakwater audit` in the background from time to time, and turns its verdicts into events for the dashboard.
#pragma once

#include "gateway/dashboard/event_buffer.hpp"
#include "gateway/dashboard/job.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::gateway {

// One thread. `event_buffer` must outlive it.
class AuditRunner {
 public:
  // An audit reads the whole log. While the group is busy, the pause after an audit is this many times its duration.
  static constexpr int kBusyPauseFactor = 200;
  static constexpr std::uint64_t kBusySlotsPerPoll = 20;

  explicit AuditRunner(EventBuffer& event_buffer) : event_buffer_(event_buffer) {}

  // Starts an audit if one is due. Call it after each poll of the group. Throws UserError.
  void poll(const ClusterDir& cluster, SequenceNumber executed);
  // Emits the result of an audit that has ended.
  void collect();

 private:
  using Clock = std::chrono::steady_clock;
  void emit_audit(const Job::End& end);

  EventBuffer& event_buffer_;
  std::optional<Job> audit_;
  SequenceNumber seen_;
  std::optional<SequenceNumber> audited_;  // what the group had executed when the last audit began
  int repeats_ = 0;                        // audits in a row that did not reach that slot
  bool needs_quiet_ = false;               // abort the running audit if the group gets busy
  Clock::time_point audit_ended_, busy_at_;
  Clock::duration audit_took_{};
};

}  // namespace breakwater::gateway
