// The transport at a reconfiguration: new keys, peers, addresses and clients; anonymous peers and learners.
#include <boost/test/unit_test.hpp>
#include <deque>
#include <thread>

#include "net/transport/limits.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/transport_rig.hpp"

namespace breakwater::renewal_test {

using namespace testing;

namespace {

constexpr ReplicaId kZero{0}, kOne{1};
constexpr TransportPublicKey kAnyKey{};

// A client of replica 0 that keeps what it hears.
struct TestClient {
  std::unique_ptr<ClientTransport> transport;
  std::vector<std::string> heard;

  void say(std::string_view text) { transport->send(kZero, as_bytes(text)); }
  bool has_heard(std::string_view text) const { return std::ranges::count(heard, text) > 0; }
};

// Two connected replicas that admit anonymous peers.
struct Reconfiguration : Group {
  Reconfiguration() {
    for (std::size_t id = 0; id < 2; ++id) {
      nodes[id].transport.reset();
      nodes[id].config.anonymous = anonymous.public_key;
      nodes[id].config.settings_checksum = 7;
      BOOST_REQUIRE(until([&] { return start(id); }));
    }
    BOOST_REQUIRE(
        until([&] { return zero.transport->open_links().count() == 1 && one.transport->open_links().count() == 1; }));
  }

  TestClient& call(const TransportKeyPair& keys, const TransportPublicKey& server) {
    ClientTransportConfig config;
    config.io = io;
    config.keys = keys;
    config.servers = {{kZero, {zero.config.bind_clients, server, server == kAnyKey}}};
    return callers.emplace_back(ClientTransport::open(config).value());
  }
  TestClient& connected(const TransportKeyPair& keys, const TransportPublicKey& server) {
    TestClient& caller = call(keys, server);
    BOOST_REQUIRE(soon([&] { return caller.transport->open_links().count() == 1; }));
    return caller;
  }
  TestClient& connect_client(std::size_t which) { return connected(client_keys[which], key_of(zero)); }
  static TransportPublicKey key_of(const TestReplica& node) { return node.config.keys.public_key; }

  template <class Done>
  bool soon(const Done& done) {
    return until(done, [&] {
      for (TestClient& caller : callers) {
        ClientTransport::wait_any({caller.transport.get()}, 0ms);
        caller.transport->poll(0ms, [&](ReplicaId, ByteView frame) { caller.heard.emplace_back(as_text(frame)); });
      }
    });
  }
  void pass(Clock::duration time) {
    const Clock::time_point end = Clock::now() + time;
    soon([&] { return Clock::now() >= end; });
  }
  bool refuses_more(const TestReplica& node) {
    const std::uint64_t before = node.transport->counters().refused_handshakes;
    return soon([&] { return node.transport->counters().refused_handshakes > before; });
  }

  // Gives both replicas new keys on paper. Each takes them with renew().
  void plan_new_keys() {
    for (TestReplica& node : nodes) node.config.keys = new_transport_key_pair();
    zero.config.peers.at(kOne).key = key_of(one);
    one.config.peers.at(kZero).key = key_of(zero);
  }
  static void renew(TestReplica& node, std::string_view final_frame = "") {
    const std::optional<TransportError> error = node.transport->renew(node.config, as_bytes(final_frame));
    BOOST_REQUIRE(!error, error.value_or(TransportError{}).message);
  }
  void follow(TestClient& caller, const std::string& address) {
    BOOST_REQUIRE(!caller.transport->renew({{kZero, {address, key_of(zero)}}}));
  }

  TestReplica &zero = nodes[0], &one = nodes[1];
  const TransportKeyPair anonymous = new_transport_key_pair();
  std::shared_ptr<ClientIo> io = make_client_io();
  std::deque<TestClient> callers;
};

}  // namespace

BOOST_AUTO_TEST_SUITE(renewal)

BOOST_FIXTURE_TEST_CASE(old_keys_are_refused_in_both_directions, Reconfiguration) {
  TestClient& late = connect_client(0);
  plan_new_keys();
  renew(zero);
  zero.transport->send(kOne, as_bytes("new"));
  one.transport->send(kZero, as_bytes("old"));
  BOOST_TEST(refuses_more(one));
  BOOST_TEST(
      soon([&] { return one.transport->open_links().count() == 0 && late.transport->open_links().count() == 0; }));
  BOOST_TEST(refuses_more(zero));
  BOOST_TEST(zero.transport->open_links().count() == 0u);
  BOOST_TEST(zero.from_replicas.empty());
  BOOST_TEST(one.from_replicas.empty());
}

BOOST_FIXTURE_TEST_CASE(a_peers_old_key_is_refused_while_our_own_stays, Reconfiguration) {
  zero.config.peers.at(kOne).key = new_transport_key_pair().public_key;
  renew(zero);
  one.transport->send(kZero, as_bytes("old"));
  BOOST_TEST(refuses_more(zero));
  BOOST_TEST(zero.from_replicas.empty());
}

BOOST_FIXTURE_TEST_CASE(a_handshake_with_the_old_key_cannot_complete, Reconfiguration) {
  RawClient slow(*this, client_keys[0]);
  BOOST_REQUIRE(soon([&] {
    slow.receive();
    return slow.channel.has_output();
  }));
  plan_new_keys();
  renew(zero);
  slow.socket.send(slow.channel.take_output());
  BOOST_TEST(soon([&] { return slow.socket.has_ended(); }));
}

BOOST_FIXTURE_TEST_CASE(queued_frames_and_the_final_frame_arrive, Reconfiguration) {
  TestClient& caller = connect_client(0);
  caller.say("question");
  BOOST_REQUIRE(soon([&] { return zero.heard_client("question"); }));
  const std::string answer(3 << 20, 'a');  // more than the kernel takes at once
  zero.transport->reply(zero.from_clients.front().route, as_bytes(answer));
  zero.transport->send(kOne, as_bytes("last vote"));
  plan_new_keys();
  renew(zero, "final");
  zero.poll(100ms);
  BOOST_TEST(soon([&] { return caller.has_heard("final") && one.heard_replica("final"); }));
  BOOST_TEST(caller.heard == (std::vector<std::string>{answer, "final"}));
  BOOST_TEST(as_text(one.from_replicas.front().frame) == "last vote");
}

BOOST_FIXTURE_TEST_CASE(frames_wait_for_a_peer_that_renews_later, Reconfiguration) {
  TestClient& caller = connect_client(0);
  plan_new_keys();
  renew(one);
  caller.say("stale");
  follow(caller, zero.config.bind_clients);
  one.transport->send(kZero, as_bytes("first"));
  caller.say("request");
  pass(100ms);
  one.transport->send(kZero, as_bytes("second"));
  renew(zero);
  zero.transport->send(kOne, as_bytes("back"));
  BOOST_REQUIRE(
      soon([&] { return zero.heard_replica("second") && one.heard_replica("back") && zero.heard_client("request"); }));
  BOOST_TEST(as_text(zero.from_replicas.front().frame) == "first");
  BOOST_TEST(!zero.heard_client("stale"));
}

// The route names one connection. The client learns each new key only after the replica has sent more.
BOOST_FIXTURE_TEST_CASE(connections_go_on_under_new_keys, Reconfiguration) {
  TestClient& caller = connect_client(0);
  caller.say("before");
  BOOST_REQUIRE(soon([&] { return zero.heard_client("before"); }));
  const ClientRoute route = zero.from_clients.back().route;
  for (const std::string round : {"first", "second"}) {
    plan_new_keys();
    renew(zero, "end " + round);
    renew(one);
    zero.transport->reply(route, as_bytes(round));
    zero.transport->send(kOne, as_bytes(round));
    one.transport->send(kZero, as_bytes(round));
    BOOST_REQUIRE(soon([&] { return caller.transport->open_links().count() == 0; }));
    BOOST_TEST(caller.heard.back() == "end " + round);
    follow(caller, zero.config.bind_clients);
    BOOST_TEST(soon([&] { return caller.has_heard(round) && zero.heard_replica(round) && one.heard_replica(round); }));
  }
  for (const TestReplica& node : nodes) BOOST_TEST(node.transport->counters().refused_handshakes == 0u);
}

BOOST_FIXTURE_TEST_CASE(a_key_change_gives_a_connection_to_no_other_client, Reconfiguration) {
  RawClient both(*this, client_keys[0]);
  both.shake_hands(*this);
  both.channel.change_key(TlsIdentity(client_keys[1].secret_key));
  both.send(framed("as the other"));
  BOOST_TEST(soon([&] { return both.socket.has_ended(); }));
  BOOST_TEST(zero.from_clients.empty());
}

BOOST_FIXTURE_TEST_CASE(a_client_that_is_revoked_after_the_key_change_does_not_come_back, Reconfiguration) {
  TestClient& caller = connect_client(0);
  plan_new_keys();
  renew(zero);
  zero.transport->admit_clients({});
  follow(caller, zero.config.bind_clients);
  caller.say("request");
  BOOST_TEST(refuses_more(zero));
  BOOST_TEST(soon([&] { return caller.transport->open_links().count() == 0; }));
  BOOST_TEST(zero.from_clients.empty());
}

BOOST_FIXTURE_TEST_CASE(a_replica_that_keeps_its_old_key_is_heard_no_more, Reconfiguration) {
  TestClient& caller = connect_client(0);
  caller.say("before");
  BOOST_REQUIRE(soon([&] { return zero.heard_client("before"); }));
  plan_new_keys();
  follow(caller, zero.config.bind_clients);
  zero.transport->reply(zero.from_clients.front().route, as_bytes("trust me"));
  BOOST_TEST(refuses_more(zero));
  BOOST_TEST(caller.heard.empty());
}

BOOST_FIXTURE_TEST_CASE(frames_for_a_peer_that_never_renews_are_bounded_and_dropped, Reconfiguration) {
  plan_new_keys();
  renew(zero);
  for (int i = 0; i < 10; ++i) zero.transport->send(kOne, Bytes(1'000'000, 1));
  BOOST_TEST(zero.transport->counters().dropped_sends == 5u);
  BOOST_TEST(soon([&] { return zero.transport->counters().dropped_sends == 10; }));
}

BOOST_FIXTURE_TEST_CASE(what_is_unchanged_stays_connected, Reconfiguration) {
  TestClient& caller = connect_client(0);
  caller.say("before");
  BOOST_REQUIRE(soon([&] { return zero.heard_client("before"); }));
  renew(zero);
  follow(caller, zero.config.bind_clients);
  BOOST_TEST(zero.transport->open_links().count() == 1u);
  BOOST_TEST(caller.transport->open_links().count() == 1u);
  one.transport->send(kZero, as_bytes("vote"));
  zero.transport->reply(zero.from_clients.front().route, as_bytes("after"));
  BOOST_TEST(soon([&] { return zero.heard_replica("vote") && caller.has_heard("after"); }));
}

// The handler revokes the client between two frames of one write.
BOOST_FIXTURE_TEST_CASE(a_revoked_client_gets_its_answer_and_is_heard_no_more, Reconfiguration) {
  TestClient &revoked = connect_client(0), &other = connect_client(1);
  revoked.say("revoke me");
  revoked.say("in the same write");
  let_go(*revoked.transport);
  const auto revoke = [&](const FromClient& from, ByteView) {
    zero.transport->reply(from.route, as_bytes("done"));
    zero.transport->admit_clients({{ClientId(11), client_keys[1].public_key}});
  };
  BOOST_TEST(zero.transport->poll(kTimeout, 64, [](const FromReplica&, ByteView) {}, revoke) == 1u);
  revoked.say("later");
  other.say("still here");
  BOOST_TEST(soon([&] { return revoked.transport->open_links().count() == 0; }));
  BOOST_TEST(refuses_more(zero));
  BOOST_TEST(revoked.has_heard("done"));
  BOOST_TEST(zero.from_clients.size() == 1);
  BOOST_TEST(zero.heard_client("still here"));
  zero.transport->admit_clients({{ClientId(12), client_keys[0].public_key}});
  BOOST_TEST(
      soon([&] { return revoked.transport->open_links().count() == 1 && other.transport->open_links().count() == 0; }));
}

BOOST_FIXTURE_TEST_CASE(an_anonymous_peer_needs_no_key_of_the_replica, Reconfiguration) {
  TestClient &informed = connected(anonymous, key_of(zero)), &lost = connected(anonymous, kAnyKey);
  informed.say("informed");
  lost.say("lost");
  BOOST_REQUIRE(soon([&] { return zero.from_clients.size() == 2; }));
  for (const Received& received : zero.from_clients) BOOST_TEST(received.from == kAnonymousClient.value);
  plan_new_keys();
  renew(zero);
  zero.transport->admit_clients({});
  auto next = std::chrono::steady_clock::now();
  BOOST_REQUIRE(soon([&] {
    if (std::chrono::steady_clock::now() >= next) {  // as Discovery does; a question that comes too soon is dropped
      lost.say("chain?");
      next += 250ms;
    }
    return zero.heard_client("chain?");
  }));
  zero.transport->reply(zero.from_clients.back().route, as_bytes("chain"));
  BOOST_TEST(soon([&] { return lost.has_heard("chain"); }));
}

BOOST_FIXTURE_TEST_CASE(an_anonymous_peer_that_reads_nothing_blocks_no_other, Reconfiguration) {
  TestClient deaf = std::move(connected(anonymous, kAnyKey));
  callers.clear();  // so it is never polled again
  deaf.say("deaf");
  let_go(*deaf.transport);
  BOOST_REQUIRE(soon([&] { return zero.heard_client("deaf"); }));
  const ClientRoute jammed = zero.from_clients.back().route;
  const Bytes answer(kMaxUnreadByAnonymous / 4);
  std::size_t sent = 0;
  for (int round = 0; round < 6000; ++round, zero.transport->flush()) {
    if (!zero.transport->takes(jammed, answer.size())) continue;
    zero.transport->reply(jammed, answer);
    sent += answer.size();
  }
  BOOST_TEST(sent < std::size_t{32} << 20);  // what the kernel holds
  TestClient& late = connected(anonymous, kAnyKey);
  late.say("chain?");
  BOOST_REQUIRE(soon([&] { return zero.heard_client("chain?"); }));
  BOOST_TEST(zero.transport->takes(zero.from_clients.back().route, kMaxUnreadByAnonymous - 1024));
}

BOOST_FIXTURE_TEST_CASE(an_anonymous_peer_that_floods_loses_only_its_own_connection, Reconfiguration) {
  TestClient &flooder = connected(anonymous, kAnyKey), &quiet = connected(anonymous, kAnyKey);
  BOOST_TEST(soon([&] {
    for (int i = 0; i < 100; ++i) flooder.say("again");
    zero.transport->disconnect(kAnonymousClient, 1h);
    return zero.transport->counters().displaced_connections > 0;
  }));
  BOOST_TEST(zero.transport->counters().early_anonymous_frames > 500u);
  quiet.say("chain?");
  BOOST_TEST(soon([&] { return zero.heard_client("chain?"); }));
}

BOOST_FIXTURE_TEST_CASE(the_anonymous_key_does_not_open_the_replica_port, Reconfiguration) {
  TestClient& caller = call(anonymous, kAnyKey);
  follow(caller, zero.config.bind_replicas);
  caller.say("let me in");
  BOOST_TEST(refuses_more(zero));
  BOOST_TEST(caller.transport->open_links().count() == 0u);
  BOOST_TEST(zero.from_replicas.empty());
}

// Replica 1 becomes a learner that listens nowhere, and then a member again.
BOOST_FIXTURE_TEST_CASE(a_learner_asks_at_the_client_listener_and_hears_the_answers, Reconfiguration) {
  const ReplicaTransportConfig as_member = one.config;
  one.config.keys = client_keys[0];
  one.config.bind_replicas = one.config.bind_clients = "";
  one.config.peers = {{kZero, {zero.config.bind_clients, key_of(zero), true}}};
  renew(one);
  one.transport->send(kZero, Bytes(static_cast<std::size_t>(one.config.limits.client_message_bytes) + 1));
  BOOST_TEST(one.transport->counters().dropped_sends == 1u);
  one.transport->send(kZero, as_bytes("slots?"));
  BOOST_REQUIRE(soon([&] { return zero.heard_client("slots?"); }));
  BOOST_TEST(zero.from_clients.front().from == 10u);
  BOOST_TEST(!TcpSocket().try_to_connect(one.replica_port));

  const std::string large(5 << 20, 's');
  std::jthread answering([&](const std::stop_token& stop) {
    zero.transport->reply(zero.from_clients.front().route, as_bytes(large));
    while (!stop.stop_requested()) zero.poll(1ms);
  });
  BOOST_TEST(one.poll(kTimeout) == 1u);
  answering = {};
  BOOST_REQUIRE(one.heard_replica(large));
  BOOST_TEST(one.from_replicas.front().from == 0);

  for (int i = 0; i < 3; ++i) {
    zero.transport->reply(zero.from_clients.front().route, as_bytes("slot"));
    zero.transport->flush();
  }
  BOOST_TEST(one.poll(kTimeout, 1) == 1u);
  one.config = as_member;
  const auto become_member = [&](const FromReplica&, ByteView) { renew(one); };
  BOOST_TEST(one.transport->poll(kTimeout, 64, become_member, [](const FromClient&, ByteView) {}) == 1u);
  one.transport->send(kZero, as_bytes("vote"));
  BOOST_TEST(until([&] { return zero.heard_replica("vote") && one.heard_replica("welcome"); },
                   [&] { zero.transport->send(kOne, as_bytes("welcome")); }));
}

BOOST_FIXTURE_TEST_CASE(a_peer_that_answers_is_not_admitted_as_a_replica, Reconfiguration) {
  zero.config.peers.at(kOne) = {one.config.bind_clients, key_of(one), true};
  renew(zero);
  one.transport->send(kZero, as_bytes("vote"));
  BOOST_TEST(refuses_more(zero));
  BOOST_TEST(zero.from_replicas.empty());
}

// The replicas' listener gets another port. The clients' listener keeps its port, and opens to every interface.
BOOST_FIXTURE_TEST_CASE(listeners_move, Reconfiguration) {
  TestClient& caller = connect_client(0);
  plan_new_keys();
  zero.config.bind_replicas = one.config.peers.at(kZero).endpoint = endpoint(free_ports(1).front());
  zero.config.bind_clients = "tcp://0.0.0.0:" + std::to_string(zero.client_port);
  renew(one);
  one.transport->send(kZero, as_bytes("vote"));
  pass(50ms);
  renew(zero, "final");
  zero.poll(100ms);
  BOOST_TEST(soon([&] { return zero.heard_replica("vote"); }));
  BOOST_TEST(!TcpSocket().try_to_connect(zero.replica_port));
  BOOST_TEST(soon([&] { return caller.transport->open_links().count() == 0; }));
  follow(caller, "tcp://127.0.0.2:" + std::to_string(zero.client_port));
  caller.say("found you");
  BOOST_TEST(soon([&] { return zero.heard_client("found you"); }));
}

BOOST_FIXTURE_TEST_CASE(a_port_in_use_is_reported_and_can_be_tried_again, Reconfiguration) {
  std::optional<TcpSocket> holder(std::in_place);
  zero.config.bind_clients = endpoint(holder->bind_free_port());
  holder->listen();
  BOOST_TEST(zero.transport->renew(zero.config, {}).value().message.starts_with("cannot listen on"));
  holder.reset();
  renew(zero);
  connect_client(0);
}

BOOST_FIXTURE_TEST_CASE(many_clients_and_anonymous_peers_follow_at_once, Reconfiguration) {
  for (int i = 0; i < 64; ++i) call(client_keys[0], key_of(zero));
  BOOST_REQUIRE(soon([&] {
    return std::ranges::all_of(callers, [](TestClient& c) { return c.transport->open_links().count() == 1; });
  }));
  plan_new_keys();
  for (TestClient& caller : callers) follow(caller, zero.config.bind_clients);
  pass(50ms);
  renew(zero);
  for (int i = 0; i < 64; ++i) call(anonymous, kAnyKey);
  for (TestClient& caller : callers) caller.say("here");
  BOOST_TEST(soon([&] { return zero.from_clients.size() == callers.size(); }));
  BOOST_TEST(zero.transport->counters().displaced_connections == 0u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::renewal_test
