#include "net/transport/link.hpp"

#include <algorithm>

namespace breakwater {

namespace {
using std::chrono::milliseconds;
constexpr int kMaxBackoffMs = 1000;
constexpr int kConnectTimeoutMs = 3000;
constexpr milliseconds kHandshakePollInterval{20};  // while it connects
constexpr milliseconds kFastRetryPeriod{2000}, kFastRetryPause{10};
// For each step of a renewal, beside the round trip. It is short, because a new connection is always possible.
constexpr milliseconds kRenewalTimeout{200};
constexpr int kPiecesPerPass = 64;
}  // namespace

Link::Link(zmq::context_t& context, Resolver& resolver, const TransportKeyPair& keys, Peer peer,
           const TransportLimits& limits, StreamSocket::Options options)
    : resolver_(resolver), keys_(keys), peer_(std::move(peer)), limits_(limits), socket_(context, limits, options) {
  zmq::socket_t& socket = socket_.handle();
  // Each connection gets its own route and queues, so that no bytes leak into the next connection.
  socket.set(zmq::sockopt::immediate, true);
  // Only the link itself decides when to connect again.
  socket.set(zmq::sockopt::reconnect_ivl, -1);
  socket_.watch(ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED);
}

std::expected<std::unique_ptr<Link>, TransportError> Link::open(zmq::context_t& context, Resolver& resolver,
                                                                const TransportKeyPair& keys, Peer peer,
                                                                const TransportLimits& limits,
                                                                StreamSocket::Options options,
                                                                std::optional<Clock::time_point> start_at) {
  try {
    std::unique_ptr<Link> link(new Link(context, resolver, keys, std::move(peer), limits, options));
    link->connect_at_ = start_at;
    if (auto error = start_at ? std::nullopt : link->start()) return std::unexpected(std::move(*error));
    return link;
  } catch (const zmq::error_t& error) {
    return std::unexpected(setup_error(error));
  }
}

std::optional<TransportError> Link::start() {
  const Clock::time_point now = Clock::now();
  started_ = now;
  handshake_until_ = now + milliseconds(kConnectTimeoutMs);
  next_poll_ = now + kHandshakePollInterval;
  address_ = resolver_.resolve(peer_.endpoint, now).value_or("");
  if (!address_.empty()) return socket_.connect(address_);
  connect_at_ = next_poll_;
  return std::nullopt;
}

void Link::start_fast_retry() { fast_retry_until_ = Clock::now() + kFastRetryPeriod; }

void Link::follow(const TransportPublicKey& key) {
  const Clock::time_point now = Clock::now();
  peer_.key = key;
  handshake_reads_ = 0;
  wait_for_renewal();
  next_poll_ = now + kHandshakePollInterval;
  channel_->expect_renewal(key);
  advance_handshake();
  if (channel_->is_broken()) disconnect();
}

void Link::wait_for_renewal() {
  const std::chrono::microseconds round_trip = tcp_.round_trip().value_or(milliseconds(0));
  handshake_until_ = Clock::now() + kRenewalTimeout + std::min<Clock::duration>(2 * round_trip, kDrainTime);
}

void Link::advance_handshake() {
  while (channel_->has_step()) {
    if (channel_->waits_for_renewal()) wait_for_renewal();
    if (Bytes answer = channel_->step(); !answer.empty()) socket_.send(route_, std::move(answer));
  }
}

void Link::maintain(Clock::time_point now) {
  const bool is_poll_due = now >= next_poll_;
  if (is_poll_due) {
    next_poll_ = now + (is_open() || connect_at_ ? kPollInterval : kHandshakePollInterval);
    if (has_ended_ || has_unexpected_input()) disconnect();
  }
  if ((is_poll_due || socket_.may_have_ended()) && socket_.has_ended()) {
    has_ended_ = is_open() && peer_.max_bytes != 0;
    socket_.wake();
    if (!has_ended_) disconnect();
  }
  for (int i = 0; i < kPiecesPerPass && !is_open() && read_piece() > 0; ++i) {
  }
  if (is_poll_due && !is_open() && now >= handshake_until_) disconnect();
  if (!connect_at_ || now < *connect_at_) return;
  socket_.has_ended();  // discard the events of the previous connection
  connect_at_.reset();
  if (start()) disconnect();
}

// Every link is read, and no other code reads a send-only one.
bool Link::has_unexpected_input() {
  if (peer_.max_bytes != 0 || !is_open()) return false;
  socket_.wake();
  const std::optional<StreamSocket::Piece> piece = socket_.receive();
  return piece && piece->route == route_;
}

void Link::disconnect() {
  if (connect_at_) return;
  sends_token_ = !has_opened_ && !sends_token_;  // by turns, because each of the two queues may be the full one
  has_opened_ = false;
  channel_.reset();
  has_ended_ = false;
  while (zmq_disconnect(socket_.handle().handle(), address_.c_str()) != 0 && zmq_errno() == EINTR) {
  }
  socket_.wake();
  if (is_in_fast_retry(Clock::now())) {
    const milliseconds between_attempts(links_to_peer_ * 1000 / kFastReconnectsPerS);
    connect_at_ = std::max(Clock::now() + kFastRetryPause, started_ + between_attempts);
    return;
  }
  // A peer that hangs up after each handshake gets long pauses too.
  if (Clock::now() - started_ >= milliseconds(kMaxBackoffMs)) failures_ = 0;
  const int pause_ms = std::max(limits_.reconnect_ms, std::min(limits_.reconnect_ms << failures_, kMaxBackoffMs));
  failures_ = std::min(failures_ + 1, 8);
  const milliseconds between_attempts(links_to_peer_ * 1000 / kReconnectsPerS);
  connect_at_ = std::max(Clock::now() + milliseconds(pause_ms), started_ + between_attempts);
}

// Returns the cost of the read in bytes, or 0 if there is no piece to read.
std::size_t Link::read_piece() {
  const std::optional<StreamSocket::Piece> piece = socket_.receive();
  if (!piece) return 0;
  const std::size_t cost = std::max(piece->bytes.size(), kMinReadBytes);
  if (connect_at_) return cost;
  if (!channel_ && piece->bytes.empty() && piece->route != route_) {
    route_ = piece->route;
    handshake_reads_ = 0;
    tcp_ = TcpConnection(socket_.descriptor_of_last_piece());
    if (peer_.max_bytes == 0) discard_at_close(socket_.descriptor_of_last_piece());
    handshake_until_ = Clock::now() + milliseconds(limits_.handshake_ms);
    channel_ = Channel::of_client(keys_, peer_.key, peer_.max_bytes, sends_token_);
    if (!socket_.send(route_, channel_->opening())) disconnect();
    return cost;
  }
  if (!channel_ || piece->route != route_) return cost;  // the rest of an earlier connection
  channel_->arrived(piece->bytes);
  has_unread_ = true;
  advance_handshake();
  has_opened_ |= is_open();
  const bool has_too_many_reads = !is_open() && ++handshake_reads_ > kMaxReadsOfHandshake;
  if (piece->bytes.empty() || channel_->is_broken() || has_too_many_reads) disconnect();
  return cost;
}

bool Link::send(ByteView message, std::shared_ptr<Receiver> receiver) {
  return is_connected() && socket_.send(route_, channel_->seal(message), std::move(receiver));
}

std::optional<ByteView> Link::receive(Bytes& buffer, std::uint64_t& cost, std::uint64_t limit) {
  while (is_open()) {
    if (const std::optional<ByteView> message = channel_->next_message(buffer)) return message;
    has_unread_ = false;
    if (channel_->is_broken()) disconnect();
    const std::size_t read = cost < limit ? read_piece() : 0;
    if (has_ended_ && !socket_.may_have_input()) disconnect();
    if (read == 0) break;
    cost += read;
  }
  return std::nullopt;
}

}  // namespace breakwater
