#include "bench/live/load.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "app/admin/interrupts.hpp"
#include "app/admin/process/live_group.hpp"

namespace breakwater {

namespace {

constexpr auto kLoadTimeout = std::chrono::seconds(20);  // how long a client waits for one answer
constexpr auto kWait = std::chrono::milliseconds(5);     // the length of one wait for input
// Each client has its own range of booking numbers.
constexpr std::uint64_t kBookingsPerClient = std::uint64_t{1} << 40;

}  // namespace

// An open loop has no fixed number of requests in flight. Allow for a group that answers one second late.
std::uint32_t BenchLoad::clients_of(const bench::BenchCase& bench_case, std::optional<double> open_loop_per_s) {
  const double requests = open_loop_per_s ? *open_loop_per_s / bench_case.bundle : bench_case.requests_in_flight();
  const auto wanted = static_cast<std::uint32_t>(std::min(std::ceil(requests), 32.0 * kMaxPerClient));
  const std::uint32_t minimum = (wanted + kMaxPerClient - 1) / kMaxPerClient;
  return std::max(minimum, std::min(kClients, wanted));
}

BenchLoad::BenchLoad(const ClusterDir& cluster, const bench::BenchCase& bench_case,
                     std::optional<double> open_loop_per_s)
    : case_(bench_case), io_(make_client_io()) {
  if (open_loop_per_s) requests_per_s_ = *open_loop_per_s / bench_case.bundle;
  for (std::uint32_t i = 0; i < clients_of(bench_case, open_loop_per_s); ++i) {
    const std::uint64_t first = 1 + i * kBookingsPerClient;
    auto client = std::make_unique<ClusterClient>(cluster, fmt::format("desk-{}", i + 1), io_);
    client->client().announce();
    clients_.push_back(client.get());
    senders_.push_back(std::make_unique<Sender>(std::move(client), bench::Workload(bench_case.payload_bytes, first)));
  }
  open_voyage(cluster);
  started_ = window_begun_ = Clock::now();
  gauge_.begin(started_, requests_per_s_ ? 0 : case_.requests_in_flight(), 0);
}

void BenchLoad::open_voyage(const ClusterDir& cluster) {
  ClusterClient first(cluster, "operator", io_);
  bool is_open = false;
  first.submit({booking::encode(senders_.front()->workload.preparation())}, kLoadTimeout,
               [&](const Outcome& outcome) { is_open = outcome.status == ReplyStatus::executed; });
  while (first.outstanding() > 0) {
    if (was_interrupted()) throw ExperimentFailed("interrupted");
    pump({&first});
  }
  if (!is_open) throw ExperimentFailed("an answer to the opening of a voyage did not come in time");
}

void BenchLoad::run_until(Clock::time_point until, StatusSampler& sampler) {
  for (Clock::time_point now = Clock::now(); now < until; now = Clock::now()) {
    if (was_interrupted()) throw ExperimentFailed("interrupted");
    send_what_is_due();
    // Round up, because a busy wait would take processor time from the replicas. So an open loop sends up to a
    // millisecond late, and its latencies include that delay.
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(std::min(until, next_due()) - Clock::now());
    pump(clients_, std::clamp(left, std::chrono::milliseconds(0), std::chrono::milliseconds(kWait)));
    sampler.receive();
  }
}

void BenchLoad::send_what_is_due() {
  if (!requests_per_s_) {
    // Over distance, requests that begin together stay together, and queue at every step. Real desks do not.
    const std::chrono::duration<double, std::milli> passed = Clock::now() - started_;
    const double begun = std::min(1.0, passed.count() / std::max(1e-9, 8.0 * case_.round_trip_ms));
    while (static_cast<double>(in_flight_) < begun * case_.requests_in_flight() && send(Clock::now())) {
    }
    return;
  }
  const Clock::time_point now = Clock::now();
  for (Clock::time_point due = next_due(); due <= now && send(due); due = next_due()) ++due_;
}

// When the next request of an open loop is due. In a closed loop, this is the far future.
BenchLoad::Clock::time_point BenchLoad::next_due() const {
  if (!requests_per_s_) return Clock::time_point::max();
  return started_ + std::chrono::duration_cast<Clock::duration>(
                        std::chrono::duration<double>(static_cast<double>(due_) / *requests_per_s_));
}

// Returns false if every client's window is full.
bool BenchLoad::send(Clock::time_point due) {
  for (std::size_t tried = 0; tried < senders_.size(); ++tried) {
    Sender& sender = *senders_[turn_++ % senders_.size()];
    if (!sender.may_send()) continue;
    submit(sender, due);
    return true;
  }
  return false;
}

// Request numbers are kept in memory. The cluster does not outlive this load, so they need not be durable.
void BenchLoad::submit(Sender& sender, Clock::time_point due) {
  std::vector<Bytes> commands;
  std::vector<std::optional<std::uint64_t>> reserves;
  for (std::uint32_t i = 0; i < case_.bundle; ++i) {
    bench::Workload::Issued issued = sender.workload.next();
    commands.push_back(std::move(issued.command));
    reserves.push_back(issued.reserves);
  }
  const RequestNumber number = sender.next_number;
  sender.next_number = number.next();
  sender.in_flight.emplace(number, due);
  gauge_.changed(Clock::now(), ++in_flight_);
  sender.client->client().submit(
      number, commands, Clock::now(), kLoadTimeout,
      [this, &sender, due, asked = std::move(reserves)](const Outcome& o) { answered(sender, o, due, asked); });
}

void BenchLoad::answered(Sender& sender, const Outcome& outcome, Clock::time_point due,
                         const std::vector<std::optional<std::uint64_t>>& reserves) {
  const Clock::time_point now = Clock::now();
  sender.in_flight.erase(outcome.number);
  gauge_.changed(now, --in_flight_);
  if (!outcome.status) {
    window_.unanswered += reserves.size();
    return;
  }
  window_.commands += reserves.size();
  const auto latency = std::chrono::duration_cast<std::chrono::microseconds>(now - due);
  window_.latency_us.add(static_cast<std::uint64_t>(latency.count()), reserves.size());
  if (observer_) observer_({now, latency, reserves.size(), outcome.sequence});
  for (std::size_t i = 0; i < reserves.size(); ++i) {
    const auto result = i < outcome.results.size() ? booking::decode_result(outcome.results[i]) : std::nullopt;
    if (!result || !sender.workload.is_expected(*result)) ++window_.refused;
    else if (reserves[i]) sender.workload.reserved(*reserves[i]);
  }
}

bench::Histogram BenchLoad::waiting_us(Clock::time_point now) const {
  bench::Histogram waiting;
  for (const auto& sender : senders_) {
    for (const auto& [number, due] : sender->in_flight) {
      const auto waited = std::chrono::duration_cast<std::chrono::microseconds>(now - due);
      waiting.add(static_cast<std::uint64_t>(waited.count()), case_.bundle);
    }
  }
  return waiting;
}

bench::Window BenchLoad::take_window(Clock::time_point now) {
  bench::Window taken = std::exchange(window_, {});
  taken.seconds = std::chrono::duration<double>(now - window_begun_).count();
  taken.missing_share = gauge_.missing_share(now);
  if (requests_per_s_) taken.intended_commands = taken.seconds * *requests_per_s_ * case_.bundle;
  window_begun_ = now;
  gauge_.begin(now, requests_per_s_ ? 0 : case_.requests_in_flight(), in_flight_);
  return taken;
}

}  // namespace breakwater
