// How connections begin and end, whatever their other end does.
#include <linux/filter.h>

#include <boost/test/unit_test.hpp>
#include <deque>
#include <filesystem>
#include <utility>
#include <zmq.hpp>

#include "app/node/os/scheduling.hpp"
#include "net/transport/listener.hpp"
#include "net/transport/listener_backlog.hpp"
#include "net/transport/resolver.hpp"
#include "net/transport/tcp_connection.hpp"
#include "tests/support/transport_rig.hpp"

namespace breakwater::link_test {

using namespace testing;

namespace {

// A libzmq socket that replaces replica 1 on its replica port.
struct FakePeer : Group {
  explicit FakePeer(zmq::socket_type type) : socket(context, type) {
    nodes[1].transport.reset();
    socket.set(zmq::sockopt::linger, 0);
    if (type == zmq::socket_type::router) {
      socket.set(zmq::sockopt::curve_server, true);
      socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(std::as_const(nodes[1].config.keys.secret_key.bytes)));
    }
    socket.bind(endpoint(nodes[1].replica_port));
  }
  void vote() { nodes[0].transport->send(ReplicaId(1), as_bytes("vote")); }
  // Answers whatever comes, until replica 0 has connected that many times.
  bool is_called_again_after(std::string_view answer, std::size_t times = 3) {
    std::set<std::string> routes;
    const auto serve = [&] {
      vote();
      for (zmq::message_t route, body; socket.recv(route, zmq::recv_flags::dontwait) && socket.recv(body);) {
        if (body.empty()) continue;
        heard = body.to_string();
        routes.insert(route.to_string());
        if (zmq_send(socket.handle(), route.data(), route.size(), ZMQ_SNDMORE | ZMQ_DONTWAIT) < 0) continue;
        zmq_send(socket.handle(), answer.data(), answer.size(), ZMQ_DONTWAIT);
      }
    };
    return until([&] { return routes.size() >= times; }, serve);
  }

  zmq::context_t context;
  zmq::socket_t socket;
  std::string heard;
};

}  // namespace

BOOST_AUTO_TEST_SUITE(links)

BOOST_AUTO_TEST_CASE(libzmq_understands_a_link_and_must_not_talk_back) {
  FakePeer group(zmq::socket_type::router);
  BOOST_TEST(group.is_called_again_after("back talk"));
  BOOST_TEST(group.heard.contains("vote"));
}

// Each handshake succeeds. A slow machine only adds to the time.
BOOST_AUTO_TEST_CASE(a_peer_that_hangs_up_is_called_less_and_less_often) {
  FakePeer group(zmq::socket_type::router);
  const Clock::time_point begun = Clock::now();
  BOOST_TEST(group.is_called_again_after("back talk", 10));
  BOOST_TEST((Clock::now() - begun >= 3s));
}

BOOST_AUTO_TEST_CASE(a_link_comes_back_after_any_answer) {
  for (const std::string_view answer : {"HTTP/1.1 400 Bad Request\r\n\r\n", ""}) {  // the empty one closes
    FakePeer group(zmq::socket_type::stream);
    BOOST_TEST(group.is_called_again_after(answer));
    group.socket.close();
    BOOST_REQUIRE(group.until([&] { return group.start(1); }));
    BOOST_TEST(group.until([&] { return group.nodes[1].heard_replica("vote"); }, [&] { group.vote(); }));
  }
}

// Each byte is valid so far, and the time for a handshake is long.
BOOST_AUTO_TEST_CASE(a_handshake_that_drips_is_ended) {
  Group group(600'000);
  const Bytes opening = Channel::of_client(group.client_keys[0], group.nodes[0].config.keys.public_key, 0).opening();
  TcpSocket unauthenticated_peer;
  unauthenticated_peer.connect(group.nodes[0].client_port);
  std::size_t sent = 0;
  const auto drip = [&] {
    if (sent + 1 < opening.size()) unauthenticated_peer.send({&opening[sent++], 1});
    for (const auto until = Clock::now() + 20ms; Clock::now() < until;) group.nodes[0].poll(5ms);
  };
  BOOST_TEST(group.until([&] { return unauthenticated_peer.has_ended(); }, drip));
}

// Before each turn of the replica, more unauthenticated peers arrive than it has steps for. The newest go first.
BOOST_AUTO_TEST_CASE(a_client_gets_in_while_its_own_address_floods_the_port) {
  Group group;
  Node& zero = group.nodes[0];
  const Bytes noise = Channel::of_client(new_transport_key_pair(), new_transport_key_pair().public_key, 0).opening();
  std::deque<TcpSocket> unauthenticated;
  const auto flood = [&] {
    for (int i = 0; i < 40; ++i) {
      if (unauthenticated.emplace_back().try_to_connect(zero.client_port)) unauthenticated.back().flood(noise);
    }
    while (unauthenticated.size() > 400) unauthenticated.pop_front();
  };
  BOOST_REQUIRE(group.until([&] { return zero.transport->counters().displaced_connections > 0; }, flood));
  const auto honest = group.client(group.client_keys[0], zero.client_port);
  const auto call = [&] {
    honest->send(ReplicaId(0), as_bytes("let me in"));
    let_go(*honest);
    flood();
  };
  BOOST_TEST(group.until([&] { return zero.heard_client("let me in"); }, call));
}

BOOST_AUTO_TEST_CASE(a_name_that_gets_no_answer_holds_up_no_other) {
  std::promise<void> end;
  const auto lookups = std::make_shared<std::atomic<int>>(0);
  Resolver resolver([lookups, ended = end.get_future().share()](const std::string& name) {
    if (name == "dead" && ++*lookups > 0) ended.wait();
    return "10.0.0.7";
  });
  Clock::time_point now = Clock::now();
  BOOST_TEST(
      Group().until([&] { return resolver.resolve("tcp://alive:80", now) == "tcp://10.0.0.7:80" && *lookups > 0; },
                    [&] { BOOST_TEST(!resolver.resolve("tcp://dead:80", now += 1h)); }));
  BOOST_TEST(*lookups == 1);
}

BOOST_AUTO_TEST_CASE(a_peer_is_found_by_its_name) {
  Group group;
  Node& one = group.nodes[1];
  one.transport.reset();
  one.config.peers.at(ReplicaId(0)).endpoint = "tcp://localhost:" + std::to_string(group.nodes[0].replica_port);
  BOOST_REQUIRE(group.until([&] { return group.start(1); }));
  group.check_still_works();
}

BOOST_AUTO_TEST_CASE(a_refused_connection_leaves_no_descriptor) {
  Group group;
  group.check_still_works();
  const auto descriptors = [] { return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {}); };
  const auto before = descriptors();
  for (int i = 0; i < 10; ++i) {
    TcpSocket unauthenticated_peer;
    unauthenticated_peer.connect(group.nodes[0].client_port);
    unauthenticated_peer.send(Bytes(64));  // as long as a greeting
    BOOST_REQUIRE(group.until([&] { return unauthenticated_peer.has_ended(); }));
  }
  group.check_still_works();
  BOOST_TEST(group.until([&] { return descriptors() <= before + 2; }));  // the second link may have come later
}

BOOST_AUTO_TEST_CASE(a_listener_that_falls_behind_takes_no_connections_until_it_has_caught_up) {
  zmq::context_t context;
  const TransportKeyPair keys = new_transport_key_pair();
  TransportCounters counters;
  Listener listener(context, keys, {}, {{}, kReplicaConnectionLimits, 1000, false, {kReadAheadChunksPerClient, 0}},
                    counters);
  const int port = free_ports(1).front();
  BOOST_REQUIRE(!listener.socket().listen(endpoint(port)));
  const Clock::time_point now = Clock::now();
  const auto serve = [&](std::size_t pieces) {
    listener.socket().wake();
    listener.receive(pieces);
    listener.maintain(now);
  };
  int taken = 0;
  for (; taken < 2000; ++taken) {
    TcpSocket unauthenticated_peer;
    if (!unauthenticated_peer.try_to_connect(port)) break;
    unauthenticated_peer.send(Bytes(50'000));
    if (taken % 16 == 0) serve(1);
  }
  BOOST_TEST(taken < 2000);
  BOOST_TEST(Group().until([&] { return TcpSocket().try_to_connect(port); }, [&] { serve(10'000); }));
}

// Each client is watched by its own socket, and ZeroMQ allows about a thousand sockets by default.
BOOST_AUTO_TEST_CASE(a_process_may_have_hundreds_of_clients) {
  allow_many_connections();
  Group group;
  const std::shared_ptr<ClientIo> io = make_client_io();
  std::vector<std::shared_ptr<ClientTransport>> clients;
  for (int i = 0; i < 400; ++i) {
    clients.push_back(group.client(group.client_keys[0], group.nodes[0].client_port, {}, io));
  }
}

bool may_filter_packets() {
  const TcpSocket probe;
  sock_filter pass = BPF_STMT(BPF_RET | BPF_K, UINT32_MAX);
  const sock_fprog filter{1, &pass};
  return ::setsockopt(probe.descriptor(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0 || errno != EPERM;
}

BOOST_AUTO_TEST_CASE(only_the_addresses_that_caused_a_backlog_wait) {
  ListenerBacklog backlog(32);
  for (int i = 0; i < 1000; ++i) backlog.piece_of_new_or_ended(address_of("127.0.0.9"));
  TcpSocket server_socket, culprit, other;
  const int port = server_socket.bind_free_port();
  server_socket.listen();
  block_new_connections(server_socket.descriptor(), backlog.flood_sources());
  culprit.bind_free_port("127.0.0.9");
  if (may_filter_packets()) BOOST_TEST(!culprit.try_to_connect(port));
  else
    std::puts("skipped: the filter against connection floods, because this kernel allows it only with CAP_NET_ADMIN");
  BOOST_TEST(other.try_to_connect(port));
  for (int i = 0; i < 2; ++i) backlog.piece_of_owner();  // the socket is never empty, but the backlog is gone
  BOOST_TEST(backlog.flood_sources().empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::link_test
