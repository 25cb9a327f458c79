// Replays random traces against the real application, over a network that reorders and loses requests. Runs are cut off
// and begin again while their old requests still arrive. The result must be that of the lines, one by one.
#include "bench/replay/trace_queue.hpp"

#include <fmt/format.h>

#include <boost/test/unit_test.hpp>
#include <numeric>
#include <random>

#include "booking/booking_machine.hpp"
#include "core/sessions/call.hpp"
#include "crypto/batch.hpp"
#include "replica/application.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::trace_queue_test {
namespace {

constexpr ClientId kOperator{0}, kDesk{1};

struct Group {
  static const Roster& roster() {
    static const Roster made = [] {
      Roster roster;
      roster.add_client(kOperator, {PublicKey{}, ClientRole::operator_role});
      roster.add_client(kDesk, {PublicKey{}, ClientRole::coordinator});
      return roster;
    }();
    return made;
  }

  Group(const Trace& trace, std::uint32_t suites) {
    for (const auto& [voyage, suite_class] : trace.classes_by_voyage())
      ask(booking::Open{voyage, suite_class, suites, {}}, kOperator);
    machine.on_event = [this](const booking::Event& event) {
      events.push_back(fmt::format("{} {} {} {}", std::to_underlying(event.type), event.booking.value_or(""),
                                   event.voyages.front(), event.suite));
    };
  }

  // Executes the requests in one slot.
  std::vector<std::vector<Bytes>> execute(const std::vector<std::vector<Bytes>>& bodies, ClientId client = kDesk) {
    std::vector<RequestPtr> requests;
    for (const std::vector<Bytes>& commands : bodies) {
      requests.push_back(std::make_shared<const Request>(
          make_request(client, RequestNumber(++number), encode_commands(commands), {})));
    }
    std::vector<std::vector<Bytes>> results;
    const Committed slot{SequenceNumber(++slots), ViewNumber(0), make_batch(AgreedTime(number), requests), false};
    for (const Application::Answer& answer : application.apply(slot)) results.push_back(answer.results.list());
    return results;
  }
  booking::Result ask(const booking::Command& command, ClientId client = kDesk) {
    return booking::decode_result(execute({{booking::encode(command)}}, client).at(0).at(0)).value();
  }

  booking::BookingMachine machine;
  Application application{machine, roster(), {}};
  std::vector<std::string> events;
  std::uint64_t slots = 0, number = 0;
};

// Returns how many lines were accepted.
std::uint64_t send_one_by_one(const Trace& trace, Group& group) {
  std::map<booking::BookingId, std::size_t> made;
  std::uint64_t accepted = 0;
  for (std::size_t line = 0; line < trace.size(); ++line) {
    const TraceEvent event = trace.event(line);
    const bool is_own = made.contains(event.booking) && trace.have_same_place(made[event.booking], line);
    if ((!trace.reserves(line) && !is_own) || !group.ask(event.command).accepted) continue;
    ++accepted;
    if (trace.reserves(line)) made[event.booking] = line;
    if (trace.cancels(line)) made.erase(event.booking);
  }
  return accepted;
}

struct Replays {
  struct InFlight {
    int run;
    TraceQueue::Request request;
  };

  // Returns whether the run came to its end. It is cut off before each slot with that chance.
  bool run(double chance_of_cut, bool has_bookmark = true) {
    std::vector<std::uint32_t> lines(trace.size());
    std::iota(lines.begin(), lines.end(), 0);
    totals = {};
    const int self = ++runs;
    const TraceQueue::Options options{kDesk, 1 + below(40), 1 + below(8),
                                      [this](const std::string&) { return suites; }};
    TraceQueue queue(trace, lines,
                     has_bookmark ? std::optional(Bookmark("job", trace.order(), trace.size())) : std::nullopt, options,
                     totals);
    while (queue.is_active()) {
      while (std::optional<TraceQueue::Request> request = queue.take()) network.push_back({self, std::move(*request)});
      if (std::bernoulli_distribution(chance_of_cut)(random)) return false;
      if (!queue.is_active()) break;
      BOOST_REQUIRE(!network.empty());
      for (const auto& [sent, results] : execute_some()) {
        if (sent.run == self) queue.on_answer(sent.request.number, {results});
      }
    }
    return queue.is_complete();
  }

  std::vector<std::pair<InFlight, std::vector<Bytes>>> execute_some() {
    if (below(3) == 0) std::ranges::shuffle(network, random);
    std::vector<std::pair<InFlight, std::vector<Bytes>>> slot;
    std::vector<std::vector<Bytes>> bodies;
    for (std::size_t count = 1 + below(3); count > 0 && !network.empty(); --count, network.pop_front()) {
      bodies.push_back(network.front().request.commands);
      slot.push_back({network.front(), {}});
    }
    for (std::size_t i = 0; std::vector<Bytes> & results : group.execute(bodies)) slot[i++].second = std::move(results);
    std::ranges::shuffle(slot, random);
    return slot;
  }

  std::uint32_t below(std::uint32_t bound) { return static_cast<std::uint32_t>(random() % bound); }

  const Trace& trace;
  std::uint32_t suites;
  std::mt19937 random;
  Group group{trace, suites};
  std::deque<InFlight> network = {};
  LoadTotals totals = {};
  int runs = 0;
};

// Few ids, voyages and suites, so that most lines affect each other.
Trace random_events(std::mt19937& random) {
  static constexpr const char* kActions[] = {"reserve", "reserve", "confirm", "cancel", "cancel"};
  std::string text = "date,action,voyage,class,booking\n";
  for (int line = 0; line < 150; ++line) {
    const auto id = random() % 12;
    const auto voyage = random() % 6 == 0 ? random() % 2 : id % 2;
    text += fmt::format("{},{},V{},C,{}\n", 1'900'000'000 + line, kActions[random() % 5], voyage, id);
  }
  return {CsvReader::of_text(text, "trace.csv"), {}};
}

Trace random_stays(std::mt19937& random, int count, unsigned max_nights) {
  std::string text = "booked,arrival,nights,class\n";
  for (int line = 0; line < count; ++line) {
    const auto nights = random() % 4 == 0 ? 1 : 1 + random() % max_nights;
    text += fmt::format("2030-01-01,2031-01-{:02},{},C\n", 1 + random() % 28, nights);
  }
  return {CsvReader::of_text(text, "trace.csv"), {}};
}

// The same desk has made it on the other voyage than most of its lines name.
void add_foreign_booking(Group& group) {
  group.ask(booking::Open{"W", "C", 1, {}}, kOperator);
  BOOST_REQUIRE(group.ask(booking::Reserve{{{"W"}, std::nullopt, "C"}, "3"}).accepted);
}

BOOST_AUTO_TEST_SUITE(trace_queue)

BOOST_AUTO_TEST_CASE(the_file_alone_decides_each_outcome_however_often_a_run_is_cut_off) {
  for (unsigned seed = 1; seed <= 60; ++seed) {
    std::mt19937 random(seed);
    const bool has_stays = seed % 3 == 0;
    const Trace trace = has_stays ? random_stays(random, 120, 128) : random_events(random);
    Replays replays{trace, has_stays && seed % 2 == 0 ? 300u : has_stays ? 12u : 3u, random};
    Group expected(trace, replays.suites);
    for (Group* const group : {&expected, &replays.group}) add_foreign_booking(*group);
    const std::uint64_t accepted = send_one_by_one(trace, expected);

    const double chance_of_cut = seed % 5 == 0 ? 0 : 0.1;
    while (!replays.run(chance_of_cut)) BOOST_REQUIRE(replays.runs < 1000);
    if (replays.runs == 1) BOOST_TEST(replays.totals.accepted == accepted, "seed " << seed);
    if (replays.runs == 1) BOOST_TEST(replays.totals.commands == trace.size(), "seed " << seed);
    BOOST_TEST(replays.run(0));
    while (!replays.network.empty()) replays.execute_some();
    BOOST_TEST(replays.totals.commands == 0u, "seed " << seed);
    BOOST_TEST(replays.group.events == expected.events, "seed " << seed);
  }
}

// Each suite is taken on one of the nights, so a search visits them all. Four such searches exceed a slot's work.
BOOST_AUTO_TEST_CASE(a_stay_that_runs_out_of_work_is_not_overtaken) {
  constexpr std::uint32_t kSuites = 1500;
  std::string text = "booked,arrival,nights,class\n";
  for (int pair = 0; pair < 6; ++pair) text += "2030-01-01,2031-01-01,60,C\n2030-01-01,2031-01-01,1,C\n";
  const Trace trace(CsvReader::of_text(text, "trace.csv"), {});
  const auto scatter = [&](Group& group) {
    const std::vector<std::string> nights = trace.event(0).voyages;
    for (std::uint32_t suite = 1; suite + 20 <= kSuites; ++suite) {
      const std::string name = fmt::format("C-{}", suite);
      group.ask(booking::Reserve{{{nights[(kSuites - suite) % nights.size()]}, name}, name});
    }
  };
  Group expected(trace, kSuites);
  scatter(expected);
  BOOST_TEST(send_one_by_one(trace, expected) == trace.size());
  for (unsigned seed = 1; seed <= 6; ++seed) {
    Replays replays{trace, kSuites, std::mt19937(seed)};
    scatter(replays.group);
    while (!replays.run(seed % 2 * 0.25)) BOOST_REQUIRE(replays.runs < 1000);
    BOOST_TEST(replays.group.events == expected.events, "seed " << seed);
  }
}

BOOST_AUTO_TEST_CASE(without_a_bookmark_each_booking_keeps_its_order_and_no_other_is_touched) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    std::mt19937 random(seed);
    const Trace trace = random_events(random);
    Replays replays{trace, 12, random};  // nothing sells out
    Group expected(trace, replays.suites);
    for (Group* const group : {&expected, &replays.group}) add_foreign_booking(*group);
    BOOST_TEST(replays.run(0, false));
    BOOST_TEST(replays.totals.accepted == send_one_by_one(trace, expected), "seed " << seed);
    BOOST_TEST(replays.group.ask(booking::Show{{}, {}, "3"}) == expected.ask(booking::Show{{}, {}, "3"}));
  }
}

BOOST_AUTO_TEST_CASE(a_booking_like_the_files_stays_also_if_the_run_is_cut_off) {
  const Trace trace(CsvReader::of_text("date,action,voyage,class,booking\n2030-01-01,reserve,V,C,8\n"
                                       "2030-01-02,reserve,V,C,9\n2030-01-03,cancel,V,C,8\n",
                                       "trace.csv"),
                    {});
  for (unsigned seed = 1; seed <= 40; ++seed) {
    Replays replays{trace, 2, std::mt19937(seed)};
    BOOST_REQUIRE(replays.group.ask(booking::Reserve{{{"V"}, std::nullopt, "C"}, "8"}).accepted);
    while (!replays.run(0.3)) BOOST_REQUIRE(replays.runs < 1000);
    for (const char* const id : {"8", "9"})
      BOOST_TEST(replays.group.ask(booking::Show{{}, {}, id}).accepted, "seed " << seed);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::trace_queue_test
