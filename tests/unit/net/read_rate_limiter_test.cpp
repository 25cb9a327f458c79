// How fast clients are read: the buckets, and the connections that wait for them.
#include "net/transport/read_rate_limiter.hpp"

#include <boost/test/unit_test.hpp>
#include <cstring>
#include <set>
#include <thread>
#include <utility>

#include "net/transport/channel.hpp"
#include "net/transport/listener.hpp"
#include "tests/support/transport_rig.hpp"

namespace breakwater::read_rate_limiter_test {

using namespace testing;

BOOST_AUTO_TEST_SUITE(read_rate_limiter)

namespace {

constexpr std::uint32_t kGreedy = 1, kModest = 100;

// What clients send in each tenth of a second; a client that has to wait sends nothing.
struct Fixture {
  ReadRateLimiter limiter;
  ReadRateLimiter::Clock::time_point now{1h};
  std::map<std::uint32_t, std::uint64_t> read;

  Fixture() { limiter.arrived({}, now); }
  void pass(const std::map<std::uint32_t, std::uint64_t>& sent) {
    std::map<std::uint32_t, std::uint64_t> arrived;
    for (const auto& [client, bytes] : sent) {
      if (!limiter.is_throttled(client)) arrived[client] = bytes;
    }
    for (const auto& [client, bytes] : arrived) read[client] += bytes;
    now += 100ms;
    limiter.arrived(arrived, now);
  }
};

}  // namespace

BOOST_AUTO_TEST_CASE(a_client_alone_may_send_a_window_of_large_requests_at_once) {
  Fixture fixture;
  fixture.pass({{kGreedy, kReadBurstBytes / 2}});
  BOOST_TEST(!fixture.limiter.is_throttled(kGreedy));
  fixture.pass({{kGreedy, kReadBurstBytes / 2}});
  BOOST_TEST(fixture.limiter.is_throttled(kGreedy));
  for (int i = 0; i < 100 && fixture.limiter.is_throttled(kGreedy); ++i) fixture.pass({});
  BOOST_TEST(!fixture.limiter.is_throttled(kGreedy));
}

BOOST_AUTO_TEST_CASE(one_that_floods_is_read_at_its_rate_limit) {
  Fixture fixture;
  constexpr int kSeconds = 60;
  for (int i = 0; i < 10 * kSeconds; ++i) fixture.pass({{kGreedy, kReadBurstBytes / 4}});
  BOOST_TEST(fixture.read[kGreedy] <= kSeconds * kReadOfClientPerS + kReadBurstBytes);
  BOOST_TEST(fixture.read[kGreedy] >= kSeconds * kReadOfClientPerS / 2);
}

BOOST_AUTO_TEST_CASE(many_that_flood_share_one_rate_limit_and_leave_the_modest_alone) {
  Fixture fixture;
  std::map<std::uint32_t, std::uint64_t> sent{{kModest, 50'000}};
  for (std::uint32_t i = 0; i < 60; ++i) sent[kGreedy + i] = kReadBurstBytes / 16;
  constexpr int kSeconds = 120;
  for (int i = 0; i < 10 * kSeconds; ++i) {
    fixture.pass(sent);
    BOOST_REQUIRE(!fixture.limiter.is_throttled(kModest));
  }
  std::uint64_t all = 0;
  for (const auto& [client, bytes] : fixture.read) all += bytes;
  BOOST_TEST(all <= kSeconds * kReadOfClientsPerS + 5 * kReadBurstBytes);  // each may send a bit before it is told
}

// Refused frames are charged to their sender alone, not to the budget that all clients share.
BOOST_AUTO_TEST_CASE(a_penalized_client_keeps_no_other_waiting) {
  Fixture fixture;
  for (std::uint32_t i = 0; i < 500; ++i) {
    for (std::uint64_t k = 0; k <= 2 * kPenalizedFramesBurst; ++k) fixture.limiter.penalize(kGreedy + 1000 + i);
  }
  int waited = 0;
  for (; waited == 0 || fixture.limiter.is_throttled(kGreedy + 1000); ++waited) {
    for (int k = 0; k < 100; ++k) fixture.limiter.penalize(kModest);
    fixture.pass({{kModest, 50'000}});
    BOOST_REQUIRE(!fixture.limiter.is_throttled(kModest));
    BOOST_REQUIRE(waited < 100);
  }
  BOOST_TEST(waited > 10);
}

// With real sockets, frames that have to wait arrive late, and none is lost. A busy machine may not carry enough bytes
// to cause a wait, so the test also penalizes the sender.
BOOST_AUTO_TEST_CASE(a_client_that_sends_too_fast_waits_and_loses_nothing) {
  Group group;
  Node& zero = group.nodes[0];
  const auto greedy = group.client(group.client_keys[0], zero.client_port);
  const auto modest = group.client(group.client_keys[1], zero.client_port);
  Bytes frame(60'000, 1);
  std::uint32_t sent = 0;
  std::set<std::uint32_t> arrived;
  bool was_modest_heard = false;
  const auto take = [&] {
    was_modest_heard |= zero.heard_client("meanwhile");
    for (const Received& item : std::exchange(zero.from_clients, {})) {
      if (item.frame.size() != frame.size()) continue;
      std::uint32_t number = 0;
      std::memcpy(&number, item.frame.data(), sizeof number);
      arrived.insert(number);
    }
  };
  const auto send_more = [&] {
    take();
    for (std::uint64_t i = 0; i < kPenalizedFramesBurst && !arrived.empty(); ++i)
      zero.transport->penalize(ClientId(10));
    for (; sent < arrived.size() + 200; ++sent) {  // the client can queue this many
      std::memcpy(frame.data(), &sent, sizeof sent);
      greedy->send(ReplicaId(0), frame);
      let_go(*greedy);
    }
  };
  BOOST_REQUIRE(group.until([&] { return zero.transport->counters().slowed_clients > 0; }, send_more));
  modest->send(ReplicaId(0), as_bytes("meanwhile"));
  let_go(*modest);
  BOOST_TEST(group.until([&] { return was_modest_heard; }, take));
  BOOST_TEST(group.until([&] { return arrived.size() == sent; }, take), arrived.size() << " of " << sent);
  BOOST_TEST(zero.transport->counters().displaced_connections == 0u);
}

BOOST_AUTO_TEST_CASE(a_penalized_client_has_to_wait) {
  Group group;
  Node& zero = group.nodes[0];
  const auto greedy = group.client(group.client_keys[0], zero.client_port);
  const auto modest = group.client(group.client_keys[1], zero.client_port);
  const auto flood = [&] {
    greedy->send(ReplicaId(0), as_bytes("again"));
    let_go(*greedy);
    for (const Received& item : std::exchange(zero.from_clients, {})) {
      for (std::uint64_t i = 0; i < kPenalizedFramesBurst; ++i) zero.transport->penalize(ClientId(item.from));
    }
  };
  BOOST_REQUIRE(group.until([&] { return zero.transport->counters().slowed_clients > 0; }, flood));
  modest->send(ReplicaId(0), as_bytes("meanwhile"));
  let_go(*modest);
  BOOST_TEST(group.until([&] { return zero.heard_client("meanwhile"); }));
}

namespace {

// Replica 1, played by hand on a connection to replica 0.
struct ByzantinePeer {
  explicit ByzantinePeer(Group& group)
      : channel(Channel::of_client(group.nodes[1].config.keys, group.nodes[0].config.keys.public_key, 0)) {
    socket.connect(group.nodes[0].replica_port);
    socket.send(channel.opening());
    const auto shake_hands = [&] {
      std::uint8_t bytes[512];
      const ssize_t size = ::recv(socket.descriptor(), bytes, sizeof bytes, MSG_DONTWAIT);
      if (size > 0) channel.arrived({bytes, static_cast<std::size_t>(size)});
      while (channel.has_step()) socket.send(channel.step());
    };
    BOOST_REQUIRE(group.until([&] { return channel.is_open(); }, shake_hands));
  }
  // Replica 0 reads meanwhile. Stops early if it has closed the connection, or makes its peer wait.
  void send(Node& zero, ByteView bytes) {
    while (!bytes.empty() && zero.transport->counters().slowed_peers == 0 && !socket.has_ended()) {
      const ssize_t sent = ::send(socket.descriptor(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent > 0) bytes = bytes.subspan(static_cast<std::size_t>(sent));
      zero.poll(0ms);
    }
  }

  TcpSocket socket;
  Channel channel;
};

}  // namespace

// None of these bytes reaches the replica as a frame, so only the transport can count them.
BOOST_AUTO_TEST_CASE(a_peer_whose_bytes_give_no_frame_has_to_wait) {
  for (const std::string_view offence : {"other rules", "forged", "unfinished"}) {
    Group group;
    Node& zero = group.nodes[0];
    group.nodes[1].transport.reset();
    FramePack pack(1 << 20, zero.config.rules + (offence == "other rules" ? 1 : 0));
    pack.add(Bytes(15'000'000, 1));
    ByzantinePeer peer(group);
    Bytes sealed = peer.channel.seal(pack.bytes());
    if (offence == "forged") sealed.back() ^= 1;
    if (offence == "unfinished") sealed.pop_back();
    peer.send(zero, sealed);
    ::shutdown(peer.socket.descriptor(), SHUT_WR);
    BOOST_TEST(group.until([&] { return zero.transport->counters().slowed_peers > 0; }), offence);
    BOOST_TEST(zero.from_replicas.empty());
  }
}

// The replica looks at what arrived over a connection that has just ended.
BOOST_AUTO_TEST_CASE(a_client_that_reconnects_is_read_as_before) {
  Group group;
  Node& zero = group.nodes[0];
  for (int i = 0; i < 10; ++i) {
    const std::string text = "number " + std::to_string(i);
    auto client = group.client(group.client_keys[0], zero.client_port);
    client->send(ReplicaId(0), as_bytes(text));
    let_go(*client);
    BOOST_REQUIRE(group.until([&] { return zero.heard_client(text); }));
    const auto weighed = Clock::now() + 150ms;
    group.until([&] { return Clock::now() > weighed; });
    client.reset();
    group.nodes[1].poll(150ms);  // replica 0 is not polled, so it weighs the client before it sees the disconnect
    zero.poll(0ms);
  }
  BOOST_TEST(zero.transport->counters().slowed_clients == 0u);
}

// Each connection ends before the listener looks. The listener's clock stands still, so the machine's speed does not
// matter.
BOOST_AUTO_TEST_CASE(new_connections_do_not_help_a_client_that_sends_too_fast) {
  zmq::context_t context;
  const TransportKeyPair keys = new_transport_key_pair(), sender_keys = new_transport_key_pair();
  const std::string message(1 << 20, 'x');
  TransportCounters counters;
  Listener listener(context, keys, {},
                    {{{sender_keys.public_key, kGreedy}}, kClientConnectionLimits, message.size(), true, {128, 0}},
                    counters);
  const int port = free_ports(1).front();
  BOOST_REQUIRE(!listener.socket().listen(endpoint(port)));
  const Clock::time_point now = Clock::now();
  for (std::uint64_t sent = 0; sent < kReadBurstBytes * 5 / 8; sent += message.size()) {
    RawDealer greedy;
    greedy.use_curve(sender_keys, keys.public_key);
    greedy.connect(port);
    greedy.send({message});
    const Clock::time_point deadline = Clock::now() + kTimeout;
    for (std::size_t pieces = SIZE_MAX; !listener.receive(pieces); listener.socket().wake()) {
      if (Clock::now() > deadline) BOOST_FAIL("a message did not come");
      listener.maintain(now);
      std::this_thread::yield();
    }
  }
  listener.maintain(now + kPollInterval);
  BOOST_TEST(counters.slowed_clients == 1u);
}

BOOST_AUTO_TEST_CASE(unfinished_messages_are_bounded_in_total) {
  zmq::context_t context;
  const TransportKeyPair keys = new_transport_key_pair(), peer = new_transport_key_pair();
  const std::string message(kMaxPartialMessageBytes + (8 << 20), 'x');
  TransportCounters counters;
  Listener listener(context, keys, {},
                    {{{peer.public_key, kGreedy}}, kReplicaConnectionLimits, message.size(), false, {128, 0}},
                    counters);
  const int port = free_ports(1).front();
  BOOST_REQUIRE(!listener.socket().listen(endpoint(port)));
  RawDealer greedy;
  greedy.use_curve(peer, keys.public_key);
  greedy.connect(port);
  greedy.send({message});
  const Clock::time_point deadline = Clock::now() + kTimeout;
  Clock::duration skipped{};  // makes the listener look after every few pieces
  for (std::size_t pieces = 8; counters.displaced_connections == 0; listener.socket().wake()) {
    if (Clock::now() > deadline || listener.receive(pieces)) BOOST_FAIL("the connection was not closed in time");
    if (pieces == 0) {
      skipped += kPollInterval;
      pieces = 8;
    }
    listener.maintain(Clock::now() + skipped);
  }
  BOOST_TEST(counters.malformed_frames == 0u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::read_rate_limiter_test
