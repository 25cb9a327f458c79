// One run of scripts/dev/bench-overload on a fresh group. It prints one line of JSON.
//
//   bench_overload DIR joined|separate|receipts CLIENTS DESKS TIMEOUT_S SECONDS CALLS_PER_S VOYAGES
//
// With 0 calls a second, a closed loop measures the capacity. Unlike `bench --open-loop`, the open loop here never
// holds a call back, however many wait.
#include <fmt/format.h>

#include <atomic>
#include <deque>
#include <mutex>
#include <thread>

#include "bench/histogram.hpp"
#include "bench/workload.hpp"
#include "breakwater/client.hpp"

namespace breakwater::bench {
namespace {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

struct Run {
  ClientOptions options;
  std::size_t clients, desks;
  Seconds length;
  double calls_per_s;
  std::size_t voyages;
};

class Callers {
 public:
  // Opens the voyages, and connects the clients. Throws std::runtime_error.
  explicit Callers(Run run) : run_(std::move(run)) {
    Client opener({.dir = run_.options.dir, .client = "operator"});
    for (std::size_t voyage = 0; voyage < run_.voyages; ++voyage) {
      voyages_.push_back(Workload().opening(voyage));
      if (!opener.execute(voyages_.back()).result()) throw std::runtime_error("the group did not open a voyage");
    }
    for (std::size_t i = 0; i < run_.clients; ++i) {
      run_.options.client = fmt::format("desk-{}", 1 + i % run_.desks);
      clients_.emplace_back(run_.options).execute(booking::ShowEpoch{});
    }
  }

  void measure() {
    const Clock::time_point begun = Clock::now();
    end_ = begun + std::chrono::duration_cast<Clock::duration>(run_.length);
    if (run_.calls_per_s > 0) run_open_loop(begun);
    else run_closed_loop();
    while (unanswered_ > 0) std::this_thread::sleep_for(std::chrono::milliseconds(1));

    const double seconds = run_.length.count();
    fmt::print(R"({{"offered_per_s":{},"goodput_per_s":{},"p50_us":{},"p99_us":{},"refused":{},"refusal_p99_us":{},)"
               R"("failed":{},"drain_s":{}}})"
               "\n",
               static_cast<double>(calls_) / seconds, static_cast<double>(accepted_us_.count()) / seconds,
               accepted_us_.percentile(0.5), accepted_us_.percentile(0.99), refused_us_.count(),
               refused_us_.percentile(0.99), failed_, Seconds(Clock::now() - end_).count());
  }

 private:
  // Offers the load from several threads: a single one would get too little processor time beside the clients' threads.
  void run_open_loop(Clock::time_point begun) {
    const std::size_t count = (clients_.size() + 3) / 4;
    std::vector<std::jthread> threads;
    threads.reserve(count);
    for (std::size_t first = 0; first < count; ++first) threads.emplace_back([=, this] { offer(begun, first, count); });
  }

  // Makes the calls `next`, `next + step` and so on, each when it is due.
  void offer(Clock::time_point begun, std::size_t next, std::size_t step) {
    const std::chrono::microseconds pause(1000 + 200 * step);
    for (Clock::time_point now = begun; now < end_; now = Clock::now()) {
      const bool is_due = static_cast<double>(next) < Seconds(now - begun).count() * run_.calls_per_s;
      if (is_due) call(clients_[std::exchange(next, next + step) % clients_.size()]);
      else std::this_thread::sleep_for(pause);
    }
  }

  void run_closed_loop() {
    const std::size_t callers = std::max<std::size_t>(run_.options.bundling ? 2048 : 256, clients_.size());
    for (std::size_t i = 0; i < callers; ++i) call(clients_[i % clients_.size()]);
    std::this_thread::sleep_until(end_);
  }

  // The calls have no idempotency keys, because a minute of them would fill one desk's table.
  void call(Client& client) {
    const std::size_t number = calls_++;
    const booking::Open& open = voyages_[number % voyages_.size()];
    const booking::Reserve reserve{{{open.voyage}, std::nullopt, open.suite_class}, std::to_string(number + 1)};
    ++unanswered_;
    client.send({booking::encode(reserve)}, {.deadline = std::chrono::system_clock::now() + run_.options.timeout},
                [this, &client, since = Clock::now()](const Client::Answer& answer) {
                  count(answer, since);
                  const bool has_executed = answer.status == Client::Status::executed;
                  if (run_.calls_per_s == 0 && has_executed && Clock::now() < end_) call(client);
                  --unanswered_;
                });
  }

  void count(const Client::Answer& answer, Clock::time_point since) {
    const Clock::time_point now = Clock::now();
    const auto latency_us = static_cast<std::uint64_t>((now - since) / std::chrono::microseconds(1));
    const std::optional<booking::Result> result = answer.result();
    const bool lacks_receipt = run_.options.wants_receipts && answer.receipt.empty();

    const std::lock_guard lock(mutex_);
    if (answer.error == ErrorCode::overloaded) refused_us_.add(latency_us);
    else if (!result || !result->accepted || lacks_receipt || now > since + run_.options.timeout) ++failed_;
    else if (now < end_) accepted_us_.add(latency_us);
  }

  Run run_;
  std::vector<booking::Open> voyages_;
  Clock::time_point end_;
  std::atomic<std::size_t> calls_ = 0, unanswered_ = 0;
  std::mutex mutex_;  // guards the next three
  Histogram accepted_us_, refused_us_;
  std::size_t failed_ = 0;
  std::deque<Client> clients_;  // last, so that their threads end first
};

Run run_of(const std::vector<std::string>& words) {
  if (words.size() != 8) throw std::runtime_error("run scripts/dev/bench-overload, which starts this program");
  return {.options = {.dir = words[0],
                      .client = {},
                      .timeout = std::chrono::round<std::chrono::milliseconds>(Seconds(std::stod(words[4]))),
                      .bundling = words[1] == "joined",
                      .wants_receipts = words[1] == "receipts"},
          .clients = std::stoul(words[2]),
          .desks = std::stoul(words[3]),
          .length = Seconds(std::stod(words[5])),
          .calls_per_s = std::stod(words[6]),
          .voyages = std::stoul(words[7])};
}

}  // namespace
}  // namespace breakwater::bench

int main(int argc, char** argv) {
  try {
    breakwater::bench::Callers(breakwater::bench::run_of({argv + 1, argv + argc})).measure();
  } catch (const std::exception& error) {
    fmt::print(stderr, "bench_overload: {}\n", error.what());
    return 2;
  }
}
