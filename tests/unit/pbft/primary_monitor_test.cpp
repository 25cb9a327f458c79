// How a backup monitors a primary that skips clients in the queue for large requests.
#include "pbft/liveness/primary_monitor.hpp"

#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"

namespace primary_monitor_test {

using namespace breakwater;
using breakwater::pbft::PrimaryMonitor;

namespace {

constexpr std::uint64_t kTimeout = 200;
constexpr std::uint32_t kAccomplice = 1, kFirst = 2, kLast = 5, kOther = 6;

using Slot = std::vector<std::uint32_t>;  // the clients whose requests are in the slot

constexpr std::uint64_t kWindow = 8 * kTimeout;  // then the primary's turn ends, since a request always waits

// A group in which some clients list a large voyage again and again, as one backup sees it. A slot takes five ticks.
class Listings {
 public:
  Listings() {
    for (std::uint32_t client = kAccomplice; client <= kLast; ++client) {
      queue_.took(ClientId(client), 50 * kMinRequestWork);
      ask(client);
    }
  }
  // Records whether the last request of `client` was a long listing.
  void listed(std::uint32_t client, bool long_one) {
    queue_.took(ClientId(client), long_one ? 10 * kMinRequestWork : 0);
  }
  // The ticks until the primary is suspected, up to a limit. `next` says who is in a slot.
  template <class Next>
  std::uint64_t until_left(std::uint64_t limit, const Next& next, std::uint64_t passed = 1) {
    for (std::uint64_t tick = 1; tick <= limit; ++tick) {
      if (tick % 5 == 0) propose(next(tick / 5));
      const PrimaryMonitor::Observation observation{.passed = passed,
                                                    .counts = true,
                                                    .follows = true,
                                                    .may_propose = true,
                                                    .in_flight = true,
                                                    .awaits_primary = false,
                                                    .cooldown = false,
                                                    .has_replica_in_later_view = false};
      monitor_.tick(observation, queue_, {tick, kTimeout});
      if (monitor_.suspects_primary()) return tick;
      now_ = tick;
    }
    return limit;
  }

 private:
  void ask(std::uint32_t client) {
    const RequestNumber number(++last_[client]);
    queue_.add(std::make_shared<Request>(make_request(ClientId(client), number, Bytes(10), {})));
    queue_.arm({ClientId(client), number}, now_);
  }
  // The requests execute at once, and their clients ask again.
  void propose(const Slot& clients) {
    std::vector<RequestPtr> requests;
    for (const std::uint32_t client : clients) {
      const RequestNumber number(last_[client]);
      requests.push_back(std::make_shared<Request>(make_request(ClientId(client), number, Bytes(10), {})));
      queue_.mark_proposed({ClientId(client), number});
    }
    monitor_.proposed(*make_batch(AgreedTime(1), requests), queue_, {now_, kTimeout}, true);
    for (const RequestPtr& request : requests) {
      queue_.executed({request->client, request->number});
      queue_.served({request->client, request->number}, false, now_);
      ask(request->client.value);
    }
  }

  pbft::Config config_;
  PrimaryMonitor monitor_{config_};
  RequestQueue queue_;
  std::map<std::uint32_t, std::uint64_t> last_;  // each client's last request number
  std::uint64_t now_ = 0;
};

BOOST_AUTO_TEST_SUITE(primary_monitor)

BOOST_AUTO_TEST_CASE(clients_with_slow_commands_have_turns) {
  const auto in_turn = [](std::uint64_t slot) { return Slot{kAccomplice + static_cast<std::uint32_t>(slot % 5)}; };
  BOOST_TEST(Listings().until_left(2000, in_turn) == kWindow);
  // A backup that is busy with the listings cannot handle every tick.
  BOOST_TEST(Listings().until_left(2000, in_turn, 10) == kWindow / 10);
}

// The client is in the queue for small requests half of the time, and the primary takes its requests from there.
BOOST_AUTO_TEST_CASE(a_client_that_changes_queues_is_missed_in_neither) {
  Listings group;
  const auto one_more = [&](std::uint64_t slot) {
    group.listed(kOther, slot % 2 == 0);
    return Slot{kAccomplice + static_cast<std::uint32_t>(slot % 5), kOther};
  };
  BOOST_TEST(group.until_left(2000, one_more) == kWindow);
}

// No timer detects this as long as some client in the queue for large requests is served.
BOOST_AUTO_TEST_CASE(a_primary_that_serves_one_of_them_first_is_left) {
  const auto one_first = [](std::uint64_t slot) {
    return Slot{slot % 20 == 0 ? kFirst + static_cast<std::uint32_t>(slot / 20 % 4) : kAccomplice};
  };
  BOOST_TEST(Listings().until_left(2000, one_first) < 2 * kTimeout);
}

BOOST_AUTO_TEST_CASE(a_primary_that_leaves_out_their_queue_is_left) {
  const auto others_first = [](std::uint64_t slot) {
    return Slot{slot % 30 == 0 ? kFirst + static_cast<std::uint32_t>(slot / 30 % 4) : kOther};
  };
  BOOST_TEST(Listings().until_left(2000, others_first) < 2 * kTimeout);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace

}  // namespace primary_monitor_test
