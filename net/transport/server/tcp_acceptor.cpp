#include "net/transport/server/tcp_acceptor.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/epoll.h>

#include <algorithm>
#include <deque>
#include <system_error>
#include <unordered_map>

#include "net/transport/tcp_stream.hpp"

namespace breakwater {

namespace {

// A turn begins when the caller has set the input signal, and gives each socket that is ready one read. The epoll is
// level-triggered, so a socket with more input is ready again in the next turn.
class TcpAcceptor final : public Acceptor {
 public:
  explicit TcpAcceptor(const TransportLimits& limits) : limits_(limits) {
    if (!epoll_.is_open()) throw std::system_error(errno, std::generic_category());
    input_.descriptor = epoll_.get();
  }
  ~TcpAcceptor() override;

  int bind(const std::string& address, std::uint16_t port) override;
  void unbind() override {
    for (const auto& [route, socket] : std::exchange(listeners_, {})) watch(EPOLL_CTL_DEL, socket.get(), route, 0);
  }
  std::optional<Piece> receive() override;
  bool may_have_input() const override { return input_.is_set || !turn_.empty(); }
  bool send(Route route, Write& write) override;
  void close(Route route) override {
    if (const auto node = connections_.extract(route))
      watch(EPOLL_CTL_DEL, node.mapped().stream.descriptor(), route, 0);
  }
  void read_on(Route route) override {
    const auto found = connections_.find(route);
    if (found != connections_.end() && found->second.has_filled_piece) enqueue(route, found->second);
  }
  void maintain(Clock::time_point now) override {
    if (now < accepts_again_at_) return;
    accepts_again_at_ = Clock::time_point::max();
    watch_listeners(EPOLLIN);
  }

 private:
  struct Connection {
    TcpStream stream;
    bool is_in_turn = false, has_filled_piece = false;
  };

  bool watch(int operation, int socket, Route route, std::uint32_t events) {
    epoll_event event{events, {.u64 = route}};
    return ::epoll_ctl(epoll_.get(), operation, socket, &event) == 0;
  }
  void watch_listeners(std::uint32_t events) {
    for (const auto& [route, socket] : listeners_) watch(EPOLL_CTL_MOD, socket.get(), route, events);
  }
  void enqueue(Route route, Connection& connection) {
    if (!std::exchange(connection.is_in_turn, true)) turn_.push_back(route);
  }
  void begin_turn();
  std::optional<Piece> accept(Route listener);
  std::optional<Piece> read(Route route, Connection& connection);

  const TransportLimits limits_;
  const FileDescriptor epoll_{::epoll_create1(EPOLL_CLOEXEC)};
  std::map<Route, FileDescriptor> listeners_;
  std::unordered_map<Route, Connection> connections_;
  Route last_route_ = 0;
  std::deque<Route> turn_;  // the sockets that have yet to be read
  int accepts_left_ = 0;    // in this turn
  Clock::time_point accepts_again_at_ = Clock::time_point::max();
  std::array<std::uint8_t, std::size_t{8} << 10> piece_;
};

TcpAcceptor::~TcpAcceptor() {
  listeners_.clear();
  const Clock::time_point end = Clock::now() + std::chrono::milliseconds(limits_.linger_ms);
  for (;;) {
    std::vector<pollfd> unwritten;
    for (auto& [route, connection] : connections_) {
      connection.stream.send_rest();
      if (connection.stream.has_rest()) unwritten.push_back({connection.stream.descriptor(), POLLOUT, 0});
    }
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - Clock::now()).count();
    if (unwritten.empty() || left <= 0) return;
    ::poll(unwritten.data(), unwritten.size(), static_cast<int>(left));
  }
}

int TcpAcceptor::bind(const std::string& address, std::uint16_t port) {
  constexpr int kBacklog = 1024, kYes = 1, kNo = 0;
  constexpr linger kDiscardAtClose{1, 0};
  if (address == "*") {
    const int error = bind("::", port);
    return error == EAFNOSUPPORT ? bind("0.0.0.0", port) : error;
  }

  const std::optional<SocketAddress> own = SocketAddress::of(address, port);
  if (!own) return ENODEV;  // the interface of a link-local address is missing
  FileDescriptor socket = open_tcp_socket(*own);
  if (!socket.is_open()) return errno;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &kYes, sizeof kYes);
  ::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &kDiscardAtClose, sizeof kDiscardAtClose);
  if (own->storage.ss_family == AF_INET6) ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &kNo, sizeof kNo);
  if (::bind(socket.get(), own->get(), own->size) != 0 || ::listen(socket.get(), kBacklog) != 0 ||
      !watch(EPOLL_CTL_ADD, socket.get(), ++last_route_, EPOLLIN))
    return errno;
  listeners_.emplace(last_route_, std::move(socket));
  return 0;
}

bool TcpAcceptor::send(Route route, Write& write) {
  const auto found = connections_.find(route);
  if (found == connections_.end()) return false;
  TcpStream& stream = found->second.stream;
  const bool had_rest = stream.has_rest(), is_taken = stream.send(write);
  if (stream.has_rest() && !had_rest) watch(EPOLL_CTL_MOD, stream.descriptor(), route, EPOLLIN | EPOLLOUT);
  return is_taken;
}

// What the last turn has left comes first.
void TcpAcceptor::begin_turn() {
  constexpr int kAcceptsInTurn = 64;
  accepts_left_ = kAcceptsInTurn;
  std::array<epoll_event, 512> events;
  const int count = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), 0);
  for (const epoll_event& event : std::span(events).first(std::max(count, 0))) {
    const Route route = event.data.u64;
    const auto found = connections_.find(route);
    if (found == connections_.end()) {
      if (!std::ranges::contains(turn_, route)) turn_.push_back(route);
      continue;
    }
    if ((event.events & ~EPOLLOUT) != 0) enqueue(route, found->second);
    if ((event.events & EPOLLOUT) == 0) continue;
    TcpStream& stream = found->second.stream;
    stream.send_rest();
    if (!stream.has_rest()) watch(EPOLL_CTL_MOD, stream.descriptor(), route, EPOLLIN);
  }
}

std::optional<StreamSocket::Piece> TcpAcceptor::receive() {
  if (std::exchange(input_.is_set, false)) begin_turn();
  while (!turn_.empty()) {
    const Route route = turn_.front();
    turn_.pop_front();
    const auto found = connections_.find(route);
    if (const auto piece = found == connections_.end() ? accept(route) : read(route, found->second)) return piece;
  }
  return std::nullopt;
}

std::optional<StreamSocket::Piece> TcpAcceptor::accept(Route listener) {
  if (!listeners_.contains(listener)) return std::nullopt;  // it has been closed during the turn
  SocketAddress peer{.size = sizeof peer.storage};
  FileDescriptor socket(::accept4(listeners_.at(listener).get(), reinterpret_cast<sockaddr*>(&peer.storage), &peer.size,
                                  SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!socket.is_open() || !watch(EPOLL_CTL_ADD, socket.get(), ++last_route_, EPOLLIN)) {
    if (errno == EAGAIN || errno == ECONNABORTED) return std::nullopt;
    // Without a descriptor or memory, the listener would stay ready, and the loop would spin.
    accepts_again_at_ = Clock::now() + kPollInterval;
    watch_listeners(0);
    return std::nullopt;
  }

  connections_.emplace(last_route_, Connection{{std::move(socket), limits_}});
  if (--accepts_left_ > 0) turn_.push_back(listener);
  char* const host = reinterpret_cast<char*>(piece_.data());
  if (::getnameinfo(peer.get(), peer.size, host, NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) != 0) *host = '\0';
  return Piece{Piece::Kind::start, last_route_, as_bytes(std::string_view(host))};
}

std::optional<StreamSocket::Piece> TcpAcceptor::read(Route route, Connection& connection) {
  connection.is_in_turn = false;
  const std::optional<ByteView> bytes = connection.stream.read(piece_);
  if (!bytes) {
    close(route);
    return Piece{Piece::Kind::end, route};
  }
  connection.has_filled_piece = bytes->size() == piece_.size();
  return bytes->empty() ? std::nullopt : std::optional(Piece{Piece::Kind::bytes, route, *bytes});
}

}  // namespace

std::unique_ptr<Acceptor> make_tcp_acceptor(const TransportLimits& limits) {
  return std::make_unique<TcpAcceptor>(limits);
}

}  // namespace breakwater
