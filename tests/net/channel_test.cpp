// TLS in memory: who gets in, what frames may look like, and what a key change proves.
#include "net/transport/channel.hpp"

#include <openssl/ssl.h>

#include <boost/test/unit_test.hpp>

#include "net/transport/limits.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/channel_pair.hpp"

namespace breakwater::channel_test {

using namespace testing;
using Frames = std::vector<std::string>;

namespace {

Frames pass(Channel& from, Channel& to, ByteView plain, std::size_t piece = 8192) {
  from.write(plain);
  return deliver(to, from.take_output(), piece);
}

// A client of OpenSSL's own, for what a Channel never does. It shows the certificate of `shown`, and signs with `held`.
struct ForeignClient {
  ForeignClient(const TransportPublicKey& shown, const TransportSecretKey& held) {
    EVP_PKEY* const key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, held.bytes.data(), 32);
    EVP_PKEY* const public_key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, shown.bytes.data(), 32);
    X509* const certificate = X509_new();
    X509_gmtime_adj(X509_getm_notBefore(certificate), -2);
    X509_gmtime_adj(X509_getm_notAfter(certificate), -1);  // expired, which must not matter
    X509_set_pubkey(certificate, key);
    X509_sign(certificate, key, nullptr);
    BOOST_REQUIRE(SSL_use_cert_and_key(ssl, certificate, key, nullptr, 1) == 1);
    X509_set_pubkey(certificate, public_key);  // after OpenSSL has compared the two
    X509_sign(certificate, key, nullptr);
    X509_free(certificate);
    EVP_PKEY_free(key);
    EVP_PKEY_free(public_key);
    SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set1_groups_list(ssl, "X25519");  // the host's default may cost a third flight
    SSL_set_connect_state(ssl);
  }
  ~ForeignClient() {
    SSL_free(ssl);
    SSL_CTX_free(context);
  }
  void exchange(Channel& server) const {
    SSL_do_handshake(ssl);
    Bytes bytes(BIO_ctrl_pending(SSL_get_wbio(ssl)));
    BIO_read(SSL_get_wbio(ssl), bytes.data(), static_cast<int>(bytes.size()));
    server.arrived(bytes);
    bytes = server.take_output();
    BIO_write(SSL_get_rbio(ssl), bytes.data(), static_cast<int>(bytes.size()));
  }

  // Returns the overhead that the server reports for all that this client has written since its handshake.
  std::size_t overhead_at(Channel& server) const {
    Bytes bytes(BIO_ctrl_pending(SSL_get_wbio(ssl)));
    BIO_read(SSL_get_wbio(ssl), bytes.data(), static_cast<int>(bytes.size()));
    deliver(server, bytes);
    return server.take_overhead();
  }
  void write(ByteView bytes) const { SSL_write(ssl, bytes.data(), static_cast<int>(bytes.size())); }

  SSL_CTX* context = SSL_CTX_new(TLS_client_method());
  SSL* ssl = SSL_new(context);
};

}  // namespace

BOOST_AUTO_TEST_SUITE(channel)

BOOST_AUTO_TEST_CASE(frames_of_any_size_arrive_whole_in_order_and_aligned) {
  ChannelPair pair;
  BOOST_TEST(pair.client.is_from(ChannelPair::identity(true).public_key()));
  BOOST_TEST(pair.server.is_from(ChannelPair::identity(false).public_key()));
  Frames frames;
  Bytes plain;
  for (const std::size_t size : {1u, 7u, 8u, 9u, 16'376u, 16'384u, 3u, 1u << 20, 5u, 70'000u}) {
    append_frame(plain, as_bytes(frames.emplace_back(size, static_cast<char>(size % 251))));
  }
  for (const std::size_t piece : {13u, 8192u, 1u << 22}) {
    BOOST_TEST(pass(pair.client, pair.server, plain, piece) == frames);
    BOOST_TEST(pass(pair.server, pair.client, plain, piece) == frames);
    BOOST_TEST(pair.server.partial_bytes() == 0u);
  }
  plain = framed("odd");
  append_frame(plain, as_bytes("second"), 7);
  pair.client.write(plain);
  pair.server.arrived(pair.client.take_output());
  pair.server.next_frame();
  const Channel::Frame second = pair.server.next_frame().value();
  BOOST_TEST(second.settings_checksum == 7);
  BOOST_TEST(reinterpret_cast<std::uintptr_t>(second.bytes.data()) % 8 == 0);
}

BOOST_AUTO_TEST_CASE(a_correct_peer_causes_no_overhead) {
  for (const std::size_t piece : {13u, 8192u, 1u << 22}) {
    ChannelPair pair;
    for (const std::size_t size : {1u, 16'368u, 16'376u, 16'377u, 32'760u, 70'000u}) {
      for (const int frames : {1, 3}) {
        Bytes plain;
        for (int i = 0; i < frames; ++i) append_frame(plain, Bytes(size));
        pair.client.write(plain);
        pass(pair.client, pair.server, framed("next"), piece);
        pass(pair.server, pair.client, plain, piece);
      }
    }
    pair.client.change_key(TlsIdentity(new_transport_secret_key()));
    deliver(pair.server, pair.client.take_output(), piece);
    BOOST_TEST(pair.server.take_last_overhead() == 0u);
    BOOST_TEST(pair.client.take_last_overhead() == 0u);
  }
}

BOOST_AUTO_TEST_CASE(what_no_frame_pays_for_is_overhead) {
  struct Case {
    const char* name;
    std::size_t at_least;
    void (*send)(const ForeignClient&);
  };
  static constexpr auto dribble = [](const ForeignClient& client, ByteView bytes) {
    for (std::size_t at = 0; at < bytes.size(); ++at) client.write(bytes.subspan(at, 1));
  };
  const std::vector<Case> cases = {
      {"a frame in records of one byte", 999 * kRecordCost,
       [](const ForeignClient& client) { dribble(client, framed(std::string(992, 'x'))); }},
      {"a frame that never ends", 1000 * kRecordCost,
       [](const ForeignClient& client) { dribble(client, ByteView(framed(std::string(2000, 'x'))).first(1000)); }},
      {"small records after many frames in one record", 600 * kRecordCost,
       [](const ForeignClient& client) {
         Bytes frames;
         for (int i = 0; i < 1000; ++i) append_frame(frames, as_bytes("x"));
         client.write(frames);
         dribble(client, framed(std::string(992, 'x')));
       }},
      {"padding", 16'000,
       [](const ForeignClient& client) {
         SSL_set_block_padding(client.ssl, SSL3_RT_MAX_PLAIN_LENGTH);
         client.write(framed("x"));
       }},
      {"a key update", 8 * kRecordCost,
       [](const ForeignClient& client) {
         SSL_key_update(client.ssl, SSL_KEY_UPDATE_NOT_REQUESTED);
         client.write(framed("x"));
       }},
      {"bytes after the end of the channel", 50'000,
       [](const ForeignClient& client) {
         SSL_shutdown(client.ssl);
         BIO_write(SSL_get_wbio(client.ssl), Bytes(50'000).data(), 50'000);
       }},
  };
  const TransportKeyPair keys = new_transport_key_pair();
  for (const Case& one : cases) {
    const ForeignClient client(keys.public_key, keys.secret_key);
    Channel server(Channel::Role::server, ChannelPair::identity(true), [](const auto&) { return true; }, 1 << 20);
    for (int flight = 0; flight < 2; ++flight) client.exchange(server);
    BOOST_REQUIRE(server.is_open());
    one.send(client);
    const std::size_t overhead = client.overhead_at(server);
    BOOST_TEST(overhead >= one.at_least, one.name << ": " << overhead);
  }
}

BOOST_AUTO_TEST_CASE(a_frame_that_is_cut_off_is_overhead) {
  ChannelPair pair;
  pass(pair.client, pair.server, ByteView(framed(std::string(100'000, 'x'))).first(65'536));
  BOOST_TEST(pair.server.take_overhead() == 0u);
  BOOST_TEST(pair.server.take_last_overhead() == 65'536u);
}

BOOST_AUTO_TEST_CASE(a_handshake_in_many_records_fails) {
  constexpr std::size_t kHeader = SSL3_RT_HEADER_LENGTH;
  for (const std::size_t size : {1u, 16u}) {
    ChannelPair pair(0);
    const Bytes hello = pair.client.take_output();
    for (std::size_t at = kHeader; at < hello.size(); at += size) {
      const ByteView part = ByteView(hello).subspan(at, std::min(size, hello.size() - at));
      pair.server.arrived(Writer()
                              .raw(ByteView(hello).first(kHeader - 2))
                              .u8(0)
                              .u8(static_cast<std::uint8_t>(part.size()))
                              .raw(part)
                              .bytes());
    }
    BOOST_TEST(pair.server.is_broken() == (size == 1));
  }
}

BOOST_AUTO_TEST_CASE(a_frame_that_is_too_large_is_refused_by_its_header) {
  ChannelPair pair(ChannelPair::kFlights, 100);
  BOOST_TEST(pass(pair.client, pair.server, framed(std::string(100, 'x'))).size() == 1u);
  pass(pair.client, pair.server, Writer().u32(101).u32(0).bytes());
  BOOST_TEST(pair.server.is_broken());
}

BOOST_AUTO_TEST_CASE(no_frame_is_changed_repeated_or_sent_back) {
  for (const std::string_view attack : {"change", "repeat", "send back"}) {
    ChannelPair pair;
    pair.client.write(framed("vote"));
    Bytes bytes = pair.client.take_output();
    if (attack == "change") bytes[10] ^= 1;
    if (attack == "repeat") BOOST_TEST(deliver(pair.server, bytes).size() == 1u);
    Channel& victim = attack == "send back" ? pair.client : pair.server;
    BOOST_TEST(deliver(victim, bytes).empty(), attack);
    BOOST_TEST(victim.is_broken(), attack);
  }
}

BOOST_AUTO_TEST_CASE(both_sides_refuse_another_key) {
  const TlsIdentity stranger(new_transport_secret_key());
  const TlsIdentity &of_client = ChannelPair::identity(false), &of_server = ChannelPair::identity(true);
  for (const bool is_server_false : {false, true}) {
    Channel client(Channel::Role::client, is_server_false ? of_client : stranger, ChannelPair::only(of_server), 100);
    Channel server(Channel::Role::server, is_server_false ? stranger : of_server, ChannelPair::only(of_client), 100);
    for (int round = 0; round < 2; ++round) {
      deliver(server, client.take_output());
      deliver(client, server.take_output());
    }
    BOOST_TEST(client.is_broken());
    BOOST_TEST(server.is_broken());
  }
}

BOOST_AUTO_TEST_CASE(a_certificate_counts_only_with_its_secret_key) {
  const TransportKeyPair admitted = new_transport_key_pair();
  for (const bool has_secret : {true, false}) {
    const ForeignClient client(admitted.public_key, has_secret ? admitted.secret_key : new_transport_secret_key());
    bool was_shown = false;
    const auto accepts = [&](const TransportPublicKey& key) { return was_shown = key == admitted.public_key; };
    Channel server(Channel::Role::server, ChannelPair::identity(true), accepts, 100);
    client.exchange(server);
    client.exchange(server);
    BOOST_TEST(was_shown);
    BOOST_TEST(server.is_from(admitted.public_key) == has_secret);
    for (int i = 0; i < 16 && has_secret; ++i) {  // a key update costs far more than its bytes
      SSL_key_update(client.ssl, SSL_KEY_UPDATE_NOT_REQUESTED);
      client.exchange(server);
    }
    BOOST_TEST(server.is_broken());
  }
}

BOOST_AUTO_TEST_CASE(a_recorded_handshake_opens_nothing) {
  ChannelPair pair(0), other(0);
  for (int round = 0; round < 2; ++round) {
    const Bytes flight = pair.client.take_output();
    for (Channel* server : {&pair.server, &other.server}) deliver(*server, flight);
    deliver(pair.client, pair.server.take_output());
  }
  BOOST_TEST(pair.server.is_open());
  BOOST_TEST(other.server.is_broken());
}

BOOST_AUTO_TEST_CASE(after_a_key_change_frames_belong_to_the_new_key_alone) {
  ChannelPair pair;
  for (int flight = 0; flight < 4; ++flight) {
    Channel &sender = pair.sender(flight), &receiver = pair.sender(flight + 1);
    const TransportPublicKey before = receiver.claimed_key();
    const TlsIdentity next(new_transport_secret_key());
    sender.write(framed("old"));
    sender.change_key(next);
    BOOST_TEST(!receiver.is_from(next.public_key()));
    BOOST_TEST(pass(sender, receiver, framed("new")) == (Frames{"old", "", "new"}));
    BOOST_TEST(!receiver.is_from(before));
    BOOST_TEST(receiver.is_from(next.public_key()));
  }
}

// The thief has the server's old key, and a connection of his own to the server.
BOOST_AUTO_TEST_CASE(a_key_change_holds_only_on_its_connection_and_in_its_direction) {
  const TlsIdentity next(new_transport_secret_key());
  for (const bool is_sent_back : {false, true}) {
    ChannelPair genuine, stolen;
    genuine.server.write(framed("x"));
    genuine.server.change_key(next);
    genuine.client.arrived(genuine.server.take_output());
    const ByteView first = genuine.client.next_frame().value().bytes;
    const Bytes key_change(first.data() + 8, first.data() + 8 + 8 + 32 + 64);  // it follows in the same buffer
    Channel& victim = is_sent_back ? genuine.server : stolen.client;
    BOOST_TEST(pass(is_sent_back ? genuine.client : stolen.server, victim, key_change) == Frames{""});
    BOOST_TEST(victim.claimed_key() == next.public_key());
    BOOST_TEST(!victim.is_from(next.public_key()));
    BOOST_TEST(victim.is_broken());
  }
}

BOOST_AUTO_TEST_CASE(a_key_is_not_proved_twice) {
  ChannelPair pair;
  pair.client.change_key(TlsIdentity(new_transport_secret_key()));
  pair.client.change_key(ChannelPair::identity(false));
  deliver(pair.server, pair.client.take_output());
  BOOST_TEST(pair.server.is_broken());
}

BOOST_AUTO_TEST_CASE(a_connection_carries_only_so_many_key_changes) {
  ChannelPair pair;
  const TlsIdentity next(new_transport_secret_key());
  for (int change = 1; change <= kMaxKeyChanges + 1; ++change) {
    pair.client.change_key(next);
    deliver(pair.server, pair.client.take_output());
    const bool is_too_many = change > kMaxKeyChanges;
    BOOST_TEST(pair.server.is_broken() == is_too_many);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::channel_test
