#include "net/transport/server/zmq_sockets.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>
#include <zmq.hpp>

#include "core/assert.hpp"
#include "net/transport/server/borrowed_socket.hpp"

namespace breakwater {

namespace {

using Route = StreamSocket::Route;
using Piece = StreamSocket::Piece;

template <class Call>
int uninterrupted(Call call) {
  int rc;
  do {
    rc = call();
  } while (rc < 0 && zmq_errno() == EINTR);
  return rc;
}

bool send_part(zmq::socket_t& socket, zmq::message_t& part, int flags) {
  return uninterrupted([&] { return zmq_msg_send(part.handle(), socket.handle(), ZMQ_DONTWAIT | flags); }) >= 0;
}

bool receive_part(zmq::socket_t& socket, zmq::message_t& part) {
  return uninterrupted([&] { return zmq_msg_recv(part.handle(), socket.handle(), ZMQ_DONTWAIT); }) >= 0;
}

template <class Make>
auto with_system_errors(const Make& make) try {
  return make();
} catch (const zmq::error_t& error) {
  throw std::system_error(error.num(), std::generic_category());
}

// What a listening and a connecting socket have in common.
template <class Interface>
class ZmqStream : public Interface {
 public:
  // ZeroMQ checks its capacity at the route, so it then accepts the bytes too. Do nothing between the two parts: if the
  // peer closes then, libzmq 4.3.5 reports success, and never releases the bytes.
  bool send(Route route, Write& write) override {
    this->wake();  // a send may consume the signal
    std::array<std::uint8_t, kRouteBytes> name{};
    const auto number = static_cast<Number>(route);
    std::memcpy(&name[1], &number, sizeof number);
    zmq::message_t first(name.data(), name.size());

    // ZeroMQ frees the bytes on its I/O thread once they are written, or on any thread if it drops them.
    auto* const held = new Write(std::move(write));
    const auto release = [](void*, void* hint) { delete static_cast<Write*>(hint); };
    zmq::message_t bytes(held->bytes().data(), held->bytes().size(), release, held);
    if (send_part(socket_, first, ZMQ_SNDMORE) && send_part(socket_, bytes, 0)) return true;
    write = std::move(*held);
    return false;
  }

 protected:
  ZmqStream(zmq::context_t& context, const TransportLimits& limits) : socket_(context, zmq::socket_type::stream) {
    constexpr int kBacklog = 512, kPiecesAhead = 128;  // of 8 KiB, so a whole batch
    this->input_.descriptor = socket_.get(zmq::sockopt::fd);
    socket_.set(zmq::sockopt::linger, limits.linger_ms);
    socket_.set(zmq::sockopt::sndhwm, std::max(limits.high_water_mark, kMinHighWaterMark));
    // libzmq 4.3.5 drops the report of a disconnect if the queue is exactly at this mark, so our own limits must bound
    // the state that we keep for connections.
    socket_.set(zmq::sockopt::rcvhwm, kPiecesAhead);
    socket_.set(zmq::sockopt::tcp_keepalive, 1);
    socket_.set(zmq::sockopt::tcp_keepalive_idle, kKeepAliveIdleS);
    socket_.set(zmq::sockopt::tcp_keepalive_intvl, kKeepAliveIntervalS);
    socket_.set(zmq::sockopt::tcp_keepalive_cnt, kKeepAliveProbes);
    socket_.set(zmq::sockopt::tcp_maxrt, kUnacknowledgedMs);
    socket_.set(zmq::sockopt::backlog, kBacklog);
  }

  // A piece without bytes marks the start or the end of a connection. ZeroMQ does not report every end.
  std::optional<Piece> receive_any() {
    this->input_.is_set = this->input_.is_set && receive_part(socket_, piece_);
    if (!this->input_.is_set) return std::nullopt;
    BW_ASSERT(piece_.size() == kRouteBytes);  // ZeroMQ makes it, not the peer
    Number number = 0;
    std::memcpy(&number, piece_.data<std::uint8_t>() + 1, sizeof number);
    BW_ASSERT(receive_part(socket_, piece_));
    return Piece{Piece::Kind::bytes, number, {piece_.data<std::uint8_t>(), piece_.size()}};
  }
  // Empty if the peer was gone at once.
  std::string_view host_of_last_piece() {
    const char* const peer = zmq_msg_gets(piece_.handle(), "Peer-Address");
    return peer == nullptr ? "" : peer;
  }
  BorrowedSocket socket_of_last_piece(std::string_view own_port) {
    return {zmq_msg_get(piece_.handle(), ZMQ_SRCFD), host_of_last_piece(), own_port};
  }

  zmq::socket_t socket_;

 private:
  // ZeroMQ's routing id is a zero byte followed by the connection's number.
  using Number = std::uint32_t;
  static constexpr std::size_t kRouteBytes = 1 + sizeof(Number);

  zmq::message_t piece_;
};

class ZmqConnector final : public ZmqStream<Connector> {
 public:
  ZmqConnector(zmq::context_t& context, const TransportLimits& limits, bool only_sends)
      : ZmqStream(context, limits), events_(context, zmq::socket_type::pair), only_sends_(only_sends) {
    // Each connection gets its own route and queues, so that no bytes leak into the next connection.
    socket_.set(zmq::sockopt::immediate, true);
    socket_.set(zmq::sockopt::reconnect_ivl, -1);
    const std::string endpoint = "inproc://events-" + to_hex(random_bytes(16));
    events_.set(zmq::sockopt::linger, 0);
    events_.set(zmq::sockopt::rcvhwm, 0);  // with a limit, the I/O thread would wait for this thread
    if (zmq_socket_monitor(socket_.handle(), endpoint.c_str(), ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED) != 0)
      throw zmq::error_t();
    events_.connect(endpoint);
    end_.descriptor = events_.get(zmq::sockopt::fd);
  }
  ~ZmqConnector() override { zmq_socket_monitor(socket_.handle(), nullptr, 0); }

  bool connect(const std::string& address, std::uint16_t port) override {
    has_ended();  // discard the events of the previous connection
    wake();
    const std::string endpoint = tcp_endpoint(address, port);
    abandoned_ = endpoint == endpoint_ ? "" : endpoint_;
    endpoint_ = endpoint;
    phase_ = Phase::connecting;
    socket_.set(zmq::sockopt::ipv6, address.contains(':'));
    return uninterrupted([&] { return zmq_connect(socket_.handle(), endpoint.c_str()); }) == 0;
  }

  void disconnect() override {
    uninterrupted([&] { return zmq_disconnect(socket_.handle(), endpoint_.c_str()); });
    phase_ = Phase::idle;
    wake();
  }

  bool has_ended() override {
    end_.is_set = false;
    bool is_reported = false;
    // ZeroMQ may report the end of an attempt that we gave up after the next has begun.
    for (zmq::message_t event, endpoint; receive_part(events_, event) && receive_part(events_, endpoint);)
      is_reported |= endpoint.to_string_view() != abandoned_;
    return is_reported;
  }

  // It skips the left-over bytes of earlier connections, of which the high-water mark bounds the number.
  std::optional<Piece> receive() override {
    while (std::optional<Piece> piece = receive_any()) {
      if (phase_ == Phase::connected && piece->route == route_)
        return piece->bytes.empty() ? Piece{Piece::Kind::end, route_} : piece;
      if (phase_ != Phase::connecting || piece->route == route_ || !piece->bytes.empty()) continue;

      phase_ = Phase::connected;
      route_ = piece->route;
      tcp_ = socket_of_last_piece("");
      if (only_sends_) tcp_.discard_at_close();
      return Piece{Piece::Kind::start, route_};
    }
    return std::nullopt;
  }

  std::optional<std::chrono::microseconds> round_trip() const override { return tcp_.round_trip(); }

 private:
  enum class Phase : std::uint8_t { idle, connecting, connected };

  zmq::socket_t events_;
  const bool only_sends_;
  Phase phase_ = Phase::idle;
  std::string endpoint_;
  std::string abandoned_;  // the endpoint of the previous connect(), unless it was the same
  Route route_ = 0;
  BorrowedSocket tcp_;
};

class ZmqAcceptor final : public ZmqStream<Acceptor> {
 public:
  ZmqAcceptor(zmq::context_t& context, const TransportLimits& limits) : ZmqStream(context, limits) {}

  int bind(const std::string& address, std::uint16_t port) override {
    wake();
    socket_.set(zmq::sockopt::ipv6, address.contains(':') || address == "*");
    const std::string endpoint = tcp_endpoint(address, port);
    if (uninterrupted([&] { return zmq_bind(socket_.handle(), endpoint.c_str()); }) != 0) return zmq_errno();
    endpoints_.push_back(socket_.get(zmq::sockopt::last_endpoint));
    port_ = std::to_string(port);
    return 0;
  }

  void unbind() override {
    for (const std::string& endpoint : std::exchange(endpoints_, {}))
      uninterrupted([&] { return zmq_unbind(socket_.handle(), endpoint.c_str()); });
    wake();
  }

  std::optional<Piece> receive() override {
    std::optional<Piece> piece = receive_any();
    if (!piece || !piece->bytes.empty()) return piece;
    const Route route = piece->route;
    if (open_.erase(route) + closed_.erase(route) + shut_down_.erase(route) > 0) return Piece{Piece::Kind::end, route};

    open_.emplace(route, socket_of_last_piece(port_)).first->second.discard_at_close();
    return Piece{Piece::Kind::start, route, as_bytes(host_of_last_piece())};
  }

  void close(Route route) override {
    if (auto node = open_.extract(route)) closed_.insert(std::move(node));
  }

  void maintain(Clock::time_point now) override {
    constexpr std::chrono::seconds kShutdownTimeout{10};  // ZeroMQ reports a close within this time, or never
    for (const auto& [route, tcp] : std::exchange(closed_, {})) {
      tcp.shut_down();
      shut_down_.emplace(route, now);
    }
    if (now < next_expiry_) return;
    next_expiry_ = now + kPollInterval;
    std::erase_if(shut_down_, [&](const auto& entry) { return now - entry.second > kShutdownTimeout; });
  }

 private:
  std::vector<std::string> endpoints_;  // by ZeroMQ's own names
  std::string port_;
  std::map<Route, BorrowedSocket> open_;
  // maintain() shuts these sockets down, after the pending input is read. By then we know which ones were already gone,
  // so we leave a new connection with a reused descriptor alone.
  std::map<Route, BorrowedSocket> closed_;
  std::map<Route, Clock::time_point> shut_down_;  // when we shut each down; until ZeroMQ reports its end
  Clock::time_point next_expiry_;
};

}  // namespace

// ZeroMQ can abort while it starts its threads, so this first checks that the process has descriptors to spare.
ZmqSockets::ZmqSockets() {
  std::array<int, 32> spare;
  for (int& descriptor : spare) descriptor = ::eventfd(0, EFD_CLOEXEC);
  const int error = std::ranges::min(spare) < 0 ? errno : 0;
  for (const int descriptor : spare) {
    if (descriptor >= 0) ::close(descriptor);
  }
  if (error != 0) throw std::system_error(error, std::generic_category(), "too few descriptors are free");
  with_system_errors([&] {
    context_ = std::make_unique<zmq::context_t>();
    const zmq::socket_t first(*context_, zmq::socket_type::pair);  // starts the threads
  });
}

ZmqSockets::~ZmqSockets() = default;

std::unique_ptr<Acceptor> ZmqSockets::make_acceptor(const TransportLimits& limits) {
  return with_system_errors([&] { return std::make_unique<ZmqAcceptor>(*context_, limits); });
}

std::unique_ptr<Connector> ZmqSockets::make_connector(const TransportLimits& limits, bool only_sends) {
  return with_system_errors([&] { return std::make_unique<ZmqConnector>(*context_, limits, only_sends); });
}

}  // namespace breakwater
