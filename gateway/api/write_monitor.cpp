#include "gateway/api/write_monitor.hpp"

namespace breakwater::gateway {

WriteOutcome WriteMonitor::note_call(const Client::Answer& answer, bool is_of_desk) {
  using enum ErrorCode;
  const bool is_rejected = answer.error == malformed || answer.error == deadline_passed ||
                           answer.error == idempotency_key_reused || answer.error == deadline_too_far ||
                           answer.error == call_too_old;
  // A full idempotency table or an overloaded group affects all gateways, so a load balancer need not avoid this one.
  const bool affects_all = answer.error == idempotency_table_full || answer.error == overloaded;
  if (is_of_desk && !is_rejected && !affects_all) note_answer(answer);
  if (answer.status == Client::Status::executed) return WriteOutcome::executed;
  if (is_rejected) return WriteOutcome::rejected;
  return answer.status == Client::Status::unknown ? WriteOutcome::unknown : WriteOutcome::not_sent;
}

void WriteMonitor::count_write(WriteOutcome outcome) {
  const std::lock_guard lock(mutex_);
  ++state_.writes[static_cast<std::size_t>(outcome)];
}

WriteMonitor::State WriteMonitor::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

void WriteMonitor::note_answer(const Client::Answer& answer) {
  const std::lock_guard lock(mutex_);
  state_.has_failed = answer.status != Client::Status::executed;
  if (state_.has_failed) state_.proven_until = {};
  if (state_.has_failed || answer.is_repeat) return;  // a repeat names the slot of its first attempt, which may be old
  state_.proven_until = std::chrono::steady_clock::now() + kWriteProbeInterval;
  state_.slot = answer.slot.value;
}

}  // namespace breakwater::gateway
