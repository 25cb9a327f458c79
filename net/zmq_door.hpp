// A port that others connect to: who is let in, what they say, and which of them have to go. Internal to net/.
#pragma once

#include "net/channel.hpp"
#include "net/door_backlog.hpp"
#include "net/handshake_queue.hpp"
#include "net/read_pace.hpp"
#include "net/tcp_connection.hpp"
#include "net/zmq_socket.hpp"

namespace breakwater {

// One thread. The constructor throws zmq::error_t; `context`, `keys` and `counters` must outlive it.
class Door {
 public:
  using Clock = std::chrono::steady_clock;
  using Id = Connections::Id;                                // never used twice
  using Admitted = std::map<CurvePublicKey, std::uint32_t>;  // the owner of each key
  struct Rules {
    Admitted admitted;
    ConnectionRoom room;
    std::size_t most_bytes;  // of one message
    bool has_pace;           // an owner that sends too fast has to wait
    StreamSocket::Options socket;
  };
  Door(zmq::context_t& context, const CurveKeyPair& keys, const TransportLimits& limits, Rules rules,
       TransportCounters& counters);

  StreamSocket& socket() { return socket_; }
  // For new connections. False when the key is another owner's.
  bool change_key(std::uint32_t owner, const CurvePublicKey& key);

  struct Arrival {
    Id connection;
    std::uint32_t owner;
    ByteView message;  // valid until the next receive()
  };
  // The next message. It reads `pieces` at most, and counts them down.
  std::optional<Arrival> receive(std::size_t& pieces);
  // Takes a few steps of handshakes, and ends the connections that take too long or too much.
  void tend(Clock::time_point now);
  // When one of the two has work to do, if nothing more arrives.
  Clock::time_point due() const;
  // What `owner` sent served nobody.
  void wasted(std::uint32_t owner) { pace_.wasted(owner); }

  // Null when the connection is gone.
  const Receiver* receiver_at(Id id) const;
  // False when the connection is gone, or at its mark.
  bool send(Id id, ByteView message);

 private:
  struct Connection {
    StreamSocket::Route route;
    TcpConnection tcp;
    std::string address;
    Channel channel;
    Clock::time_point handshake_until;
    std::optional<std::uint32_t> owner = {};
    bool waits = false;  // nothing of it is read

    HandshakeQueue::Lane lane() const { return {address, channel.has_answered_hello()}; }
  };
  void on_piece(const StreamSocket::Piece& piece);
  void accept(StreamSocket::Route route);
  void shake_hands(Id id);
  void let_in(Id id, Connection& connection, std::uint32_t owner);
  void pace_newcomers();
  void keep_pace(Connection& connection);
  void bound_memory();
  void displace(std::optional<Id> id);
  void end(Id id);
  void shut_down_ended(Clock::time_point now);

  const CurveKeyPair& keys_;
  const std::chrono::milliseconds handshake_time_;
  Rules rules_;
  TransportCounters& counters_;
  StreamSocket socket_;
  std::map<Id, Connection> by_id_;
  std::map<StreamSocket::Route, Id> ids_;
  // Ended here, until ZeroMQ tells of the end too. They are shut down after the round's input is read: a connection
  // that was gone already has said so by then, and the one that got its descriptor is left alone.
  std::map<StreamSocket::Route, TcpConnection> to_shut_down_;
  std::map<StreamSocket::Route, Clock::time_point> shut_down_;  // and when
  Id last_id_ = 0;
  std::size_t other_pieces_ = 0;  // than those of owners
  DoorBacklog backlog_;
  std::set<std::string> kept_waiting_;  // addresses
  std::optional<Id> reading_;           // its channel may hold whole messages
  Bytes room_;                          // for the message that is looked at
  Connections connections_;
  HandshakeQueue handshakes_;
  ReadPace pace_;
  std::map<std::uint32_t, std::uint64_t> arrived_;  // bytes since the last look, by owner
  Clock::time_point next_look_;
  std::shared_ptr<Unread> unread_ = std::make_shared<Unread>(kMaxUnreadByClients);  // only clients are answered
  std::map<std::uint32_t, std::shared_ptr<Receiver>> receivers_;                    // by owner
};

}  // namespace breakwater
