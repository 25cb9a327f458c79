// A client's connections: a link to the clients' listener of each replica.
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <deque>
#include <system_error>

#include "core/assert.hpp"
#include "net/codec/frame_pack.hpp"
#include "net/transport/client_io.hpp"
#include "net/transport/link.hpp"
#include "net/transport/reply_rate_limiter.hpp"

namespace breakwater {

// ZeroMQ's own poll asks every socket in turn; with hundreds of clients in one process that is most of their cost.
class ClientIo {
 public:
  ClientIo() : epoll_fd_(::epoll_create1(EPOLL_CLOEXEC)) {
    epoll_event event{EPOLLIN | EPOLLET, {.ptr = &interruption_}};  // each write is an edge, so nobody reads it
    if (epoll_fd_ < 0 || interruption_.descriptor < 0 ||
        ::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, interruption_.descriptor, &event) != 0) {
      const int error = errno;
      close_descriptors();
      throw std::system_error(error, std::generic_category(), "a client cannot open a file");
    }
    // Each connection takes three sockets, and a process may have hundreds of clients. ZeroMQ's default limit is 1,023.
    context.set(zmq::ctxopt::max_sockets, context.get(zmq::ctxopt::socket_limit));
  }
  ~ClientIo() { close_descriptors(); }
  ClientIo(const ClientIo&) = delete;
  ClientIo& operator=(const ClientIo&) = delete;

  // `socket` must not move until remove().
  void add(StreamSocket& socket) {
    // Edge-triggered, so that a client that is not being polled does not keep waking the others.
    for (StreamSocket::Signal* signal : {&socket.input_signal(), &socket.end_signal()}) {
      epoll_event event{EPOLLIN | EPOLLET, {.ptr = signal}};
      BW_ASSERT(::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, signal->descriptor, &event) == 0);
    }
  }
  void remove(StreamSocket& socket) {
    for (const StreamSocket::Signal* signal : {&socket.input_signal(), &socket.end_signal()}) {
      ::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, signal->descriptor, nullptr);
    }
  }
  // Marks the sockets that may have input. Waits at most `timeout` for the first one.
  void wait(std::chrono::milliseconds timeout) {
    std::array<epoll_event, 256> events;
    const int wait_ms = static_cast<int>(std::clamp(timeout, {}, kPollInterval).count());
    const int count = ::epoll_wait(epoll_fd_, events.data(), static_cast<int>(events.size()), wait_ms);
    for (int i = 0; i < count; ++i) {
      static_cast<StreamSocket::Signal*>(events[static_cast<std::size_t>(i)].data.ptr)->is_set = true;
    }
  }
  void interrupt() const { ::eventfd_write(interruption_.descriptor, 1); }

  // Returns the start time for a link that is not urgent. Hundreds of handshakes at once would delay the first answers.
  std::chrono::steady_clock::time_point next_turn() {
    constexpr std::chrono::milliseconds kFirst{100}, kBetween{2}, kLast{600};
    const auto now = std::chrono::steady_clock::now();
    return last_turn_ = std::clamp(last_turn_ + kBetween, now + kFirst, now + kLast);
  }

  zmq::context_t context{1};
  Resolver resolver;
  std::size_t clients = 0;

 private:
  void close_descriptors() const {
    for (const int descriptor : {epoll_fd_, interruption_.descriptor}) {
      if (descriptor >= 0) ::close(descriptor);
    }
  }

  int epoll_fd_;
  StreamSocket::Signal interruption_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::chrono::steady_clock::time_point last_turn_;
};
std::shared_ptr<ClientIo> make_client_io() { return std::make_shared<ClientIo>(); }
void interrupt_wait(ClientIo& io) { io.interrupt(); }

namespace {

using Clock = std::chrono::steady_clock;
using FrameHandler = std::function<void(ReplicaId, ByteView frame)>;

// How many packs may be queued for one replica.
constexpr int kPacksPerReplica = 512;
// Limits per replica and poll, so that a flooding replica cannot hide the answers of the others.
constexpr std::size_t kFramesPerPoll = 256;
constexpr std::uint64_t kBytesPerPoll = std::uint64_t{2} << 20;

struct Server {
  ReplicaId id;
  std::unique_ptr<Link> link;
  FramePack waiting;
  std::deque<Bytes> unsent = {};  // packs, until the link is open
  std::deque<Bytes> unread = {};  // the frames of a pack that were beyond this replica's share

  bool may_have_frames() const { return !unread.empty() || link->may_have_messages(); }
};

class ZmqClientTransport final : public ClientTransport {
 public:
  explicit ZmqClientTransport(ClientTransportConfig config)
      : config_(std::move(config)),
        io_(config_.io != nullptr ? config_.io : make_client_io()),
        rate_limiter_(config_.servers.size(), config_.max_faulty) {
    ++io_->clients;
  }
  ~ZmqClientTransport() override {
    --io_->clients;
    for (Server& server : servers_) io_->remove(server.link->socket());
  }

  std::optional<TransportError> start();
  void send(ReplicaId to, ByteView frame) override;
  std::size_t poll(std::chrono::milliseconds timeout, const FrameHandler& on_frame) override;
  std::optional<TransportError> renew(std::map<ReplicaId, ClientTransportConfig::Server> servers,
                                      std::size_t max_faulty) override;
  std::size_t open_links() const override {
    return std::ranges::count_if(servers_, [](const Server& server) { return server.link->is_connected(); });
  }
  // Advances the handshakes, and sends the queued packs.
  void maintain(Clock::time_point now);
  bool may_have_input() const {
    return std::ranges::any_of(servers_, [&](const Server& server) {
      return server.link->has_work() || (server.may_have_frames() && allowance_of(server) > 0);
    });
  }
  // The time at which the next link wants to connect again.
  Clock::time_point due() const {
    Clock::time_point first = Clock::time_point::max();
    for (const Server& server : servers_) first = std::min(first, server.link->due());
    return first;
  }
  ClientIo& io() { return *io_; }

 private:
  std::size_t place_of(const Server& server) const { return static_cast<std::size_t>(&server - servers_.data()); }
  std::uint64_t allowance_of(const Server& server) const {
    return rate_limiter_.allowance(place_of(server), io_->clients);
  }
  std::optional<TransportError> connect(ReplicaId id, const ClientTransportConfig::Server& server,
                                        std::optional<Clock::time_point> start_at = {});
  void send_pack(Server& server) const;
  std::size_t deliver_frames(Server& server, const FrameHandler& on_frame);

  ClientTransportConfig config_;
  std::shared_ptr<ClientIo> io_;  // outlives every socket below
  std::vector<Server> servers_;
  ReplyRateLimiter rate_limiter_;
  Bytes buffer_;  // the buffer for the current message
};

std::optional<TransportError> ZmqClientTransport::start() {
  TransportLimits& limits = config_.limits;
  limits.linger_ms = 0;  // a client leaves when it has its answers or has given up
  limits.high_water_mark = std::min(limits.high_water_mark, kPacksPerReplica);
  for (const auto& [id, server] : config_.servers) {
    if (auto error = connect(id, server)) return error;
  }
  return std::nullopt;
}

std::optional<TransportError> ZmqClientTransport::connect(ReplicaId id, const ClientTransportConfig::Server& server,
                                                          std::optional<Clock::time_point> start_at) {
  const TransportLimits& limits = config_.limits;
  const Link::Peer peer{server.endpoint, server.key, max_pack_bytes(limits.replica_message_bytes)};
  auto link = Link::open(io_->context, io_->resolver, config_.keys, peer, limits,
                         {kReadAheadChunksPerClient, 0, kKernelBufferOfClient}, start_at);
  if (!link) return link.error();
  io_->add((*link)->socket());
  servers_.push_back({id, std::move(*link), FramePack(limits.client_message_bytes)});
  return std::nullopt;
}

std::optional<TransportError> ZmqClientTransport::renew(std::map<ReplicaId, ClientTransportConfig::Server> servers,
                                                        std::size_t max_faulty) {
  for (Server& server : std::exchange(servers_, {})) {
    const auto next = servers.find(server.id);
    const ClientTransportConfig::Server& before = config_.servers.at(server.id);
    const bool stays = next != servers.end() && next->second.endpoint == before.endpoint;
    const bool has_new_key = stays && next->second.key != before.key;
    if (!stays || (has_new_key && !server.link->is_connected())) {
      io_->remove(server.link->socket());
      continue;
    }
    if (has_new_key) {
      server.unread.clear();
      server.link->start_fast_retry();
      server.link->follow(next->second.key);
    }
    server.waiting.clear();
    server.unsent.clear();
    servers_.push_back(std::move(server));
  }
  config_.servers = std::move(servers);
  config_.max_faulty = max_faulty;
  rate_limiter_ = ReplyRateLimiter(config_.servers.size(), max_faulty);
  // In a Byzantine group, any server relays a request, and max_faulty + 1 servers are enough for an answer.
  const bool can_go_on = max_faulty > 0 && servers_.size() > max_faulty;
  std::optional<TransportError> failure;
  for (const auto& [id, server] : config_.servers) {
    if (std::ranges::find(servers_, id, &Server::id) != servers_.end()) continue;
    if (auto error = connect(id, server, can_go_on ? std::optional(io_->next_turn()) : std::nullopt))
      failure = std::move(error);
    else servers_.back().link->start_fast_retry();
  }
  return failure;
}

void ZmqClientTransport::send(ReplicaId to, ByteView frame) {
  const auto server = std::ranges::find(servers_, to, &Server::id);
  if (server == servers_.end() || static_cast<std::int64_t>(frame.size()) > config_.limits.client_message_bytes) return;
  if (!server->waiting.has_capacity(frame)) send_pack(*server);
  server->waiting.add(frame);
}

void ZmqClientTransport::send_pack(Server& server) const {
  const ByteView pack = server.waiting.bytes();
  if (server.link->is_connected()) server.link->send(pack);
  else if (std::ssize(server.unsent) < config_.limits.high_water_mark)
    server.unsent.emplace_back(pack.begin(), pack.end());
  server.waiting.clear();
}

void ZmqClientTransport::maintain(Clock::time_point now) {
  rate_limiter_.advance(now);
  for (Server& server : servers_) {
    server.link->set_links_to_peer(io_->clients);
    server.link->maintain(now);
    for (; !server.unsent.empty() && server.link->is_connected(); server.unsent.pop_front()) {
      server.link->send(server.unsent.front());
    }
    if (!server.waiting.empty()) send_pack(server);
  }
}

std::size_t ZmqClientTransport::deliver_frames(Server& server, const FrameHandler& on_frame) {
  const std::uint64_t allowed = std::min(allowance_of(server), kBytesPerPoll);
  std::size_t delivered = 0;
  std::uint64_t cost = 0;
  const auto take = [&](ByteView frame) {
    cost += kAnswerFrameBytes;
    ++delivered;
    on_frame(server.id, frame);
  };
  for (; !server.unread.empty() && cost < allowed; server.unread.pop_front()) take(server.unread.front());
  while (cost < allowed && delivered < kFramesPerPoll) {
    const std::optional<ByteView> pack = server.link->receive(buffer_, cost, allowed);
    if (!pack) break;
    const auto frames = unpack_frames(*pack).value_or(std::vector<ByteView>{});
    if (frames.empty()) cost += kAnswerFrameBytes;  // ignore a malformed pack
    for (const ByteView frame : frames) {
      if (cost < allowed || frames.size() == 1) take(frame);
      else server.unread.emplace_back(frame.begin(), frame.end());
    }
  }
  rate_limiter_.read(place_of(server), cost);
  return delivered;
}

std::size_t ZmqClientTransport::poll(std::chrono::milliseconds timeout, const FrameHandler& on_frame) {
  const Clock::time_point deadline = Clock::now() + timeout;
  for (Server& server : servers_) {
    if (!server.link->is_open()) server.link->socket().wake();  // a caller that never waits must get connected too
  }
  for (;;) {
    const Clock::time_point now = Clock::now();
    maintain(now);
    std::size_t delivered = 0;
    for (Server& server : servers_) {
      if (server.may_have_frames()) delivered += deliver_frames(server, on_frame);
    }
    if (delivered > 0 || now >= deadline) return delivered;
    const Clock::time_point until = may_have_input() ? now : std::min(deadline, due());
    io_->wait(std::chrono::ceil<std::chrono::milliseconds>(until - now));
  }
}

}  // namespace

// Poll the descriptors every time, so that a flooding replica cannot block the answers of the others.
std::vector<ClientTransport*> ClientTransport::wait_any(const std::vector<ClientTransport*>& transports,
                                                        std::chrono::milliseconds timeout) {
  if (transports.empty()) return {};
  const auto own = [](ClientTransport* transport) { return static_cast<ZmqClientTransport*>(transport); };
  const auto has_input = [&](ClientTransport* transport) { return own(transport)->may_have_input(); };
  const Clock::time_point now = Clock::now();
  Clock::time_point until = now + std::min(timeout, kPollInterval);
  for (ClientTransport* transport : transports) {
    own(transport)->maintain(now);
    until = std::min(until, has_input(transport) ? now : own(transport)->due());
  }
  own(transports.front())->io().wait(std::chrono::ceil<std::chrono::milliseconds>(until - now));
  std::vector<ClientTransport*> found;
  std::ranges::copy_if(transports, std::back_inserter(found), has_input);
  return found;
}

std::expected<std::unique_ptr<ClientTransport>, TransportError> ClientTransport::open(ClientTransportConfig config) {
  if (auto error = limits_error(config.limits)) return std::unexpected(std::move(*error));
  try {
    auto transport = std::make_unique<ZmqClientTransport>(std::move(config));
    if (auto error = transport->start()) return std::unexpected(std::move(*error));
    return transport;
  } catch (const zmq::error_t& error) {
    return std::unexpected(setup_error(error));
  }
}

}  // namespace breakwater
