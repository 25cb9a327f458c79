// When a timeout grows, and when it shrinks.
#include "pbft/liveness/back_off.hpp"

#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"

namespace breakwater::pbft::back_off_test {
namespace {

// Clients 1 and 2 wait, and two views have failed.
struct Rig {
  Rig() {
    for (const std::uint32_t client : {1, 2}) ask(client, 1);
    for (int view = 0; view < 2; ++view) back_off.leave_view(true, 0);
    back_off.enter_view(requests, 0);
  }
  void ask(std::uint32_t client, std::uint64_t number) {
    requests.add(std::make_shared<const Request>(
        make_request(ClientId(client), RequestNumber(number), encode_commands({Bytes{1}}), Signature{})));
  }
  void serve(std::uint32_t client, std::uint64_t number) {
    requests.executed({ClientId(client), RequestNumber(number)});
  }
  std::uint64_t timeout_at(std::uint64_t now) {
    back_off.tick_in_view(requests, now);
    return back_off.timeout();
  }
  RequestQueue requests;
  BackOff back_off{Config{}};
};

BOOST_FIXTURE_TEST_SUITE(back_off, Rig)

BOOST_AUTO_TEST_CASE(it_halves_only_when_every_client_was_served) {
  serve(1, 1);
  ask(1, 2);
  BOOST_TEST(timeout_at(1) == 800u);
  serve(2, 1);
  BOOST_TEST(timeout_at(2) == 400u);
}

BOOST_AUTO_TEST_CASE(a_view_that_others_end_early_has_failed) {
  back_off.leave_view(false, 800);
  BOOST_TEST(back_off.timeout() == 1600u);
  back_off.enter_view(requests, 1000);
  back_off.leave_view(false, 2601);
  BOOST_TEST(back_off.timeout() == 1600u);
}

BOOST_AUTO_TEST_CASE(an_emptied_queue_serves_nobody) {
  requests.clear();
  back_off.queue_was_cleared(1);
  BOOST_TEST(timeout_at(400) == 800u);
  ask(2, 1);
  BOOST_TEST(timeout_at(2000) == 800u);
  serve(2, 1);
  BOOST_TEST(timeout_at(2001) == 200u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::pbft::back_off_test
