// The client's window and its refusals together, against a model of a group with a fixed capacity.
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "sdk/client/congestion_window.hpp"
#include "sdk/client/load_shedder.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::overload_test {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
namespace data = boost::unit_test::data;

// The group answers one request in each millisecond, in their order, and none before `latency` has passed.
struct Model {
  struct Desk {
    CongestionWindow window;
    LoadShedder shedder = {};
    std::deque<Clock::time_point> waiting = {};
  };
  struct InFlight {
    Desk* desk;
    CongestionWindow::Sent sent;
    Clock::time_point called;
  };
  struct Counts {
    int answered = 0, refused = 0;
    std::int64_t longest_ms = 0;
  };

  Model(int clients, Clock::duration call_timeout)
      : timeout(call_timeout), desks(static_cast<std::size_t>(clients), Desk{{false, timeout}}) {}

  void call(Desk& desk) {
    if (desk.shedder.admits(desk.waiting.size(), timeout)) desk.waiting.push_back(now);
    else ++counts.refused;
    send(desk);
  }

  void send(Desk& desk) {
    const Clock::duration longest_wait = desk.shedder.longest_wait(timeout);
    for (; !desk.waiting.empty() && now > desk.waiting.front() + longest_wait; desk.waiting.pop_front())
      ++counts.refused;
    for (; !desk.waiting.empty() && !desk.window.is_full(); desk.waiting.pop_front())
      in_flight.push_back({&desk, desk.window.sent(1, now), desk.waiting.front()});
  }

  void answer() {
    using enum LoadShedder::Queue;
    const auto [desk, sent, called] = in_flight.front();
    in_flight.pop_front();
    desk->window.answered(sent, now);
    const LoadShedder::Queue if_waiting = desk->window.is_in_slow_start() ? slow_start : stands;
    desk->shedder.answered(1, sent.at, desk->waiting.empty() ? flows : if_waiting, now);

    ++counts.answered;
    counts.longest_ms = std::max(counts.longest_ms, (now - called) / 1ms);
    if (is_closed_loop) call(*desk);
    else send(*desk);
  }

  // `load` is a multiple of the capacity.
  Counts run(Clock::duration length, double load) {
    for (const Clock::time_point end = now + length; now < end; now += 1ms) {
      for (due += load; due >= 1; --due) call(desks[calls++ % desks.size()]);
      if (now >= paused_until && !in_flight.empty() && now >= in_flight.front().sent.at + latency) answer();
    }
    return std::exchange(counts, {});
  }

  Clock::duration timeout, latency = 5ms;
  std::vector<Desk> desks;
  std::deque<InFlight> in_flight;
  Clock::time_point now{1h}, paused_until;
  bool is_closed_loop = false;
  double due = 0;
  std::size_t calls = 0;
  Counts counts;
};

BOOST_AUTO_TEST_SUITE(client_overload)

BOOST_DATA_TEST_CASE(admitted_calls_end_in_time_and_the_speed_returns,
                     data::make({1, 16, 64}) * data::make({2, 30}) * data::make({2, 5}), clients, timeout_s, load) {
  Model model(clients, timeout_s * 1s);
  model.run(4s, load);
  const Model::Counts during = model.run(60s, load);
  BOOST_TEST(during.answered > 57'000);
  BOOST_TEST(during.longest_ms < 2000);

  model.run(2s, 0.3);
  const Model::Counts after = model.run(2s, 0.3);
  BOOST_TEST(after.refused == 0);
  BOOST_TEST(after.longest_ms < 10);
}

BOOST_DATA_TEST_CASE(a_pause_or_a_distance_causes_no_refusal, data::make({1, 16}) * data::make({5, 150}), clients,
                     latency_ms) {
  Model model(clients, 30s);
  model.latency = latency_ms * 1ms;
  BOOST_TEST(model.run(5s, 0.6).refused == 0);
  model.paused_until = model.now + 2500ms;
  BOOST_TEST(model.run(20s, 0.6).refused == 0);
}

BOOST_DATA_TEST_CASE(a_closed_loop_gets_no_refusal, data::make({1, 64}), clients) {
  Model model(clients, 30s);
  model.is_closed_loop = true;
  model.run(1ms, 4000);
  const Model::Counts counts = model.run(20s, 0);
  BOOST_TEST(counts.refused == 0);
  BOOST_TEST(counts.answered > 19'000);
}

BOOST_AUTO_TEST_CASE(the_window_opens_again_when_the_group_has_moved_away) {
  Model model(1, 30s);
  model.run(1s, 0.1);
  model.latency = 500ms;
  model.run(20s, 0.1);
  const Model::Counts counts = model.run(5s, 0.1);
  BOOST_TEST(counts.refused == 0);
  BOOST_TEST(counts.longest_ms < 510);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::overload_test
