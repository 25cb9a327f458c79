// A connection that this side opens, and opens again whenever it ends or its peer breaks a rule. Internal to net/.
#pragma once

#include "net/channel.hpp"
#include "net/resolver.hpp"
#include "net/zmq_socket.hpp"

namespace breakwater {

// One thread. The constructor throws zmq::error_t; `context`, `resolver` and `keys` must outlive it.
class Link {
 public:
  using Clock = std::chrono::steady_clock;
  struct Peer {
    std::string endpoint;
    CurvePublicKey key;
    std::size_t most_bytes;  // of one message from it; 0: it has nothing to say after the handshake
  };
  Link(zmq::context_t& context, Resolver& resolver, const CurveKeyPair& keys, Peer peer, const TransportLimits& limits,
       StreamSocket::Options options);

  std::optional<TransportError> start();
  // Shakes hands, and connects again. Call it when socket() may have input, and after kBetweenLooks at the latest.
  void tend(Clock::time_point now);
  bool is_open() const { return channel_ && channel_->is_open(); }

  // False when it is not open, or at its mark.
  bool send(ByteView message, std::shared_ptr<Receiver> receiver = nullptr);
  // The next message, in `room`. It reads `pieces` at most, and counts them down.
  std::optional<ByteView> receive(Bytes& room, std::size_t& pieces);
  bool may_have_messages() const { return is_open() && (has_unread_ || socket_.may_have_input()); }
  StreamSocket& socket() { return socket_; }

 private:
  bool read_piece();
  bool talks_back();
  void hang_up();

  Resolver& resolver_;
  const CurveKeyPair& keys_;
  const Peer peer_;
  std::string address_;  // the endpoint that ZeroMQ was given
  const TransportLimits limits_;
  StreamSocket socket_;
  std::optional<Channel> channel_;  // while there is a connection
  StreamSocket::Route route_ = 0;
  bool has_unread_ = false;  // in the channel, perhaps
  Clock::time_point handshake_until_, next_look_;
  std::optional<Clock::time_point> connect_at_;  // after it hung up, and while no address is known
  int failures_ = 0;                             // since it was last open
};

}  // namespace breakwater
