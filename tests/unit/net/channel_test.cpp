// The encrypted channel against a hostile peer. transport_test.cpp and link_test.cpp check that libzmq understands it.
#include "net/transport/channel.hpp"

#include <boost/test/unit_test.hpp>
#include <functional>

#include "net/transport/handshake_queue.hpp"

namespace breakwater::channel_test {
namespace {

constexpr std::size_t kLimit = 100'000, kGreetingBytes = 64;

Bytes answer_of(Channel& channel, ByteView bytes) {
  for (const std::uint8_t& byte : bytes) channel.arrived({&byte, 1});
  return channel.has_step() ? channel.step() : Bytes();
}

Bytes command(const Writer& body) { return Writer().u8(6).ordered_u64(body.size()).raw(body.bytes()).take(); }

BoxKey::Nonce nonce(std::string_view prefix, ByteView rest) {
  return BoxKey::Nonce::from(Writer().raw(as_bytes(prefix)).raw(rest).bytes()).value();
}

struct Pair {
  Pair() { client.arrived(server.opening()); }
  // `change` gets each of the four commands on its way.
  bool shake_hands(const std::function<void(int, Bytes&)>& change = [](int, Bytes&) {}) {
    Bytes bytes = hello;
    for (int step = 0; step < 4; ++step) {
      change(step, bytes);
      bytes = answer_of(step % 2 == 0 ? server : client, bytes);
    }
    return client.is_open() && server.is_open();
  }
  // A WELCOME with any content, as the owner of the server's key can make it.
  Bytes welcome(ByteView text) const {
    const auto transient = TransportPublicKey::from(ByteView(hello).subspan(kGreetingBytes + 2 + 80, 32)).value();
    const Bytes rest(16, 1);
    const Bytes box = BoxKey::between(transient, server_keys.secret_key)->seal(nonce("WELCOME-", rest), text);
    return command(Writer().raw(as_bytes("\x07WELCOME")).raw(rest).raw(box));
  }

  TransportKeyPair client_keys = new_transport_key_pair(), server_keys = new_transport_key_pair();
  Channel client = Channel::of_client(client_keys, server_keys.public_key, kLimit);
  Channel server = Channel::of_server(server_keys, kLimit);
  Bytes hello = client.opening();
  Bytes buffer;
};

BOOST_AUTO_TEST_SUITE(channel)

BOOST_FIXTURE_TEST_CASE(a_renewal_changes_the_key_in_both_directions, Pair) {
  BOOST_REQUIRE(shake_hands());
  Channel stolen_server = server, stolen_client = client;  // a thief has read the key of the connection
  const Bytes late_answer = server.seal(Bytes(5000));
  server_keys = new_transport_key_pair();
  const Bytes offer = server.offer_renewal();
  BOOST_TEST(answer_of(server, client.seal(Bytes(5000))).empty());
  client.expect_renewal(server_keys.public_key);
  BOOST_TEST(answer_of(client, late_answer).empty());
  answer_of(client, answer_of(server, answer_of(client, offer)));
  BOOST_REQUIRE((client.is_open() && server.is_open()));
  for (auto [receiver, sender, thief] :
       {std::tuple(&client, &server, &stolen_server), {&server, &client, &stolen_client}}) {
    receiver->arrived(sender->seal(as_bytes("new")));
    BOOST_TEST(receiver->next_message(buffer).has_value());
    for (int i = 0; i < 10; ++i) thief->seal({});  // so that its nonce is high enough
    receiver->arrived(thief->seal(as_bytes("old")));
    Channel copy_of_receiver = *receiver;
    BOOST_TEST((!copy_of_receiver.next_message(buffer) && copy_of_receiver.is_broken()));
  }
}

BOOST_FIXTURE_TEST_CASE(a_server_without_the_new_key_cannot_renew, Pair) {
  BOOST_REQUIRE(shake_hands());
  client.expect_renewal(new_transport_key_pair().public_key);
  const Bytes offer = server.offer_renewal();
  BOOST_TEST(answer_of(server, answer_of(client, offer)).empty());
  BOOST_TEST((server.is_broken() && !client.is_open()));
}

BOOST_FIXTURE_TEST_CASE(an_offer_waits_for_the_client_and_nothing_may_follow_it, Pair) {
  BOOST_REQUIRE(shake_hands());
  client.arrived(server.offer_renewal());
  BOOST_TEST((!client.next_message(buffer) && client.is_open()));
  Channel patient = client;
  patient.expect_renewal(server_keys.public_key);
  BOOST_TEST(patient.has_step());
  client.arrived(Bytes(1));
  BOOST_TEST((!client.next_message(buffer) && client.is_broken()));
}

BOOST_FIXTURE_TEST_CASE(messages_of_any_size_arrive_and_leave_no_memory_behind, Pair) {
  BOOST_REQUIRE(shake_hands());
  BOOST_TEST((server.peer() == client_keys.public_key));
  for (const std::size_t size : {0UL, 1UL, 222UL, 223UL, kLimit}) {
    const Bytes message(size, 7), sealed = client.seal(message);
    for (const std::uint8_t& byte : sealed) {
      if (server.next_message(buffer)) BOOST_FAIL("a message before its end");
      server.arrived({&byte, 1});
    }
    BOOST_TEST(std::ranges::equal(server.next_message(buffer).value(), message));
  }
  BOOST_TEST(!server.next_message(buffer));
  BOOST_TEST(server.held_bytes() < kLimit / 4);
}

BOOST_FIXTURE_TEST_CASE(a_message_that_is_too_large_is_refused_by_its_header, Pair) {
  BOOST_REQUIRE(shake_hands());
  server.arrived(ByteView(client.seal(Bytes(kLimit + 1))).first(9));
  BOOST_TEST(!server.next_message(buffer));
  BOOST_TEST(server.is_broken());
}

BOOST_FIXTURE_TEST_CASE(no_message_is_changed_repeated_or_sent_back, Pair) {
  BOOST_REQUIRE(shake_hands());
  const Bytes sealed = client.seal(as_bytes("vote"));
  const auto is_taken = [&](Channel& channel, ByteView bytes) {
    channel.arrived(bytes);
    return channel.next_message(buffer).has_value();
  };
  for (std::size_t bit = 0; bit < 8 * sealed.size(); ++bit) {
    Bytes changed = sealed;
    changed[bit / 8] ^= static_cast<std::uint8_t>(1 << bit % 8);
    Channel copy = server;
    BOOST_TEST(!is_taken(copy, changed), "bit " << bit);
  }
  BOOST_TEST(!is_taken(client, sealed));
  BOOST_TEST(is_taken(server, sealed));
  BOOST_TEST(!is_taken(server, sealed));
}

BOOST_AUTO_TEST_CASE(no_handshake_survives_a_changed_byte_or_a_short_command) {
  for (int step = 0; step < 4; ++step) {
    const std::size_t first = step == 0 ? kGreetingBytes + 2 + 80 : 0;  // after the padding of HELLO
    for (std::size_t at = first, size = at + 1; at < size; ++at) {
      BOOST_TEST(!Pair().shake_hands([&](int now, Bytes& bytes) {
        if (now != step) return;
        size = bytes.size();
        bytes[at] ^= 1;
      }));
      if (step == 0 || at < 9) continue;
      BOOST_TEST(!Pair().shake_hands([&](int now, Bytes& bytes) {
        if (now == step) bytes = command(Writer().raw(ByteView(bytes).first(at).subspan(step == 2 ? 9 : 2)));
      }));
    }
  }
}

BOOST_FIXTURE_TEST_CASE(a_renewal_command_out_of_turn_breaks_the_channel, Pair) {
  struct State {
    const char* name;
    Channel channel;
    std::string_view accepts = "";
  };
  std::vector<State> states{{"a new client", client}, {"a new server", server}};
  states.back().channel.arrived(ByteView(hello).first(kGreetingBytes));
  BOOST_REQUIRE(shake_hands([&](int step, Bytes&) {
    if (step == 2) states.push_back({"a server in its handshake", server});
    if (step == 3) states.push_back({"a client in its handshake", client});
  }));
  states.push_back({"an open server", server});
  states.push_back({"an open client", client, "OFFER"});
  const Bytes offer = server.offer_renewal();
  states.push_back({"a server that has offered", server, "RENEW"});
  client.expect_renewal(server_keys.public_key);
  states.push_back({"a client that expects an offer", client, "OFFER"});
  const Bytes renew = answer_of(client, offer);
  states.push_back({"a client that has answered the offer", client});

  const std::pair<std::string_view, Bytes> commands[] = {{"OFFER", offer}, {"RENEW", renew}};
  for (const State& state : states) {
    for (const auto& [name, bytes] : commands) {
      Channel copy = state.channel;
      answer_of(copy, bytes);
      copy.next_message(buffer);
      BOOST_TEST(copy.is_broken() == (name != state.accepts), name << " to " << state.name);
    }
  }
}

BOOST_AUTO_TEST_CASE(a_channel_opens_only_with_a_key_that_the_server_has) {
  const TransportKeyPair own = new_transport_key_pair(), server = new_transport_key_pair(),
                         other = new_transport_key_pair(), anonymous = new_transport_key_pair();
  struct Case {
    const char* name;
    const TransportKeyPair &client, &expected_server;
    bool admits_anonymous, opens;
  };
  const Case cases[] = {
      {"the server's key", own, server, true, true},
      {"another server's key", own, other, true, false},
      {"an anonymous client that knows the server's key", anonymous, server, true, true},
      {"the anonymous key on both sides", anonymous, anonymous, true, true},
      {"the anonymous key at a server without it", anonymous, anonymous, false, false},
      {"the anonymous server key with a client's own key", own, anonymous, true, false},
  };
  for (const Case& c : cases) {
    Pair pair;
    pair.client = Channel::of_client(c.client, c.expected_server.public_key, kLimit);
    pair.server = Channel::of_server(server, kLimit, c.admits_anonymous ? &anonymous : nullptr);
    pair.hello = pair.client.opening();
    pair.client.arrived(pair.server.opening());
    BOOST_TEST(pair.shake_hands() == c.opens, c.name);
    BOOST_TEST(pair.server.is_broken() == !c.opens, c.name);
  }
}

BOOST_FIXTURE_TEST_CASE(a_welcome_has_one_size, Pair) {
  Channel other = client;
  BOOST_TEST(!answer_of(other, welcome(Bytes(128, 9))).empty());
  answer_of(client, welcome(Bytes(129, 9)));
  BOOST_TEST(client.is_broken());
}

BOOST_FIXTURE_TEST_CASE(a_box_needs_a_valid_key, Pair) {
  BOOST_TEST(BoxKey::between(server_keys.public_key, client_keys.secret_key).has_value());
  BOOST_TEST(!BoxKey::between(TransportPublicKey{}, client_keys.secret_key).has_value());
}

BOOST_FIXTURE_TEST_CASE(a_command_that_is_too_large_is_refused_by_its_header, Pair) {
  server.arrived(ByteView(hello).first(kGreetingBytes));
  for (const std::size_t size : {1024UL, 1025UL}) {
    Channel copy = server;
    answer_of(copy, ByteView(command(Writer().raw(Bytes(size)))).first(9));
    BOOST_TEST(copy.is_broken() == (size > 1024));
  }
}

BOOST_FIXTURE_TEST_CASE(nobody_gets_in_under_the_key_of_another, Pair) {
  client_keys.public_key = new_transport_key_pair().public_key;
  shake_hands();
  BOOST_TEST(server.is_broken());
}

BOOST_FIXTURE_TEST_CASE(a_vouch_for_another_server_is_refused, Pair) {
  server_keys.public_key = new_transport_key_pair().public_key;
  shake_hands();
  BOOST_TEST(server.is_broken());
}

BOOST_FIXTURE_TEST_CASE(a_recorded_handshake_opens_nothing, Pair) {
  Channel second = server;
  BOOST_REQUIRE(shake_hands([&](int step, Bytes& bytes) {
    if (step % 2 == 0) answer_of(second, bytes);
  }));
  BOOST_TEST(second.is_broken());
}

BOOST_FIXTURE_TEST_CASE(only_the_owner_of_a_key_can_make_a_token_and_gets_one_turn, Pair) {
  server.arrived(hello);
  BOOST_REQUIRE(server.has_step());
  BOOST_TEST((server.admission_token().value().client == TransportPublicKey{}));  // a first attempt names nobody

  client = Channel::of_client(client_keys, server_keys.public_key, kLimit, true);
  server = Channel::of_server(server_keys, kLimit);
  server.arrived(client.opening());
  BOOST_REQUIRE(server.has_step());
  const AdmissionToken admission_token = server.admission_token().value();
  const TransportKeyPair other = new_transport_key_pair();
  AdmissionTokenChecker checker;
  const AdmissionTokenChecker::Clock::time_point now{std::chrono::hours(1)};
  BOOST_TEST(
      !checker.takes({other.public_key, admission_token.transient, admission_token.box}, server_keys.secret_key, now));
  BOOST_TEST(
      !checker.takes({admission_token.client, other.public_key, admission_token.box}, server_keys.secret_key, now));
  BOOST_TEST(!AdmissionTokenChecker().takes(admission_token, other.secret_key, now));
  BOOST_TEST(checker.takes(admission_token, server_keys.secret_key, now));  // the forged ones have not used up its turn

  BOOST_TEST(!checker.takes(admission_token, server_keys.secret_key, now + std::chrono::milliseconds(999)));
  BOOST_TEST(checker.takes(admission_token, server_keys.secret_key, now + std::chrono::seconds(1)));
  checker.on_connected(admission_token.client);
  BOOST_TEST(checker.takes(admission_token, server_keys.secret_key, now + std::chrono::seconds(1)));
  BOOST_TEST(!server.step().empty());
}

BOOST_AUTO_TEST_CASE(handshakes_are_rate_limited_and_addresses_take_turns) {
  HandshakeQueue queue;
  const HandshakeQueue::Clock::time_point now{std::chrono::hours(1)};
  queue.add({"modest", false}, 0);
  for (ConnectionTable::Id id = 1; id <= 10'000; ++id) queue.add({"flood", false}, id);
  BOOST_TEST(queue.take(now).value() == 0u);
  BOOST_TEST(queue.take(now).value() == 10'000u);
  int steps = 2;
  while (queue.take(now)) ++steps;
  BOOST_TEST(steps == kHandshakeStepsPerS + 1);
}

BOOST_AUTO_TEST_CASE(slow_handshakes_get_no_more_time_than_quick_ones) {
  HandshakeQueue queue;
  const HandshakeQueue::Clock::time_point now{std::chrono::hours(1)};
  for (ConnectionTable::Id id = 1; id <= 10'000; ++id) queue.add({"flood", false}, id);
  int milliseconds = 0;
  for (; queue.take(now); ++milliseconds) queue.took(std::chrono::milliseconds(1));
  BOOST_TEST(milliseconds == 1000 / kHandshakeShare + 1);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::channel_test
