// A connection that this side opens, and opens again whenever it ends or its peer breaks a rule. Internal to net/.
#pragma once

#include "net/transport/channel.hpp"
#include "net/transport/resolver.hpp"
#include "net/transport/stream_socket.hpp"
#include "net/transport/tcp_connection.hpp"

namespace breakwater {

// One thread. `context`, `resolver` and `keys` must outlive it.
class Link {
 public:
  using Clock = std::chrono::steady_clock;
  struct Peer {
    std::string endpoint;
    TransportPublicKey key;
    std::size_t max_bytes;  // per message from the peer; 0 if it must send nothing after the handshake
  };
  // Makes a link and starts its first connection, at once or at `start_at`.
  static std::expected<std::unique_ptr<Link>, TransportError> open(zmq::context_t& context, Resolver& resolver,
                                                                   const TransportKeyPair& keys, Peer peer,
                                                                   const TransportLimits& limits,
                                                                   StreamSocket::Options options,
                                                                   std::optional<Clock::time_point> start_at = {});

  // For the next two seconds the link retries quickly, because its peer is about to get the same configuration.
  void start_fast_retry();
  bool is_in_fast_retry(Clock::time_point now) const { return now < fast_retry_until_; }
  // The peer has a new key. The link must be connected. It is not open until the peer has proved that key, on this
  // connection or on a new one.
  void follow(const TransportPublicKey& key);
  // Advances the handshake, and reconnects. Call it when has_work(), at due(), and at least every kPollInterval.
  void maintain(Clock::time_point now);
  bool has_work() const { return socket_.may_have_ended() || (!is_open() && socket_.may_have_input()); }
  Clock::time_point due() const { return connect_at_.value_or(Clock::time_point::max()); }
  // Makes the pauses between connections longer if many links of this process lead to the same peer.
  void set_links_to_peer(std::size_t links) { links_to_peer_ = static_cast<int>(links); }
  bool is_open() const { return channel_ && channel_->is_open(); }
  // An open link whose connection has ended may still have messages to receive.
  bool is_connected() const { return is_open() && !has_ended_; }

  // Returns false if the link is not open or is at its high-water mark.
  bool send(ByteView message, std::shared_ptr<Receiver> receiver = nullptr);
  // Returns the next message, in `buffer`. Adds the cost of each read to `cost`, in bytes, and stops at `limit`.
  std::optional<ByteView> receive(Bytes& buffer, std::uint64_t& cost, std::uint64_t limit);
  bool may_have_messages() const { return is_open() && (has_unread_ || socket_.may_have_input()); }
  std::optional<std::chrono::microseconds> round_trip() const {
    return is_connected() ? tcp_.round_trip() : std::nullopt;
  }
  const std::string& endpoint() const { return address_; }  // with an address; empty until one is known
  StreamSocket& socket() { return socket_; }

 private:
  Link(zmq::context_t& context, Resolver& resolver, const TransportKeyPair& keys, Peer peer,
       const TransportLimits& limits, StreamSocket::Options options);
  std::optional<TransportError> start();
  std::size_t read_piece();
  void wait_for_renewal();
  void advance_handshake();
  bool has_unexpected_input();
  void disconnect();

  Resolver& resolver_;
  const TransportKeyPair& keys_;
  Peer peer_;
  std::string address_;  // the endpoint that ZeroMQ was given
  const TransportLimits limits_;
  StreamSocket socket_;
  std::optional<Channel> channel_;  // while there is a connection
  StreamSocket::Route route_ = 0;
  TcpConnection tcp_;
  bool has_opened_ = false;   // this attempt has finished its handshake
  bool sends_token_ = false;  // set for every second attempt after a failed handshake
  bool has_unread_ = false;   // the channel may hold unread messages
  bool has_ended_ = false;    // it disconnects once they are read, or at the next poll
  Clock::time_point started_, handshake_until_, next_poll_, fast_retry_until_;
  std::optional<Clock::time_point> connect_at_;  // set after a disconnect, and while no address is known
  int failures_ = 0;                             // short attempts in a row
  int handshake_reads_ = 0;
  int links_to_peer_ = 1;
};

}  // namespace breakwater
