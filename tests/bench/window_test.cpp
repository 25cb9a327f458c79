// Which windows count, why the others do not, and the sum of those that count.
#include "bench/window.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <ostream>

#include "bench/result.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/relative_error.hpp"

namespace breakwater::bench::bench_window_test {
namespace {

Window sound() {
  Window w;
  w.seconds = 1;
  w.commands = 1000;
  w.work = {.bookings = 1000, .syncs = 100, .slots = 20, .requests = 1000};
  w.latency_us.add(5000, 1000);
  return w;
}

struct Flaw {
  const char* reason;  // a part of the reason
  void (*make)(Window& window, GroupHealth& health);
};
std::ostream& operator<<(std::ostream& out, const Flaw& flaw) { return out << flaw.reason; }

const Flaw kFlaws[] = {
    {"given up", [](Window& w, GroupHealth&) { w.unanswered = 1; }},
    {"did not report", [](Window&, GroupHealth& h) { h.unreported_replicas = 1; }},
    {"not planned", [](Window&, GroupHealth& h) { h.has_changed_view = true; }},
    {"behind", [](Window&, GroupHealth& h) { h.has_laggard = true; }},
    {"refused", [](Window& w, GroupHealth&) { w.refused = 3; }},
};

BOOST_AUTO_TEST_SUITE(bench_window)

BOOST_AUTO_TEST_CASE(a_sound_window_counts) { BOOST_TEST(!why_invalid(sound(), {}).has_value()); }

BOOST_DATA_TEST_CASE(a_flaw_is_named, boost::unit_test::data::make(kFlaws), flaw) {
  Window window = sound();
  GroupHealth health;
  flaw.make(window, health);
  BOOST_TEST(why_invalid(window, health).value_or("").contains(flaw.reason));
}

BOOST_AUTO_TEST_CASE(falling_behind_an_open_loop_is_a_result) {
  Window w = sound();
  w.offered = 1050;
  BOOST_TEST(w.has_kept_up());

  w.offered = 1100;
  w.unanswered = 100;
  BOOST_TEST(!w.has_kept_up());
  BOOST_TEST(!why_invalid(w, {}).has_value());
}

Calibration calibration() {
  Calibration c;
  c.cores = 2;
  c.sign_busy_us = 10;
  c.verify_busy_us = 50;
  c.commit_us = {{1, 200}, {4, 500}};
  return c;
}

// A median of the windows would hide the one with the stall.
BOOST_AUTO_TEST_CASE(figures_come_from_the_sum_of_the_valid_windows) {
  Measurement measured;
  measured.windows.assign(4, {sound(), std::nullopt});
  measured.windows[0].window.seconds = 4;
  measured.windows[0].window.latency_us.add(3'000'000, 100);
  measured.windows[3].invalid = "the view changed";

  BOOST_TEST(measured.total().throughput_per_s() == 500);
  BOOST_TEST(measured.total().p99_us() == 3'000'000);
  BOOST_TEST(measured.total().work.per_booking(&Work::syncs) == 0.1);
  BOOST_TEST(!measured.invalid_reason().has_value());
}

BOOST_AUTO_TEST_CASE(a_case_whose_windows_mostly_fail_says_why) {
  Measurement measured;
  measured.windows.assign(5, {sound(), std::nullopt});
  measured.windows[0].invalid = "once";
  measured.windows[1].invalid = measured.windows[2].invalid = "twice";
  BOOST_TEST(*measured.invalid_reason() == "twice");
  BOOST_TEST(*Measurement{}.invalid_reason() == "no window was measured");
}

// Floors depend on what the machine can do, not on what other processes left free for a while.
BOOST_AUTO_TEST_CASE(the_better_of_two_calibrations_counts) {
  Calibration first = calibration(), second = calibration();
  second.verify_busy_us = 45;
  second.sign_busy_us = 12;
  second.commit_us = {{1, 300}, {4, 400}};
  first.improve(second);
  const UnitCosts unit = first.unit_costs(4);
  BOOST_TEST(unit.verify_us == 45);
  BOOST_TEST(unit.sign_us == 10);
  BOOST_TEST(unit.commit_us == 400);
  BOOST_TEST(first.commit_us.at(1) == 200);
}

BOOST_AUTO_TEST_CASE(calls_that_share_a_signature_share_its_cost) {
  const auto floor_us = [](double calls_per_request) {
    Window w = sound();
    w.work.bookings *= calls_per_request;
    return floor_of(Measurement{{}, {{w, std::nullopt}}}, calibration()).cpu_us_per_command;
  };
  BOOST_TEST(testing::relative_error(10 * floor_us(10), floor_us(1)) <= 1e-9);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::bench::bench_window_test
