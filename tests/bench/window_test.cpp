// Which windows count, why the others do not, and the median of those that count.
#include "bench/window.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <ostream>

#include "bench/result.hpp"

namespace breakwater::bench::bench_window_test {
namespace {

Window sound() {
  Window w;
  w.seconds = 1;
  w.commands = w.requests = 1000;
  w.slots = 20;
  w.latency_us.add(5000, 1000);
  return w;
}

struct Flaw {
  const char* reason;  // a part of the reason
  void (*make)(Window& window, ValidityLimits& limits);
};
std::ostream& operator<<(std::ostream& out, const Flaw& flaw) { return out << flaw.reason; }

const Flaw kFlaws[] = {
    {"no command was answered", [](Window& w, ValidityLimits&) { w.commands = 0; }},
    {"given up", [](Window& w, ValidityLimits&) { w.unanswered = 1; }},
    {"did not report", [](Window& w, ValidityLimits&) { w.silent_replicas = 1; }},
    {"not planned", [](Window& w, ValidityLimits&) { w.unplanned_view_changes = 1; }},
    {"513 slots behind", [](Window& w, ValidityLimits&) { w.lag_slots = 513; }},
    {"refused", [](Window& w, ValidityLimits&) { w.refused = 3; }},
    {"did not keep up",
     [](Window& w, ValidityLimits& l) {
       l.open_loop = true;
       w.intended_commands = 1100;
     }},
    {"in memory", [](Window&, ValidityLimits& l) { l.is_synced = false; }},
};

BOOST_AUTO_TEST_SUITE(bench_window)

BOOST_AUTO_TEST_CASE(a_sound_window_counts) { BOOST_TEST(!why_invalid(sound(), {}).has_value()); }

BOOST_DATA_TEST_CASE(a_flaw_is_named, boost::unit_test::data::make(kFlaws), flaw) {
  Window window = sound();
  ValidityLimits limits;
  flaw.make(window, limits);
  const auto reason = why_invalid(window, limits);
  BOOST_REQUIRE(reason.has_value());
  BOOST_TEST(reason->contains(flaw.reason), *reason);
}

BOOST_AUTO_TEST_CASE(just_within_the_limits_is_enough) {
  Window w = sound();
  w.lag_slots = 512;
  w.hand_overs = w.last_view = 4;
  BOOST_TEST(!why_invalid(w, {}).has_value());
  w.intended_commands = 1050;
  ValidityLimits open;
  open.open_loop = true;
  BOOST_TEST(!why_invalid(w, open).has_value());
}

BOOST_AUTO_TEST_CASE(the_middle_of_several) {
  BOOST_TEST(spread_of({}).median == 0);
  const Spread odd = spread_of({5, 1, 3});
  BOOST_TEST((odd.median == 3 && odd.low == 1 && odd.high == 5));
  BOOST_TEST(spread_of({4, 1, 2, 3}).median == 2.5);
}

Calibration calibration() {
  Calibration c;
  c.cores = 2;
  c.sign_busy_us = 10;
  c.verify_busy_us = 50;
  c.commit_us = {{1, 200}, {4, 500}};
  return c;
}

CaseResult summary_of(std::vector<CheckedWindow> windows) {
  Measurement measured;
  measured.windows = std::move(windows);
  return summarize(std::move(measured), calibration());
}

BOOST_AUTO_TEST_CASE(medians_are_those_of_the_valid_windows) {
  std::vector<CheckedWindow> windows;
  for (const std::uint64_t commands : {900, 1000, 1100, 5000, 6000}) {
    Window w = sound();
    w.commands = commands;
    windows.push_back({w, commands > 2000 ? std::optional<std::string>("the view changed") : std::nullopt});
  }
  const CaseResult result = summary_of(windows);
  BOOST_TEST(result.throughput_per_s.median == 1000);
  BOOST_TEST(result.throughput_per_s.high == 1100);
  BOOST_TEST(result.valid_windows() == 3u);
  BOOST_TEST(!result.invalid_reason().has_value());
  BOOST_TEST(result.requests_per_slot.median == 50);
  BOOST_TEST(result.p50_us.median == 5000);  // the highest value is exact
}

BOOST_AUTO_TEST_CASE(a_case_whose_windows_mostly_fail_says_why) {
  std::vector<CheckedWindow> windows(5, {sound(), std::nullopt});
  windows[0].invalid = "once";
  windows[1].invalid = windows[2].invalid = "twice";
  const CaseResult result = summary_of(windows);
  BOOST_TEST(*result.invalid_reason() == "twice");
  BOOST_TEST(*summary_of({}).invalid_reason() == "no window was measured");
}

// Floors depend on what the machine can do, not on what other processes left free for a while.
BOOST_AUTO_TEST_CASE(the_better_of_two_calibrations_counts) {
  Calibration first = calibration(), second = calibration();
  second.verify_busy_us = 45;
  second.sign_busy_us = 12;
  second.commit_us = {{1, 300}, {4, 400}};
  first.improve(second);
  const UnitCosts unit = first.unit_costs(4);
  BOOST_TEST((unit.verify_us == 45 && unit.sign_us == 10 && unit.commit_us == 400));
  BOOST_TEST(first.commit_us.at(1) == 200);
}

BOOST_AUTO_TEST_CASE(calls_that_share_a_signature_share_its_cost) {
  Window alone = sound(), together = sound();
  together.commands *= 10;
  const CaseResult one = summary_of({{alone, std::nullopt}}), ten = summary_of({{together, std::nullopt}});
  BOOST_TEST(ten.commands_per_request == 10);
  BOOST_TEST(10 * ten.floor.cpu_us_per_command == one.floor.cpu_us_per_command, boost::test_tools::tolerance(1e-9));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::bench::bench_window_test
