// What a desk sends of a trace, and in which order.
#include "bench/live/trace_queue.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::trace_queue_test {
namespace {

TraceEvent event(booking::Command command, booking::BookingNumber booking) {
  return {std::move(command), "V", "C", booking};
}
TraceEvent reserve(booking::BookingNumber b) { return event(booking::Reserve{{"V", std::nullopt, "C"}, b}, b); }
TraceEvent cancel(booking::BookingNumber b) { return event(booking::Cancel{b}, b); }

std::vector<Bytes> bytes_of(const std::vector<TraceEvent>& events) {
  std::vector<Bytes> out;
  for (const TraceEvent& e : events) out.push_back(booking::encode(e.command));
  return out;
}

TraceQueue queue_of(const std::vector<TraceEvent>& events) {
  TraceQueue queue;
  for (const TraceEvent& e : events) queue.push(e);
  return queue;
}

BOOST_AUTO_TEST_SUITE(trace_queue)

BOOST_AUTO_TEST_CASE(commands_of_a_booking_wait_for_each_other) {
  TraceQueue queue = queue_of({reserve(1), cancel(1), reserve(2), cancel(2)});
  const TraceQueue::Bundle first = queue.take(1), second = queue.take(1);
  BOOST_TEST((first.commands == bytes_of({reserve(1)})));
  BOOST_TEST((second.commands == bytes_of({reserve(2)})));
  BOOST_TEST(queue.take(1).commands.empty());
  queue.done_with(second);
  BOOST_TEST((queue.take(1).commands == bytes_of({cancel(2)})));
  queue.done_with(first);
  BOOST_TEST((queue.take(1).commands == bytes_of({cancel(1)})));
}

BOOST_AUTO_TEST_CASE(one_request_keeps_the_order_of_the_trace) {
  const std::vector<TraceEvent> events = {reserve(1), reserve(2), cancel(1), reserve(3), cancel(2)};
  TraceQueue queue = queue_of(events);
  BOOST_TEST((queue.take(4).commands == bytes_of({events[0], events[1], events[2], events[3]})));
  BOOST_TEST(queue.take(4).commands.empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::trace_queue_test
