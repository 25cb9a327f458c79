// Connection floods, from one client with an admitted key or from unauthenticated peers.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <deque>

#include "net/transport/channel.hpp"
#include "tests/system/overload/attacker.hpp"

namespace breakwater::overload {

namespace {

// Keeps opening connections to each replica, and closes none. If a replica closes a connection, the desk waits a while
// before it reconnects, because another attack measures the cost of many handshakes.
class ConnectionFlood final : public Attacker {
 public:
  ConnectionFlood(const ClusterDir& cluster, const std::string& desk)
      : Attacker(cluster), cluster_(cluster), name_(desk) {
    cluster_.config.limits.reconnect_ms = kReconnectMs;
  }

  void attack_step() override {
    for (std::uint64_t due = rate_.await(); due > 0 && open_.size() < kLimit; --due) {
      open_.push_back(std::make_unique<ClusterClient>(cluster_, name_, io_));
      count_request();
      send_to_all(*open_.back(), question_);
    }
    if (++turns_ % kTurnsPerRound != 0) return;
    std::vector<ClientTransport*> transports;
    for (const auto& client : open_) transports.push_back(&client->transport());
    ClientTransport::wait_any(transports, std::chrono::milliseconds(0));  // continues or restarts the handshakes
  }

 private:
  static constexpr double kPerS = 500;  // to each replica
  static constexpr std::uint64_t kTurnsPerRound = 10;
  static constexpr int kReconnectMs = 10000;
  static constexpr std::size_t kLimit = 600;  // more than the replicas may open (tests/system/overload/main.cpp)

  ClusterDir cluster_;
  const std::string name_;
  const Bytes question_ = encode_frame(StatusQuery{false});
  const std::shared_ptr<ClientIo> io_ = make_client_io();
  std::vector<std::unique_ptr<ClusterClient>> open_;
  std::uint64_t turns_ = 0;
  FixedRate rate_{kPerS};
};

// Connects to both ports of every replica. Each connection sends a valid ClientHello and nothing more, which
// costs the replica a key exchange and a signature. The latest connections stay open and silent.
class Handshakes final : public Attacker {
 public:
  explicit Handshakes(const ClusterDir& cluster) : Attacker(cluster) {
    for (const auto& [id, replica] : cluster.config.replicas) {
      for (const std::uint16_t port : {replica.replica_port, replica.client_port}) {
        sockaddr_in place{};
        place.sin_family = AF_INET;
        place.sin_port = htons(port);
        place.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        places_.push_back(place);
      }
    }
  }
  ~Handshakes() override {
    for (const int fd : open_) ::close(fd);
  }

  void attack_step() override {
    for (std::uint64_t due = rate_.await(); due > 0; --due) begin_handshake(places_[next_++ % places_.size()]);
    for (; open_.size() > kMaxOpen; open_.pop_front()) ::close(open_.front());
  }

 private:
  static constexpr double kPerS = 4000;
  static constexpr std::size_t kMaxOpen = 10000;

  static Bytes client_hello() {
    const TlsIdentity identity(new_transport_secret_key());
    return Channel(Channel::Role::client, identity, nullptr, 0).take_output();
  }

  void begin_handshake(const sockaddr_in& place) {
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) return;
    open_.push_back(fd);
    // On loopback a connection succeeds at once, unless the listener's queue is full.
    if (::connect(fd, reinterpret_cast<const sockaddr*>(&place), sizeof place) != 0 && errno != EINPROGRESS) return;
    if (::send(fd, opening_.data(), opening_.size(), MSG_NOSIGNAL) > 0) count_request(opening_.size());
  }

  const Bytes opening_ = client_hello();
  std::vector<sockaddr_in> places_;
  std::size_t next_ = 0;
  std::deque<int> open_;
  FixedRate rate_{kPerS};
};

}  // namespace

std::unique_ptr<Attacker> make_connections(const ClusterDir& cluster, const DeskNames& desks) {
  return std::make_unique<ConnectionFlood>(cluster, desks.front());
}

std::unique_ptr<Attacker> make_handshakes(const ClusterDir& cluster, const DeskNames&) {
  return std::make_unique<Handshakes>(cluster);
}

}  // namespace breakwater::overload
