#include "pbft/liveness/latency_monitor.hpp"

#include <algorithm>
#include <limits>

namespace breakwater::pbft {

// --- timing

// A round comes at least once in a tick. A longer gap means that this replica was paused or busy, and not the primary.
void LatencyMonitor::advance(std::uint64_t now_us) {
  const std::uint64_t gap_us = now_us - std::min(now_us, std::exchange(last_round_us_, now_us));
  const std::uint64_t passed_us = std::min(gap_us, 2 * config_.tick_us);
  tenure_.length_us += passed_us;

  if (is_clock_running_) {
    clock_us_ += passed_us;
    debt_us_ = std::min(debt_us_ + static_cast<double>(passed_us), 2 * debt_limit_us_);
    tenure_.was_slow |= is_primary_slow();
    drop_old_arrivals();
  }
  is_clock_running_ = !arrivals_.empty();
}

void LatencyMonitor::time(const RequestKey& request) {
  if (arrivals_.size() < kMaxTimed && timed_since_.emplace(request, clock_us_).second)
    arrivals_.emplace_back(request, clock_us_);
}

// A request that has not executed within the timeout may never have been sent. If it was, the request timers have it.
void LatencyMonitor::drop_old_arrivals() {
  const std::uint64_t timeout_us = config_.view_change_timeout_ticks * config_.tick_us;
  for (; !arrivals_.empty(); arrivals_.pop_front()) {
    const auto& [request, since_us] = arrivals_.front();
    if (timed_since_.contains(request) && clock_us_ - since_us < timeout_us) return;
    timed_since_.erase(request);
  }
  is_clock_running_ = false;
}

void LatencyMonitor::note_execution(const BatchPtr& batch, const Execution& execution) {
  // Only requests that execute for the first time are work, because a primary can repeat old ones at no cost.
  std::uint64_t work = 0;
  for (std::size_t i = 0, fresh = 0; batch != nullptr && i < batch->requests.size(); ++i) {
    const Request& request = *batch->requests[i];
    if (fresh == execution.fresh.size() || execution.fresh[fresh] != RequestKey{request.client, request.number})
      continue;
    work += work_of(request);
    ++fresh;
  }
  // The latency is that of the oldest request. So quick service for the primary's accomplices cannot hide a delay.
  if (work > 0 && !arrivals_.empty() && clock_us_ > arrivals_.front().second)
    repay(static_cast<double>(work), static_cast<double>(clock_us_ - arrivals_.front().second));

  for (const RequestKey& request : execution.fresh) {
    Service& service = tenure_.clients[request.first];
    ++service.executed;
    const auto timed = timed_since_.extract(request);
    if (timed.empty()) continue;
    ++service.timed;
    service.waited_us += clock_us_ - timed.mapped();
  }
  for (const auto& [client, spent] : execution.spent) {
    auto it = timed_since_.lower_bound({client, {}});
    while (it != timed_since_.end() && it->first.first == client)
      it = spent.contains(it->first.second) ? timed_since_.erase(it) : std::next(it);
  }
  drop_old_arrivals();
}

void LatencyMonitor::forget_requests() {
  timed_since_.clear();
  arrivals_.clear();
  is_clock_running_ = false;
  last_slot_us_ = clock_us_;
  debt_us_ = 0;
}

// --- judging

// Accounts for one slot, which has executed `work` after its oldest request had waited for `latency_us`.
void LatencyMonitor::repay(double work, double latency_us) {
  const auto waiting_us = static_cast<double>(clock_us_ - std::exchange(last_slot_us_, clock_us_));
  tenure_.slots += 1;
  tenure_.work += work;
  tenure_.waiting_us += waiting_us;
  tenure_.latency_times_work += latency_us * work;

  double repaid_us = std::numeric_limits<double>::max(), usual_latency_us = repaid_us;
  const auto compare_with = [&](const Tenure& baseline) {
    const double at_usual_latency = waiting_us * baseline.latency_us() / latency_us;
    const double at_usual_throughput = work * baseline.waiting_us / baseline.work;
    repaid_us = std::min(repaid_us, baseline.tolerance() * std::max(at_usual_latency, at_usual_throughput));
    usual_latency_us = std::min(usual_latency_us, baseline.latency_us());
  };
  compare_with(tenure_);
  std::ranges::for_each(earlier_, compare_with);

  debt_us_ = std::max(debt_us_ - repaid_us, 0.0);
  debt_limit_us_ = kDebtLimitUs + 2 * usual_latency_us;
}

// Lying clients can raise the group's usual latency, or keep up its throughput, so that a liar never runs into debt.
// They cannot change what a correct client has met, so each client is also compared with itself.
bool LatencyMonitor::was_tenure_slow() const {
  const auto has_halved_a_client = [&](const Tenure& baseline) {
    return std::ranges::any_of(baseline.clients, [&](const auto& before) {
      const auto now = tenure_.clients.find(before.first);
      return now != tenure_.clients.end() && has_halved(now->second, before.second, baseline);
    });
  };
  return tenure_.was_slow || std::ranges::any_of(earlier_, has_halved_a_client);
}

// A client that merely sends less has not waited longer, and one that meets a rush does not get less.
bool LatencyMonitor::has_halved(const Service& now, const Service& before, const Tenure& baseline) const {
  if (now.timed == 0 || before.timed == 0) return false;
  const bool kept_waiting =
      2 * now.latency_us() * static_cast<double>(now.executed) >= static_cast<double>(tenure_.length_us);
  const bool waited_longer = now.latency_us() >= 2 * before.latency_us();
  const bool got_less = 2 * now.executed * baseline.length_us <= before.executed * tenure_.length_us;
  return kept_waiting && waited_longer && got_less;
}

void LatencyMonitor::close_tenure(ReplicaId primary) {
  forget_requests();
  Tenure closed = std::exchange(tenure_, {});
  if (closed.slots == 0) return;

  closed.primary = primary;
  std::erase_if(earlier_, [&](const Tenure& tenure) { return tenure.primary == primary; });
  earlier_.push_back(std::move(closed));
  if (earlier_.size() > config_.quorums.weak) earlier_.pop_front();
}

}  // namespace breakwater::pbft
