// Two replicas' transports over 127.0.0.1, honest clients, and sockets made by hand.
#pragma once

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "net/transport/transport.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/channel_pair.hpp"

namespace breakwater::testing {

inline auto open_and_listen(const ReplicaTransportConfig& config) {
  auto transport = ReplicaTransport::prepare(config);
  if (const auto error = transport ? (*transport)->listen() : std::nullopt) transport = std::unexpected(*error);
  return transport;
}

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

inline constexpr auto kTimeout = 60s;  // limit for a condition to come true; a correct transport never reaches it

inline sockaddr_in loopback(int port, const char* host = "127.0.0.1") {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  ::inet_pton(AF_INET, host, &address.sin_addr);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  return address;
}

// A TCP socket of the test's own; closed at the end of its scope.
class TcpSocket {
 public:
  TcpSocket() : fd_(::socket(AF_INET, SOCK_STREAM, 0)) { BOOST_REQUIRE(fd_ >= 0); }
  ~TcpSocket() { ::close(fd_); }
  TcpSocket(const TcpSocket&) = delete;
  TcpSocket& operator=(const TcpSocket&) = delete;

  int descriptor() const { return fd_; }
  int bind_free_port(const char* host = "127.0.0.1", int port = 0) {
    sockaddr_in address = loopback(port, host);
    socklen_t size = sizeof(address);
    BOOST_REQUIRE(::bind(fd_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    BOOST_REQUIRE(::getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    return ntohs(address.sin_port);
  }
  void listen() { BOOST_REQUIRE(::listen(fd_, 1) == 0); }
  void connect(int port) {
    const sockaddr_in address = loopback(port);
    BOOST_REQUIRE(::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0);
  }
  // False if the other side does not accept the connection at once.
  bool try_to_connect(int port, const char* host = "127.0.0.1") {
    const timeval timeout{0, 200'000};
    ::setsockopt(fd_, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    const sockaddr_in address = loopback(port, host);
    return ::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
  }
  void send(ByteView bytes) { static_cast<void>(::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL)); }
  // Sends as much as the kernel takes at once. Destroying the socket then resets the connection.
  void flood(ByteView bytes) {
    const linger at_once{1, 0};
    ::setsockopt(fd_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    static_cast<void>(::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
  }
  // True if the other side has closed the connection. Discards any data that came before.
  bool has_ended() {
    char output[512];
    ssize_t size;
    do size = ::recv(fd_, output, sizeof output, MSG_DONTWAIT);
    while (size > 0);
    return size == 0 || (errno != EAGAIN && errno != EINTR);
  }

 private:
  int fd_;
};

inline std::string endpoint(int port) { return "tcp://127.0.0.1:" + std::to_string(port); }

// Ports that were free a moment ago. Another program may take one before us: Group tries again.
inline std::vector<int> free_ports(std::size_t count) {
  std::vector<TcpSocket> held(count);
  std::vector<int> ports;
  for (TcpSocket& socket : held) ports.push_back(socket.bind_free_port());
  return ports;
}

struct Received {
  std::uint32_t from;
  Bytes frame;
  ClientRoute route;                    // of a client's frame
  std::uint32_t settings_checksum = 0;  // of a replica's frame
};

struct TestReplica {
  ReplicaTransportConfig config;
  int replica_port = 0, client_port = 0;
  std::unique_ptr<ReplicaTransport> transport;
  std::vector<Received> from_replicas, from_clients;

  std::size_t poll(std::chrono::milliseconds timeout, std::size_t max_frames = 64) {
    return transport->poll(
        timeout, max_frames,
        [&](const FromReplica& from, ByteView frame) {
          from_replicas.push_back({from.replica.value, Bytes(frame.begin(), frame.end()), {}, from.settings_checksum});
        },
        [&](const FromClient& from, ByteView frame) {
          from_clients.push_back({from.client.value, Bytes(frame.begin(), frame.end()), from.route});
        });
  }
  bool heard_client(std::string_view text) const { return heard(from_clients, text); }
  bool heard_replica(std::string_view text) const { return heard(from_replicas, text); }

 private:
  static bool heard(const std::vector<Received>& list, std::string_view text) {
    return std::ranges::any_of(list, [&](const Received& item) { return as_text(item.frame) == text; });
  }
};

// Two replicas that know each other and the clients 10 and 11.
struct Group {
  TransportKeyPair client_keys[2] = {new_transport_key_pair(), new_transport_key_pair()};
  TestReplica nodes[2];

  explicit Group(int handshake_ms = TransportLimits{}.handshake_ms) : handshake_ms_(handshake_ms) {
    for (int attempt = 0; attempt < 20 && !open(); ++attempt) {
    }
    BOOST_REQUIRE(nodes[0].transport);
    BOOST_REQUIRE(nodes[1].transport);
  }

  bool open() {
    const std::vector<int> ports = free_ports(4);
    for (std::uint32_t id = 0; id < 2; ++id) {
      TestReplica& node = nodes[id];
      node.replica_port = ports[2 * id];
      node.client_port = ports[2 * id + 1];
      node.config = {};
      node.config.keys = new_transport_key_pair();
      node.config.bind_replicas = endpoint(node.replica_port);
      node.config.bind_clients = endpoint(node.client_port);
      node.config.limits.client_message_bytes = 64 << 10;
      node.config.limits.handshake_ms = handshake_ms_;
      node.config.clients = {{ClientId(10), client_keys[0].public_key}, {ClientId(11), client_keys[1].public_key}};
    }
    for (std::uint32_t id = 0; id < 2; ++id) {
      const TestReplica& other = nodes[1 - id];
      nodes[id].config.peers = {{ReplicaId(1 - id), {endpoint(other.replica_port), other.config.keys.public_key}}};
    }
    return start(0) && start(1);
  }

  bool start(std::size_t id) {
    auto opened = open_and_listen(nodes[id].config);
    if (!opened) return false;
    nodes[id].transport = std::move(*opened);
    return true;
  }

  // A client that talks to replica 0, at the port that `port` names.
  std::shared_ptr<ClientTransport> client(const TransportKeyPair& keys, int port, TransportLimits limits = {},
                                          std::shared_ptr<ClientIo> io = nullptr) {
    ClientTransportConfig config;
    config.io = std::move(io);
    config.keys = keys;
    config.servers = {{ReplicaId(0), {endpoint(port), nodes[0].config.keys.public_key}}};
    config.limits = limits;
    auto opened = ClientTransport::open(std::move(config));
    BOOST_REQUIRE(opened.has_value());
    const std::shared_ptr<ClientTransport> made = std::move(*opened);
    clients_.push_back(made);
    return made;
  }

  // Polls both replicas, lets clients shake hands, and calls `again`, until `done` holds.
  // The transport may drop any frame, so `again` should resend.
  template <class Done, class Again>
  bool until(const Done& done, const Again& again) {
    const auto deadline = Clock::now() + kTimeout;
    while (!done()) {
      if (Clock::now() > deadline) return false;
      again();
      for (const auto& known : clients_) {
        if (const auto alive = known.lock()) ClientTransport::wait_any({alive.get()}, 0ms);
      }
      for (TestReplica& node : nodes) {
        if (node.transport) node.poll(5ms);
      }
    }
    return true;
  }
  template <class Done>
  bool until(const Done& done) {
    return until(done, [] {});
  }

  // Checks that an honest client and replica 1 can still exchange frames with replica 0.
  void check_still_works() {
    const auto honest = client(client_keys[1], nodes[0].client_port);
    nodes[0].from_clients.clear();
    nodes[0].from_replicas.clear();
    std::size_t answered = 0, heard = 0;
    const auto again = [&] {
      honest->send(ReplicaId(0), as_bytes("still there?"));
      nodes[1].transport->send(ReplicaId(0), as_bytes("vote"));
      for (; answered < nodes[0].from_clients.size(); ++answered) {
        nodes[0].transport->reply(nodes[0].from_clients[answered].route, as_bytes("yes"));
      }
      honest->poll(1ms, [&](ReplicaId, ByteView frame) { heard += as_text(frame) == "yes"; });
    };
    BOOST_TEST(until([&] { return heard > 0 && nodes[0].heard_replica("vote"); }, again));
  }

 private:
  int handshake_ms_;
  std::vector<std::weak_ptr<ClientTransport>> clients_;
};

// Flushes a client's frames without waiting for an answer.
inline void let_go(ClientTransport& client) {
  client.poll(0ms, [](ReplicaId, ByteView) {});
}

// A client of replica 0 that reads only when it is told to, and may send any bytes inside TLS.
struct RawClient {
  RawClient(Group& group, const TransportKeyPair& keys)
      : identity(keys.secret_key), channel(Channel::Role::client, identity, [](const auto&) { return true; }, 1 << 20) {
    socket.connect(group.nodes[0].client_port);
    socket.send(channel.take_output());
  }
  // Takes what has arrived, and does not answer it yet.
  void receive() {
    std::uint8_t bytes[4096];
    const ssize_t size = ::recv(socket.descriptor(), bytes, sizeof bytes, MSG_DONTWAIT);
    if (size > 0) channel.arrived({bytes, static_cast<std::size_t>(size)});
  }
  void shake_hands(Group& group) {
    const auto advance = [&] {
      receive();
      socket.send(channel.take_output());
    };
    BOOST_REQUIRE(group.until([&] { return channel.is_open(); }, advance));
  }
  void send(ByteView plain) {
    channel.write(plain);
    socket.send(channel.take_output());
  }

  const TlsIdentity identity;
  Channel channel;
  TcpSocket socket;
};

}  // namespace breakwater::testing
