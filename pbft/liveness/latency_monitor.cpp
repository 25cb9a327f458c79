#include "pbft/liveness/latency_monitor.hpp"

#include <algorithm>
#include <limits>

namespace breakwater::pbft {

// --- timing

// A round comes at least once in a tick. A longer gap means that this replica was paused or busy, and not the primary.
void LatencyMonitor::advance(std::uint64_t now_us, bool has_open_slot) {
  const std::uint64_t gap_us = now_us - std::min(now_us, std::exchange(last_round_us_, now_us));
  const std::uint64_t passed_us = std::min(gap_us, 2 * config_.tick_us);
  tenure_.length_us += passed_us;

  if (is_clock_running_) {
    clock_us_ += passed_us;
    voting_us_ += had_open_slot_ ? passed_us : 0;
    debt_us_ = std::min(debt_us_ + static_cast<double>(passed_us), 2 * debt_limit_us_);
    tenure_.was_slow |= is_primary_slow();
  }

  // A request is timed only until the timeout, because its client may never have sent it. A real one is then left to
  // the request timers.
  const std::uint64_t timeout_us = config_.view_change_timeout_ticks * config_.tick_us;
  while (!by_age_.empty() && clock_us_ - by_age_.begin()->first >= timeout_us) {
    stop_timing(RequestKey(by_age_.begin()->second));
    if (by_age_.empty()) forget_requests();
  }
  is_clock_running_ = !by_age_.empty();
  had_open_slot_ = has_open_slot;
}

void LatencyMonitor::time(const RequestKey& request) {
  auto& of_client = timed_since_[request.first];
  if (of_client.size() < kMaxTimedOfClient && of_client.emplace(request.second, clock_us_).second)
    by_age_.emplace(clock_us_, request);
}

// The caller guarantees that the request is timed.
void LatencyMonitor::stop_timing(const RequestKey& request) {
  by_age_.erase({timed_since_.at(request.first).extract(request.second).mapped(), request});
  is_clock_running_ &= !by_age_.empty();
}

void LatencyMonitor::note_execution(const BatchPtr& batch, const Execution& execution) {
  // Only requests that execute for the first time are work, because a primary can repeat old ones at no cost.
  std::uint64_t requests = 0, bytes = 0;
  for (std::size_t i = 0; batch != nullptr && i < batch->requests.size() && requests < execution.fresh.size(); ++i) {
    const Request& request = *batch->requests[i];
    if (execution.fresh[requests] != RequestKey{request.client, request.number}) continue;
    ++requests;
    bytes += request.body.size();
  }
  // The latency is that of the oldest request. So quick service for the primary's accomplices cannot hide a delay.
  if (requests > 0 && !by_age_.empty() && clock_us_ > by_age_.begin()->first) {
    constexpr std::uint64_t kLargeRequests = 8, kLargeBytes = 8192;
    repay({.work = static_cast<double>(requests * kMinRequestWork + bytes),
           .latency_us = static_cast<double>(clock_us_ - by_age_.begin()->first),
           .is_large = requests >= kLargeRequests || bytes >= kLargeBytes});
  }

  for (const auto& [client, number] : execution.fresh) {
    Service& service = tenure_.clients[client];
    ++service.executed;
    const auto& timed = timed_since_[client];
    if (!timed.contains(number)) continue;
    ++service.timed;
    service.waited_us += clock_us_ - timed.at(number);
    stop_timing({client, number});
  }
  for (const auto& [client, spent] : execution.spent) {
    const auto& timed = timed_since_[client];
    for (auto it = timed.begin(); it != timed.end();) {
      if (const RequestNumber number = (it++)->first; spent.contains(number)) stop_timing({client, number});
    }
  }
}

void LatencyMonitor::forget_requests() {
  timed_since_.clear();
  by_age_.clear();
  is_clock_running_ = false;
  last_slot_us_ = clock_us_;
  voting_us_ = 0;
  debt_us_ = 0;
}

// --- judging

// Latency may grow as much as throughput does, so a rush causes no debt. It also grows at the usual throughput if
// requests queue behind other slots. But so it does under a slow primary whose clients call at a fixed rate. The
// difference is that a group with a queue spends much of its time voting, and that a long queue makes large slots.
void LatencyMonitor::repay(const TimedSlot& slot) {
  const auto waiting_us = static_cast<double>(clock_us_ - std::exchange(last_slot_us_, clock_us_));
  const auto voting_us = static_cast<double>(std::exchange(voting_us_, 0));
  tenure_.slots += 1;
  tenure_.work += slot.work;
  tenure_.waiting_us += waiting_us;
  tenure_.latency_times_work += slot.latency_us * slot.work;

  double repaid_us = std::numeric_limits<double>::max(), usual_latency_us = repaid_us;
  const auto compare_with = [&](const TenureStatistics& baseline) {
    const double at_usual_throughput = slot.work * baseline.waiting_us / baseline.work;
    const double at_usual_latency = std::max(waiting_us, at_usual_throughput) * baseline.latency_us() / slot.latency_us;
    const bool may_have_queued = slot.is_large || slot.latency_us <= 3 * baseline.latency_us();
    const double if_queued = may_have_queued ? std::min(at_usual_throughput, 3 * voting_us) : 0;
    repaid_us = std::min(repaid_us, baseline.tolerance() * std::max(at_usual_latency, if_queued));
    usual_latency_us = std::min(usual_latency_us, baseline.latency_us());
  };
  compare_with(tenure_);
  std::ranges::for_each(earlier_, compare_with);

  debt_us_ = std::max(debt_us_ - repaid_us, 0.0);
  debt_limit_us_ = kDebtLimitUs + 2 * usual_latency_us;
}

// Lying clients can raise the group's usual latency, or keep up its throughput, so that a liar never runs into debt.
// So each client is also compared with its own past.
bool LatencyMonitor::was_tenure_slow() const {
  const auto has_halved_a_client = [&](const TenureStatistics& baseline) {
    return std::ranges::any_of(baseline.clients, [&](const auto& before) {
      const auto now = tenure_.clients.find(before.first);
      return now != tenure_.clients.end() && has_halved(now->second, before.second, baseline);
    });
  };
  return tenure_.was_slow || std::ranges::any_of(earlier_complete_, has_halved_a_client);
}

// Both latency and rate must be worse. A client that sends less has only a lower rate, and one in a rush has only a
// higher latency.
bool LatencyMonitor::has_halved(const Service& now, const Service& before, const TenureStatistics& baseline) const {
  if (now.timed == 0 || before.timed == 0) return false;
  const bool kept_waiting =
      2 * now.latency_us() * static_cast<double>(now.executed) >= static_cast<double>(tenure_.length_us);
  const bool waited_longer = now.latency_us() >= 2 * before.latency_us();
  const bool got_less = 2 * now.executed * baseline.length_us <= before.executed * tenure_.length_us;
  return kept_waiting && waited_longer && got_less;
}

void LatencyMonitor::close_tenure(ReplicaId primary, bool was_short) {
  forget_requests();
  TenureStatistics closed = std::exchange(tenure_, {});
  if (closed.slots == 0) return;

  closed.primary = primary;
  const auto add_to = [&](std::deque<TenureStatistics>& tenures) {
    std::erase_if(tenures, [&](const TenureStatistics& tenure) { return tenure.primary == primary; });
    tenures.push_back(closed);
    if (tenures.size() > config_.quorums.weak) tenures.pop_front();
  };
  if (!was_short && !closed.was_slow) add_to(earlier_complete_);
  closed.clients.clear();
  add_to(earlier_);
}

}  // namespace breakwater::pbft
