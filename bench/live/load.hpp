// The load of a measurement: a few clients in one thread, over real sockets.
#pragma once

#include "bench/bench_case.hpp"
#include "bench/live/status_sampler.hpp"
#include "bench/window.hpp"
#include "bench/workload.hpp"

namespace breakwater {

// In a closed loop, the case sets the number of requests in flight, and each answer triggers a new request. In an open
// loop, requests are due at a fixed rate, whether or not earlier requests were answered. Latency then counts from the
// due time, so a group that stalls does not get less load. One thread.
class BenchLoad {
 public:
  using Clock = ClientProxy::Clock;
  // Limits a client's requests in flight, and the distance between their oldest and newest number. The group remembers
  // a window of twice this size per client (core/sessions.hpp, app/node/client_routes.hpp).
  static constexpr std::uint32_t kMaxPerClient = 128;
  static constexpr std::uint32_t kClients = 4;  // more are used if needed

  static std::uint32_t clients_of(const bench::BenchCase& bench_case, std::optional<double> open_loop_per_s);

  // Opens the voyage. `cluster` must have clients_of() desks that may send the commands for the case's payload. Throws
  // UserError, ExperimentFailed.
  BenchLoad(const ClusterDir& cluster, const bench::BenchCase& bench_case, std::optional<double> open_loop_per_s);

  // Runs the load until `until`, and lets `sampler` receive meanwhile. Throws ExperimentFailed when interrupted.
  void run_until(Clock::time_point until, StatusSampler& sampler);

  // A request that was answered.
  struct Answer {
    Clock::time_point at;
    std::chrono::microseconds latency;
    std::uint64_t commands;
    SequenceNumber slot;
  };
  // From now on, `observer` is called with each answer.
  void observe(std::function<void(const Answer&)> observer) { observer_ = std::move(observer); }

  // How long the commands that are not answered yet have waited, one value per command of a request.
  bench::Histogram waiting_us(Clock::time_point now) const;

  // Returns the clients' part of a window: the commands, latencies and gaps since the last call.
  bench::Window take_window(Clock::time_point now);

 private:
  struct Sender {
    std::unique_ptr<ClusterClient> client;
    bench::Workload workload;
    RequestNumber next_number{1};
    std::map<RequestNumber, Clock::time_point> in_flight;  // when each request was due

    bool may_send() const {
      return in_flight.size() < kMaxPerClient &&
             (in_flight.empty() || next_number.value - in_flight.begin()->first.value < kMaxPerClient);
    }
  };
  void open_voyage(const ClusterDir& cluster);
  void send_what_is_due();
  bool send(Clock::time_point due);
  void submit(Sender& sender, Clock::time_point due);
  void answered(Sender& sender, const Outcome& outcome, Clock::time_point due,
                const std::vector<std::optional<std::uint64_t>>& reserves);
  Clock::time_point next_due() const;

  bench::BenchCase case_;
  std::optional<double> requests_per_s_;  // open loop
  std::shared_ptr<ClientIo> io_;
  std::vector<std::unique_ptr<Sender>> senders_;
  std::vector<ClusterClient*> clients_;
  std::size_t turn_ = 0;  // the client that sends next
  std::uint64_t in_flight_ = 0;
  Clock::time_point started_;
  std::uint64_t due_ = 0;  // open loop: requests sent since then
  std::function<void(const Answer&)> observer_;
  bench::Window window_;
  Clock::time_point window_begun_;
  bench::InFlightGauge gauge_;
};

}  // namespace breakwater
