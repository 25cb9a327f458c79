// A listening port. It admits connections, reads their messages, and decides which to close. Internal to net/.
#pragma once

#include "net/transport/channel.hpp"
#include "net/transport/handshake_queue.hpp"
#include "net/transport/listener_backlog.hpp"
#include "net/transport/read_rate_limiter.hpp"
#include "net/transport/stream_socket.hpp"
#include "net/transport/tcp_connection.hpp"

namespace breakwater {

// One thread. The constructor throws zmq::error_t; `context`, `keys` and `counters` must outlive it.
class Listener {
 public:
  using Clock = std::chrono::steady_clock;
  using Id = ConnectionTable::Id;                                // never used twice
  using Admitted = std::map<TransportPublicKey, std::uint32_t>;  // the owner of each key
  struct Rules {
    Admitted admitted;
    ConnectionLimits capacity;
    std::size_t max_bytes;  // per message
    bool is_rate_limited;   // an owner that sends too fast has to wait, even if its frames are useful
    StreamSocket::Options socket;
    const TransportKeyPair* anonymous = nullptr;  // see Channel::of_server; it must outlive the listener
    bool renews = false;  // when the listener takes new keys, its owners may prove them and keep their connections
  };
  Listener(zmq::context_t& context, const TransportKeyPair& keys, const TransportLimits& limits, Rules rules,
           TransportCounters& counters);

  StreamSocket& socket() { return socket_; }
  // Replaces the admitted keys, and retires the connections that lose their right: they deliver and take nothing more,
  // and are closed after kDrainTime. `has_new_keys` says that the listener's own `keys` have just changed.
  void admit(Admitted admitted, bool has_new_keys);
  // Names addresses from which admitted keys are likely to come. The listener also remembers where each key came from.
  void expect_from(std::multiset<std::string> addresses);
  // Frees the listener's address. All its connections are retired, because ZeroMQ cannot keep them without their
  // listener.
  void stop_listening();
  // The connections that send() can use.
  std::vector<Id> open_connections() const;

  struct Arrival {
    Id connection;
    std::uint32_t owner;
    ByteView message;  // valid until the next receive()
  };
  // Returns the next message. It reads at most `pieces` pieces, and subtracts the number that it read.
  std::optional<Arrival> receive(std::size_t& pieces);
  // Runs a few handshake steps, and closes the connections that take too much time or memory.
  void maintain(Clock::time_point now);
  // The time at which receive() or maintain() next has work, if nothing more arrives.
  Clock::time_point due() const;
  // Reports that `owner` sent a useless frame. A long one counts as several. Anonymous peers get no penalty,
  // because they would all share it.
  void penalize(std::uint32_t owner, std::size_t bytes = 0) {
    if (owner != ConnectionTable::kAnonymousOwner) rate_limiter_.penalize(owner, 1 + bytes / kMinReadBytes);
  }
  bool is_throttled(std::uint32_t owner) const { return rate_limiter_.is_throttled(owner); }

  // Null when the connection is gone or retired.
  const Receiver* receiver_at(Id id) const;
  // Returns false if the connection is gone, retired or at its high-water mark.
  bool send(Id id, ByteView message);

 private:
  // The tokens from an address count as one more address, however many keys they name, because all may be replayed.
  // An address has at most 16 bytes, so the two kinds never meet.
  static std::string token_source_of(const std::string& address) { return "admission tokens from " + address; }
  struct Connection {
    StreamSocket::Route route;
    TcpConnection tcp;
    std::string address, whole_address;
    Channel channel;
    Clock::time_point until;  // the end of a connection that is retired or has no owner
    std::optional<std::uint32_t> owner = {};
    bool waits = false;           // reading from it is paused
    std::size_t short_reads = 0;  // since its last message
    int handshake_reads = 0;
    bool is_retired = false;
    std::size_t bytes_since_offer = 0;        // what its owner sent before it heard of the new keys is skipped
    std::shared_ptr<Receiver> receiver = {};  // its owner's, or an anonymous peer's own
    Clock::time_point next_message = {};      // of an anonymous peer
    int early_messages = 0;
    Clock::duration handshake_delay = {};  // that its steps have caused

    std::optional<std::uint32_t> token_owner = {};  // the owner whose admission token it brought

    bool is_anonymous() const { return owner == ConnectionTable::kAnonymousOwner; }
    bool is_in_use() const { return owner && !is_retired; }
    HandshakeQueue::Lane lane() const { return {source(), channel.has_answered_hello()}; }
    std::string source() const { return token_owner ? token_source_of(address) : address; }
  };
  // A limit on the listener would also fix the largest TCP window, and so slow distant peers.
  bool buffers_grow() const { return rules_.socket.kernel_buffer < 0; }
  std::string source_of_last_piece();
  void on_piece(const StreamSocket::Piece& piece);
  void read_renewal(Id id, Connection& connection, ByteView bytes);
  void accept(StreamSocket::Route route);
  void limit_unauthenticated(Id id, const TcpConnection& tcp);
  bool takes_admission_token(Id id, Connection& connection);
  void queue_step(Id id, Connection& connection);
  HandshakeQueue& queue_of(const Connection& connection) {
    return connection.token_owner ? token_handshakes_ : handshakes_;
  }
  void take_steps(HandshakeQueue& queue, Clock::time_point now);
  void advance_handshake(Id id);
  void admit_connection(Id id, Connection& connection, std::uint32_t owner);
  void remember_address(std::uint32_t owner, const std::string& address);
  void no_longer_familiar(const std::string& address);
  void admit_anonymous(Connection& connection);
  bool is_early(Connection& anonymous);
  void retire(Id id, Connection& connection);
  void throttle_new_connections();
  void apply_rate_limit(Connection& connection);
  void bound_memory();
  void displace(std::optional<Id> id);
  void end(Id id);
  void shut_down_ended(Clock::time_point now);

  const TransportKeyPair& keys_;
  const std::chrono::milliseconds handshake_time_;
  Rules rules_;
  TransportCounters& counters_;
  StreamSocket socket_;
  std::map<Id, Connection> by_id_;
  std::map<StreamSocket::Route, Id> ids_;
  // Connections that we have ended, until ZeroMQ reports their end too. We shut them down after reading the round's
  // input. By then we know which were already gone, so we leave a new connection with a reused descriptor alone.
  std::map<StreamSocket::Route, TcpConnection> to_shut_down_;
  std::map<StreamSocket::Route, Clock::time_point> shut_down_;  // with the time of the shutdown
  std::multimap<Clock::time_point, HeldSocket> held_;           // the connections of an earlier address, by their end
  Id last_id_ = 0;
  std::size_t other_pieces_ = 0;  // pieces that did not come from an admitted owner
  ListenerBacklog backlog_;
  std::set<std::string> blocked_, spared_;          // addresses
  std::map<std::uint32_t, std::string> came_from_;  // by owner
  std::multiset<std::string> expected_;
  std::multiset<std::string> familiar_;  // those addresses, and the expected ones
  std::optional<Id> reading_;            // its channel may hold whole messages
  Bytes buffer_;                         // the buffer for the current message
  ConnectionTable connections_;
  HandshakeQueue handshakes_;
  HandshakeQueue token_handshakes_;  // peers without a token cannot use up its time
  AdmissionTokenChecker token_checker_;
  ReadRateLimiter rate_limiter_;
  std::map<std::uint32_t, std::uint64_t> arrived_;  // bytes since the last check, by owner
  Clock::time_point next_poll_;
  std::shared_ptr<SendBudget> unread_ = std::make_shared<SendBudget>(kMaxUnreadByClients);  // only clients are answered
  std::map<std::uint32_t, std::shared_ptr<Receiver>> receivers_;                            // by owner
};

}  // namespace breakwater
