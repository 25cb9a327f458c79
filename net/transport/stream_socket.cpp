#include "net/transport/stream_socket.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <thread>

#include "core/assert.hpp"
#include "net/transport/resolver.hpp"

namespace breakwater {

namespace {

constexpr int kBacklog = 512;
// Close a connection whose bytes are not acknowledged, so that a healed partition does not wait for TCP's back-off.
constexpr int kUnacknowledgedMs = 10000;
constexpr int kMinHighWaterMark = 4;  // a handshake must fit
// A route is a zero byte followed by its number.
constexpr std::size_t kRouteBytes = 1 + sizeof(StreamSocket::Route);

template <class Call>
int uninterrupted(Call call) {
  int rc;
  do {
    rc = call();
  } while (rc < 0 && zmq_errno() == EINTR);
  return rc;
}

bool send_part(zmq::socket_t& socket, zmq::message_t part, int flags) {
  return uninterrupted([&] { return zmq_msg_send(part.handle(), socket.handle(), ZMQ_DONTWAIT | flags); }) >= 0;
}

bool receive_part(zmq::socket_t& socket, zmq::message_t& part) {
  return uninterrupted([&] { return zmq_msg_recv(part.handle(), socket.handle(), ZMQ_DONTWAIT); }) >= 0;
}

struct OutgoingBuffer {
  Bytes bytes;
  std::shared_ptr<Receiver> receiver;
  std::size_t cost() const { return bytes.size() + 256; }  // includes the overhead of ZeroMQ and the allocator
};

// Runs on the I/O thread when ZeroMQ has written the bytes, or on any thread when ZeroMQ discards them.
void free_buffer(void*, void* hint) {
  const std::unique_ptr<OutgoingBuffer> outgoing(static_cast<OutgoingBuffer*>(hint));
  if (outgoing->receiver != nullptr) outgoing->receiver->remove(outgoing->cost());
}

std::string fix_of(int error) {
  switch (error) {
    case EADDRINUSE: return "choose another --base-port or stop the program that holds it";
    case EACCES: return "choose a port of 1024 or above";
    default: return "give this replica a host and port of this machine in cluster.toml";
  }
}

// ZeroMQ binds to addresses, not names. If the host is a name, bind to every IPv4 interface.
std::string bind_address(const std::string& endpoint) {
  const std::optional<std::string> name = host_name_in(endpoint);
  if (!name) return endpoint;
  return (*name == "localhost" ? "tcp://127.0.0.1" : "tcp://0.0.0.0") + endpoint.substr(endpoint.rfind(':'));
}

}  // namespace

std::optional<TransportError> limits_error(const TransportLimits& limits) {
  // ZeroMQ reads zero as "no limit", and we always want a limit.
  if (limits.high_water_mark < 1) return TransportError{"the limit high_water_mark must be 1 or more in cluster.toml"};
  if (limits.replica_message_bytes < 1 || limits.client_message_bytes < 1) {
    return TransportError{"the limits of message bytes must be 1 or more in cluster.toml"};
  }
  if (limits.handshake_ms < 1 || limits.linger_ms < 0) {
    return TransportError{"the limit handshake_ms must be 1 or more, and linger_ms 0 or more, in cluster.toml"};
  }
  return std::nullopt;
}

TransportError setup_error(const zmq::error_t& error) {
  return {fmt::format("cannot set up ZeroMQ: {}; check the limits in cluster.toml and the open-file limit (ulimit -n)",
                      error.what())};
}

std::string tcp_endpoint(const std::string& host, std::uint16_t port) {
  const bool is_bare_v6 = host.contains(':') && !host.starts_with('[');
  return is_bare_v6 ? fmt::format("tcp://[{}]:{}", host, port) : fmt::format("tcp://{}:{}", host, port);
}

StreamSocket::StreamSocket(zmq::context_t& context, const TransportLimits& limits, Options options)
    : socket_(context, zmq::socket_type::stream),
      events_(context, zmq::socket_type::pair),
      input_{socket_.get(zmq::sockopt::fd)},
      end_{events_.get(zmq::sockopt::fd)} {
  socket_.set(zmq::sockopt::affinity, options.io_thread);
  socket_.set(zmq::sockopt::linger, limits.linger_ms);
  socket_.set(zmq::sockopt::sndhwm, std::max(limits.high_water_mark, kMinHighWaterMark));
  socket_.set(zmq::sockopt::rcvhwm, options.pieces_ahead);
  socket_.set(zmq::sockopt::sndbuf, options.kernel_buffer);
  socket_.set(zmq::sockopt::rcvbuf, options.kernel_buffer);
  socket_.set(zmq::sockopt::tcp_keepalive, 1);
  socket_.set(zmq::sockopt::tcp_keepalive_idle, 10);
  socket_.set(zmq::sockopt::tcp_keepalive_intvl, 5);
  socket_.set(zmq::sockopt::tcp_keepalive_cnt, 3);
  socket_.set(zmq::sockopt::tcp_maxrt, kUnacknowledgedMs);
  socket_.set(zmq::sockopt::backlog, kBacklog);
}

StreamSocket::~StreamSocket() { zmq_socket_monitor(socket_.handle(), nullptr, 0); }

void StreamSocket::watch(int events) {
  const std::string endpoint = "inproc://events-" + to_hex(random_bytes(16));
  events_.set(zmq::sockopt::linger, 0);
  events_.set(zmq::sockopt::rcvhwm, 0);  // with a limit, the I/O thread would wait for this thread
  if (zmq_socket_monitor(socket_.handle(), endpoint.c_str(), events) != 0) throw zmq::error_t();
  events_.connect(endpoint);
  is_watched_ = true;
}

bool StreamSocket::has_ended() {
  end_.is_set = false;
  bool is_reported = false;
  for (zmq::message_t event; receive_part(events_, event);) is_reported = true;
  return is_reported;
}

std::optional<TransportError> StreamSocket::listen(const std::string& endpoint, std::chrono::milliseconds timeout) {
  if (endpoint.empty() || listener_ >= 0) return std::nullopt;
  wake();
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const std::string address = bind_address(endpoint);
  try {
    socket_.set(zmq::sockopt::ipv6, endpoint.contains('['));
    if (!is_watched_) watch(ZMQ_EVENT_LISTENING);
    while (uninterrupted([&] { return zmq_bind(socket_.handle(), address.c_str()); }) != 0) {
      if (zmq_errno() != EADDRINUSE || std::chrono::steady_clock::now() >= deadline) throw zmq::error_t();
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    zmq::message_t event;  // its kind u16, then the descriptor; bind() has sent it
    BW_ASSERT(receive_part(events_, event) && event.size() == 2 + sizeof listener_);
    std::memcpy(&listener_, event.data<std::uint8_t>() + 2, sizeof listener_);
    has_ended();  // discard the rest of the event
    discard_at_close(listener_);
    asked_ = address;
    bound_ = socket_.get(zmq::sockopt::last_endpoint);
    port_ = bound_.substr(bound_.rfind(':') + 1);
  } catch (const zmq::error_t& error) {
    return TransportError{fmt::format("cannot listen on {}: {}; {}", endpoint, error.what(), fix_of(error.num()))};
  }
  return std::nullopt;
}

bool StreamSocket::listens_elsewhere(const std::string& endpoint) const {
  return listener_ >= 0 && bind_address(endpoint) != asked_;
}

void StreamSocket::stop_listening() {
  uninterrupted([&] { return zmq_unbind(socket_.handle(), bound_.c_str()); });
  listener_ = -1;
  wake();
}

std::optional<TransportError> StreamSocket::connect(const std::string& endpoint) {
  wake();
  try {
    socket_.set(zmq::sockopt::ipv6, endpoint.contains('['));
    socket_.connect(endpoint);
  } catch (const zmq::error_t& error) {
    return TransportError{
        fmt::format("cannot connect to {}: {}; give it as tcp://host:port, with the host and port of cluster.toml",
                    endpoint, error.what())};
  }
  return std::nullopt;
}

std::optional<StreamSocket::Piece> StreamSocket::receive() {
  input_.is_set = input_.is_set && receive_part(socket_, piece_);
  if (!input_.is_set) return std::nullopt;
  BW_ASSERT(piece_.size() == kRouteBytes);  // ZeroMQ makes it, not the peer
  Route route = 0;
  std::memcpy(&route, piece_.data<std::uint8_t>() + 1, sizeof route);
  BW_ASSERT(receive_part(socket_, piece_));
  return Piece{route, {piece_.data<std::uint8_t>(), piece_.size()}};
}

std::string_view StreamSocket::host_of_last_piece() {
  const char* const peer = zmq_msg_gets(piece_.handle(), "Peer-Address");
  return peer == nullptr ? "" : peer;
}

TcpConnection StreamSocket::connection_of_last_piece() {
  return {descriptor_of_last_piece(), host_of_last_piece(), port_};
}

// If ZeroMQ accepts the route, it also accepts the next part, because it checks its capacity first.
bool StreamSocket::address_to(Route route) {
  wake();
  std::array<std::uint8_t, kRouteBytes> bytes{};
  std::memcpy(&bytes[1], &route, sizeof route);
  return send_part(socket_, zmq::message_t(bytes.data(), bytes.size()), ZMQ_SNDMORE);
}

bool StreamSocket::send(Route route, Bytes bytes, std::shared_ptr<Receiver> receiver) {
  BW_ASSERT(!bytes.empty());
  if (!address_to(route)) return false;
  auto* const outgoing = new OutgoingBuffer{std::move(bytes), std::move(receiver)};  // the message owns it
  if (outgoing->receiver != nullptr) outgoing->receiver->add(outgoing->cost());
  return send_part(socket_, zmq::message_t(outgoing->bytes.data(), outgoing->bytes.size(), free_buffer, outgoing), 0);
}

}  // namespace breakwater
