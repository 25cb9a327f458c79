// A client's budget for each replica, and its links that stall.
#include "net/transport/replica_links.hpp"

#include <poll.h>

#include <boost/test/unit_test.hpp>
#include <list>

#include "store/files/file_descriptor.hpp"
#include "tests/support/fake_transport.hpp"
#include "tests/support/transport_rig.hpp"

namespace breakwater::replica_links_test {
namespace {

using namespace testing;
using Outcome = ReplicaLinks::Outcome;

// Each frame costs its reader a tenth of a bucket.
struct DearFrames : FakeLinks {
  // Returns how many of the frames were read.
  int deliver(std::uint32_t from, int frames, Outcome outcome = Outcome::no_progress, std::size_t bytes = 8) {
    int read = 0;
    latest->inbox.assign(static_cast<std::size_t>(frames), {from, Bytes(bytes)});
    links.poll(now, {}, [&](ReplicaId, ByteView) {
      for (auto left = TokenBuckets::kCapacity / 10 / 50'000; left > 0; --left) WorkMeter::count_curve_operation();
      ++read;
      return outcome;
    });
    return read;
  }
  void flood(std::uint32_t from) { deliver(from, 250, Outcome::no_progress, std::size_t{1} << 20); }

  Clock::time_point now{1h};
};

// Passes bytes between each connection and a port of this machine. A connection that stalls stays open, and its bytes
// are acknowledged and thrown away.
class StallingProxy {
 public:
  explicit StallingProxy(int target) : target_(target), port_(listener_.bind_free_port()) { listener_.listen(); }
  int port() const { return port_; }
  std::size_t connections() const { return connections_.size(); }
  void stall() {
    for (Connection& connection : connections_) connection.is_stalled = true;
  }
  void pass_bytes() {
    if (pollfd waiting{listener_.descriptor(), POLLIN, 0}; ::poll(&waiting, 1, 0) == 1)
      connections_.emplace_back(::accept(listener_.descriptor(), nullptr, nullptr)).back.connect(target_);
    for (Connection& connection : connections_) {
      pass(connection.front.get(), connection.back.descriptor(), connection.is_stalled);
      pass(connection.back.descriptor(), connection.front.get(), connection.is_stalled);
    }
  }

 private:
  struct Connection {
    explicit Connection(int accepted) : front(accepted) {}
    FileDescriptor front;
    TcpSocket back;
    bool is_stalled = false;
  };
  static void pass(int from, int to, bool is_stalled) {
    char bytes[4096];
    const ssize_t size = ::recv(from, bytes, sizeof bytes, MSG_DONTWAIT);
    if (size > 0 && !is_stalled) ::send(to, bytes, static_cast<std::size_t>(size), MSG_NOSIGNAL);
  }

  TcpSocket listener_;
  int target_, port_;
  std::list<Connection> connections_;
};

BOOST_AUTO_TEST_SUITE(replica_links)

BOOST_FIXTURE_TEST_CASE(a_replica_is_read_only_while_it_can_pay, DearFrames) {
  BOOST_TEST(deliver(3, 100) == 10);
  BOOST_TEST(links.dropped_frames() == 90u);
  BOOST_TEST(deliver(2, 5) == 5);
  BOOST_TEST(links.throttled() == ReplicaSet().set(3));
  BOOST_TEST(latest->ended.empty());

  now += 3s;
  BOOST_TEST(deliver(3, 100) == 3);
  links.refund(TokenBuckets::kCapacity / 2);
  BOOST_TEST(deliver(3, 100) == 5);
}

BOOST_FIXTURE_TEST_CASE(a_frame_that_brings_progress_is_free, DearFrames) {
  BOOST_TEST(deliver(3, 100, Outcome::progress) == 100);
}

BOOST_FIXTURE_TEST_CASE(a_flood_ends_the_link_and_new_connections_do_not_forgive_it, DearFrames) {
  flood(3);
  BOOST_TEST(latest->ended.size() == 1u);
  BOOST_TEST(latest->ended.at(3).count() == 10'000);

  links.close();
  open(now += 4s);
  BOOST_TEST(latest->ended.at(3).count() == 6000);
  latest->reopen(3);
  links.renew(servers, {1});
  BOOST_TEST(deliver(3, 1) == 0);
}

BOOST_FIXTURE_TEST_CASE(a_new_key_under_the_same_id_has_no_debt, DearFrames) {
  flood(3);
  servers.at(ReplicaId(3)).key = {{1}};
  open(now);
  BOOST_TEST(deliver(3, 100) == 10);
}

BOOST_AUTO_TEST_CASE(replace_link_makes_a_new_connection_after_its_pause) {
  Group group;
  auto& zero = group.nodes[0];
  const auto client = group.client(group.client_keys[0], zero.client_port);
  const auto say = [&](std::string_view text) {
    client->send(ReplicaId(0), as_bytes(text));
    BOOST_REQUIRE(group.until([&] { return zero.heard_client(text); }));
    return zero.from_clients.back().route.routing_id;
  };
  const Bytes first_route = say("first");

  client->replace_link(ReplicaId(0), {});
  BOOST_TEST(client->open_links().none());
  BOOST_TEST(client->closed_links().none());
  BOOST_TEST(say("second") != first_route);

  const Clock::time_point paused = Clock::now();
  client->replace_link(ReplicaId(0), 300ms);
  say("third");
  BOOST_TEST(Clock::now() >= paused + 300ms);
}

// The sockets are real. The client's clock is not, so that the test need not wait for the pings.
BOOST_AUTO_TEST_CASE(a_link_that_stalls_behind_a_proxy_is_replaced) {
  Group group;
  auto& zero = group.nodes[0];
  StallingProxy proxy(zero.client_port);
  Clock::time_point now{1h};
  ReplicaLinks links;
  const ReplicaLinks::Servers servers{{ReplicaId(0), {endpoint(proxy.port()), zero.config.keys.public_key}}};
  BOOST_REQUIRE(!links.open({nullptr, group.client_keys[0], servers, {}}, to_bytes("ping"), now));
  int answers = 0;
  const auto run = [&] {
    proxy.pass_bytes();
    for (const Received& ping : std::exchange(zero.from_clients, {})) zero.transport->reply(ping.route, ping.frame);
    links.poll(now, {}, [&](ReplicaId, ByteView) {
      ++answers;
      return Outcome::no_progress;
    });
  };
  const auto answers_a_ping = [&] {
    BOOST_REQUIRE(group.until([&] { return links.open_links().any(); }, run));
    now += LinkWatch::kFirstPingAfter;
    return group.until([&, before = answers] { return answers > before; }, run);
  };
  for (int ping = 0; ping < 2 * LinkWatch::kFewestPings; ++ping) BOOST_REQUIRE(answers_a_ping());
  BOOST_TEST(proxy.connections() == 1u);

  proxy.stall();
  for (int second = 0; second < 5; ++second) {
    now += 1s;
    run();
  }
  BOOST_REQUIRE(links.open_links().none());
  BOOST_TEST(answers_a_ping());
  BOOST_TEST(proxy.connections() == 2u);
  BOOST_TEST(links.take_reopened() == ReplicaSet().set(0));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::replica_links_test
