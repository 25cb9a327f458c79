// When a replica takes two processes with one key for twins, and when for a restart.
#include "node/monitoring/twin_detector.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::twin_detector_test {

using namespace std::chrono_literals;
using Ms = std::chrono::milliseconds;
using Time = TwinDetector::Clock::time_point;

constexpr ReplicaId kSelf{0}, kPeer{2};
constexpr Ms kPeriod{300};

// A process of kPeer. All times are the observer's.
struct Process {
  Ms begins, ends;
  Ms clock_ahead{1000};
  Ms delay{1};
  bool answers = false;  // it sends answers to the observer's pings, and no pings
  // What it sends from `stalls_at` on arrives from `resumes_at` on, with the same pauses.
  Ms stalls_at = ends, resumes_at = stalls_at;
};

// The first and the last arrival after which the observer saw twins; both are 0 if it never did.
struct Seen {
  Ms first{}, last{};
};

Seen observe(const std::vector<Process>& processes) {
  std::multimap<Ms, Echo> arrivals;
  std::uint64_t identity = 0;
  for (const Process& process : processes) {
    ++identity;
    for (Ms sent = process.begins; sent < process.ends; sent += kPeriod) {
      const Ms held = sent < process.stalls_at ? 0ms : process.resumes_at - process.stalls_at;
      const Ms stamp = process.answers ? sent - process.delay : sent + process.clock_ahead;
      arrivals.emplace(
          sent + process.delay + held,
          Echo{.sent = static_cast<std::uint64_t>(stamp / 1us), .is_answer = process.answers, .process = identity});
    }
  }

  TwinDetector detector(kSelf, Quorums::byzantine(4), kPeriod);
  Seen seen;
  for (const auto& [time, echo] : arrivals) {
    detector.heard(kPeer, echo, Time(time));
    if (detector.twinned(Time(time)).contains(kPeer)) seen = {seen.first == 0ms ? time : seen.first, time};
  }
  return seen;
}

BOOST_AUTO_TEST_SUITE(twin_detector)

BOOST_AUTO_TEST_CASE(twins_show_within_seconds_and_only_while_both_run) {
  for (const bool answers : {false, true}) {
    const Seen seen = observe({{.begins = 1s, .ends = 60s, .answers = answers},
                               {.begins = 10s, .ends = 30s, .clock_ahead = 1000h, .delay = 400ms}});
    BOOST_TEST(seen.first.count() >= 12'000);
    BOOST_TEST(seen.first.count() <= 13'000);
    BOOST_TEST(seen.last.count() >= 30'000);
    BOOST_TEST(seen.last.count() <= 34'000);
  }
}

BOOST_AUTO_TEST_CASE(a_restart_never_counts) {
  const Process next{.begins = 60s, .ends = 200s};
  std::map<std::string, std::vector<Process>> restarts = {
      {"at once", {{.begins = 1s, .ends = 60s}, next}},
      {"with another clock", {{.begins = 1s, .ends = 60s, .clock_ahead = 1000h}, next}},
      {"over a long link", {{.begins = 1s, .ends = 60s, .delay = 5s}, {.begins = 60s, .ends = 90s, .delay = 5s}}},
      {"with late pings", {{.begins = 1s, .ends = 60s, .stalls_at = 20s, .resumes_at = 70s}, next}},
      {"with late answers", {{.begins = 1s, .ends = 60s, .answers = true, .stalls_at = 1s, .resumes_at = 70s}, next}},
  };
  for (Ms begins = 1s; begins < 100s; begins += 3s) restarts["again and again"].push_back({begins, begins + 3s});
  for (const auto& [name, processes] : restarts) BOOST_TEST(observe(processes).first.count() == 0, name);
}

BOOST_AUTO_TEST_CASE(a_replica_believes_f_plus_1_members_about_itself) {
  for (const Quorums& quorums : {Quorums::byzantine(4), Quorums::crash(3)}) {
    TwinDetector detector(kSelf, quorums, kPeriod);
    const Echo claim{.sent = UINT64_MAX, .process = 1, .sees_twins = true};
    for (const std::uint32_t id : {1, 1, 9}) detector.heard(ReplicaId(id), claim, Time(1s));
    BOOST_TEST(detector.twinned(Time(1s)).empty());

    detector.heard(kPeer, claim, Time(1s));
    BOOST_TEST(detector.twinned(Time(2s)).contains(kSelf));
    BOOST_TEST(detector.twinned(Time(10s)).empty());
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::twin_detector_test
