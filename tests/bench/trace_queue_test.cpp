// What a desk sends of a trace, and in which order.
#include "bench/live/trace_queue.hpp"

#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::trace_queue_test {
namespace {

TraceEvent reserve(int number, int voyages = 1) {
  TraceEvent event{{}, {}, "C", std::to_string(number)};
  for (int v = 0; v < voyages; ++v) event.voyages.push_back("V" + std::to_string(v));
  event.command = booking::Reserve{{event.voyages, std::nullopt, "C"}, event.booking};
  return event;
}
TraceEvent cancel(int number) { return {booking::Cancel{std::to_string(number)}, {"V0"}, "C", std::to_string(number)}; }

bool holds(const TraceQueue::Bundle& bundle, const std::vector<TraceEvent>& events) {
  return std::ranges::equal(bundle, events, {}, &TraceQueue::Entry::command,
                            [](const TraceEvent& event) { return booking::encode(event.command); });
}

TraceQueue queue_of(const std::vector<TraceEvent>& events) {
  TraceQueue queue;
  for (const TraceEvent& e : events) queue.push(e, 10);
  return queue;
}

BOOST_AUTO_TEST_SUITE(trace_queue)

BOOST_AUTO_TEST_CASE(commands_of_a_booking_wait_for_each_other) {
  TraceQueue queue = queue_of({reserve(1), cancel(1), reserve(2), cancel(2)});
  const TraceQueue::Bundle first = queue.take(1), second = queue.take(1);
  BOOST_TEST(holds(first, {reserve(1)}));
  BOOST_TEST(holds(second, {reserve(2)}));
  BOOST_TEST(queue.take(1).empty());
  queue.done_with(second);
  BOOST_TEST(holds(queue.take(1), {cancel(2)}));
  queue.done_with(first);
  BOOST_TEST(holds(queue.take(1), {cancel(1)}));
}

BOOST_AUTO_TEST_CASE(one_request_keeps_the_order_of_the_trace) {
  const std::vector<TraceEvent> events = {reserve(1), reserve(2), cancel(1), reserve(3), cancel(2)};
  TraceQueue queue = queue_of(events);
  BOOST_TEST(holds(queue.take(4), {events[0], events[1], events[2], events[3]}));
  BOOST_TEST(queue.take(4).empty());
}

BOOST_AUTO_TEST_CASE(long_stays_wait_in_order_while_those_in_flight_could_use_up_a_slots_work) {
  std::vector<TraceEvent> events;
  for (int number = 0; number < 256; ++number) events.push_back(reserve(number, 128));
  events.push_back(reserve(256));
  TraceQueue queue = queue_of(events);
  const TraceQueue::Bundle first = queue.take(256);
  BOOST_TEST(first.size() * 127 <= kMaxExtraWork);
  BOOST_TEST(queue.take(256).empty());
  queue.done_with(first);
  BOOST_TEST(holds(queue.take(1), {events.at(first.size())}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::trace_queue_test
