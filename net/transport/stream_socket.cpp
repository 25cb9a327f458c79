// A ZeroMQ STREAM socket, which carries the raw bytes of TCP connections.
#include "net/transport/stream_socket.hpp"

#include <fmt/format.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <thread>
#include <utility>

#include "core/assert.hpp"
#include "net/transport/resolver.hpp"

namespace breakwater {

namespace {

constexpr int kBacklog = 512;
// Close a connection whose bytes are not acknowledged, so that a healed partition does not wait for TCP's back-off.
constexpr int kUnacknowledgedMs = 10000;
constexpr int kMinHighWaterMark = 4;  // a handshake must fit
// ZeroMQ's routing id is a zero byte followed by the connection's number.
constexpr std::size_t kRouteBytes = 1 + sizeof(StreamSocket::Route);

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

TransportError listen_error(const std::string& endpoint, const std::string& cause, const char* fix, bool is_transient) {
  return {fmt::format("cannot listen on {}: {}; {}", endpoint, cause, fix), is_transient};
}

bool is_missing_address(int error) { return error == EADDRNOTAVAIL || error == ENODEV || error == EAFNOSUPPORT; }

TransportError listen_error(const std::string& endpoint, int error) {
  if (is_missing_address(error)) {
    return listen_error(endpoint, "this machine does not have that address",
                        "if the address is forwarded to it, name one of its own with: replica --listen HOST", true);
  }
  const char* const fix = error == EADDRINUSE ? "stop the program that holds the port"
                          : error == EACCES   ? "choose a port of 1024 or above"
                          : error == EINVAL   ? "give this replica a host and port of this machine"
                                              : "check the open-file limit (ulimit -n)";
  return listen_error(endpoint, zmq_strerror(error), fix, error != EACCES && error != EINVAL);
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

TransportError setup_error(const std::exception& error) {
  if (dynamic_cast<const zmq::error_t*>(&error) == nullptr && dynamic_cast<const std::system_error*>(&error) == nullptr)
    return {error.what()};
  return {fmt::format("cannot set up ZeroMQ: {}; check the open-file limit (ulimit -n)", error.what()), true};
}

zmq::context_t start_context(int io_threads) {
  std::array<int, 32> spare;
  for (int& descriptor : spare) descriptor = ::eventfd(0, EFD_CLOEXEC);
  const int error = std::ranges::min(spare) < 0 ? errno : 0;
  for (const int descriptor : spare) {
    if (descriptor >= 0) ::close(descriptor);
  }
  if (error != 0) throw std::system_error(error, std::generic_category(), "too few descriptors are free");
  zmq::context_t context(io_threads);
  // Each connection takes three sockets, and a process may have hundreds of clients. ZeroMQ's default limit is 1,023.
  context.set(zmq::ctxopt::max_sockets, context.get(zmq::ctxopt::socket_limit));
  const zmq::socket_t first(context, zmq::socket_type::pair);  // starts the threads
  return context;
}

StreamSocket::StreamSocket(zmq::context_t& context, const TransportLimits& limits, Options options)
    : socket_(context, zmq::socket_type::stream), input_{socket_.get(zmq::sockopt::fd)} {
  socket_.set(zmq::sockopt::affinity, options.io_thread);
  socket_.set(zmq::sockopt::linger, limits.linger_ms);
  socket_.set(zmq::sockopt::sndhwm, std::max(limits.high_water_mark, kMinHighWaterMark));
  // libzmq 4.3.5 drops the report of a disconnect if the queue is exactly at this mark, so our own limits must bound
  // the state that we keep for connections.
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

void StreamSocket::prepare_to_connect(zmq::context_t& context) {
  // Each connection gets its own route and queues, so that no bytes leak into the next connection.
  socket_.set(zmq::sockopt::immediate, true);
  socket_.set(zmq::sockopt::reconnect_ivl, -1);
  const std::string endpoint = "inproc://events-" + to_hex(random_bytes(16));
  events_ = zmq::socket_t(context, zmq::socket_type::pair);
  events_.set(zmq::sockopt::linger, 0);
  events_.set(zmq::sockopt::rcvhwm, 0);  // with a limit, the I/O thread would wait for this thread
  if (zmq_socket_monitor(socket_.handle(), endpoint.c_str(), ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED) != 0)
    throw zmq::error_t();
  events_.connect(endpoint);
  end_.descriptor = events_.get(zmq::sockopt::fd);
}

bool StreamSocket::has_ended() {
  end_.is_set = false;
  bool is_reported = false;
  // ZeroMQ may report the end of an attempt that we gave up after the next has begun.
  for (zmq::message_t event, endpoint; receive_part(events_, event) && receive_part(events_, endpoint);)
    is_reported |= endpoint.to_string_view() != abandoned_;
  return is_reported;
}

// Returns 0, or the number of the error.
int StreamSocket::bind(const std::string& endpoint, std::chrono::milliseconds timeout) {
  if (bound_.contains(endpoint)) return 0;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  socket_.set(zmq::sockopt::ipv6, endpoint.contains('[') || endpoint.contains('*'));
  while (uninterrupted([&] { return zmq_bind(socket_.handle(), endpoint.c_str()); }) != 0) {
    const int error = zmq_errno();
    if (error != EADDRINUSE || std::chrono::steady_clock::now() >= deadline) return error;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  bound_[endpoint] = socket_.get(zmq::sockopt::last_endpoint);
  return 0;
}

std::optional<TransportError> StreamSocket::listen(const std::string& endpoint, std::chrono::milliseconds timeout) {
  if (endpoint.empty() || listens_) return std::nullopt;
  wake();
  const std::optional<Endpoint> parsed = parse_endpoint(endpoint);
  if (!parsed) return listen_error(endpoint, EINVAL);
  asked_ = endpoint;
  port_ = std::to_string(parsed->port);
  const std::vector<std::string> addresses =
      parsed->host == "*" ? std::vector{parsed->host} : look_up_host(parsed->host);
  if (addresses.empty())
    return listen_error(endpoint, "the name has no address", "check its spelling, and the name server", true);
  for (const std::string& address : addresses) {
    const int error = bind(tcp_endpoint(address, parsed->port), timeout);
    if (error != 0 && !is_missing_address(error)) return listen_error(endpoint, error);
  }
  listens_ = !bound_.empty();
  return listens_ ? std::nullopt : std::optional(listen_error(endpoint, EADDRNOTAVAIL));
}

void StreamSocket::stop_listening() {
  for (const auto& entry : std::exchange(bound_, {}))
    uninterrupted([&] { return zmq_unbind(socket_.handle(), entry.second.c_str()); });
  listens_ = false;
  wake();
}

bool StreamSocket::connect(const std::string& endpoint) {
  has_ended();  // discard the events of the previous connection
  wake();
  abandoned_ = endpoint == asked_ ? "" : asked_;
  asked_ = endpoint;
  socket_.set(zmq::sockopt::ipv6, endpoint.contains('['));
  return uninterrupted([&] { return zmq_connect(socket_.handle(), endpoint.c_str()); }) == 0;
}

void StreamSocket::disconnect() {
  uninterrupted([&] { return zmq_disconnect(socket_.handle(), asked_.c_str()); });
  wake();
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
  return {zmq_msg_get(piece_.handle(), ZMQ_SRCFD), host_of_last_piece(), port_};
}

// ZeroMQ checks its capacity at the route, so it then accepts the bytes too. Do nothing between the two parts: if the
// peer closes then, libzmq 4.3.5 reports success, and never releases the bytes.
bool StreamSocket::send(Route route, zmq::message_t& bytes) {
  wake();
  std::array<std::uint8_t, kRouteBytes> name{};
  std::memcpy(&name[1], &route, sizeof route);
  zmq::message_t first(name.data(), name.size());
  return send_part(socket_, first, ZMQ_SNDMORE) && send_part(socket_, bytes, 0);
}

}  // namespace breakwater
