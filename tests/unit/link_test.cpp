// Connections that this side opens, and what their other end may do.
#include <boost/test/unit_test.hpp>
#include <utility>
#include <zmq.hpp>

#include "node/scheduling.hpp"
#include "tests/support/transport_rig.hpp"

namespace breakwater {

using namespace testing;

namespace {

// A socket of libzmq on the replica port of replica 1, in its place.
struct StandIn : Group {
  explicit StandIn(zmq::socket_type type) : socket(context, type) {
    nodes[1].transport.reset();
    socket.set(zmq::sockopt::linger, 0);
    if (type == zmq::socket_type::router) {
      socket.set(zmq::sockopt::curve_server, true);
      socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(std::as_const(nodes[1].config.keys.secret_key.bytes)));
    }
    socket.bind(endpoint(nodes[1].replica_port));
  }
  void vote() { nodes[0].transport->send(ReplicaId(1), as_bytes("vote")); }
  // Answers whatever comes, until replica 0 has connected three times.
  bool is_called_again_after(std::string_view answer) {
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
    return until([&] { return routes.size() >= 3; }, serve);
  }

  zmq::context_t context;
  zmq::socket_t socket;
  std::string heard;
};

}  // namespace

BOOST_AUTO_TEST_SUITE(links)

BOOST_AUTO_TEST_CASE(libzmq_understands_a_link_and_must_not_talk_back) {
  StandIn group(zmq::socket_type::router);
  BOOST_TEST(group.is_called_again_after("back talk"));
  BOOST_TEST(group.heard.contains("vote"));
}

BOOST_AUTO_TEST_CASE(a_link_comes_back_after_any_answer) {
  for (const std::string_view answer : {"HTTP/1.1 400 Bad Request\r\n\r\n", ""}) {  // the empty one closes
    StandIn group(zmq::socket_type::stream);
    BOOST_TEST(group.is_called_again_after(answer));
    group.socket.close();
    BOOST_REQUIRE(group.until([&] { return group.start(1); }));
    BOOST_TEST(group.until([&] { return group.nodes[1].heard_replica("vote"); }, [&] { group.vote(); }));
  }
}

// Each is watched by a socket of its own, and ZeroMQ allows a thousand of them unless it is told otherwise.
BOOST_AUTO_TEST_CASE(a_process_may_have_hundreds_of_desks) {
  allow_many_connections();
  Group group;
  const std::shared_ptr<ClientIo> io = make_client_io();
  std::vector<std::shared_ptr<ClientTransport>> desks;
  for (int i = 0; i < 400; ++i) {
    desks.push_back(group.client(group.client_keys[0], group.nodes[0].client_port, {}, io));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater
