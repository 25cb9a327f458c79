// An outgoing connection, which is opened again whenever it ends or its peer breaks a rule. Internal to net/.
#pragma once

#include "net/transport/resolver.hpp"
#include "net/transport/send_buffer.hpp"

namespace breakwater {

// Only maintain() ends a connection, so a frame from receive() stays valid across all other calls. One thread.
class Link {
 public:
  using Clock = std::chrono::steady_clock;
  // What the links of one transport share. All of it must outlive them.
  struct Shared {
    Resolver& resolver;
    const TlsIdentity& identity;
    const TransportLimits& limits;
    TransportCounters& counters;
  };
  struct Peer {
    std::string endpoint;
    TransportPublicKey key;
    std::size_t max_frame_bytes;  // from the peer; 0 if it must send no frames
    bool accepts_any_key = false;
    std::shared_ptr<UnreadBytes> unread = nullptr;
  };
  // Makes a link and starts its first connection. Fails for a malformed endpoint, or a lack of descriptors.
  static std::expected<std::unique_ptr<Link>, TransportError> open(
      const std::function<std::unique_ptr<Connector>()>& make_socket, const Shared& shared, Peer peer);

  // Advances the handshake, and reconnects. Call it when has_work(), at due(), and at least every kPollInterval.
  void maintain(Clock::time_point now);
  Clock::time_point due() const { return stays_away() ? Clock::time_point::max() : until_; }
  // True if the owner should watch for input. An open link that only sends is read at intervals, to save system calls.
  bool is_read() const;
  // True if maintain() or receive() may have something to do.
  bool has_work() const {
    return socket_->may_have_ended() || (is_read() && (has_unread_ || socket_->may_have_input()));
  }
  // True while the peer has proved the expected key, and the connection has not ended.
  bool is_connected() const { return state_ == State::open; }
  // True from the end of a connection, or of an attempt to make one, until the next is open.
  bool is_closed() const { return failure_ != Failure::none; }
  // Like is_closed(), but only if the peer has ended the connection because it has too many.
  bool was_turned_away() const { return failure_ == Failure::turned_away; }
  // An idle link that was turned away makes no new connection, because that would displace another client.
  void set_idle(bool is_idle) { is_idle_ = is_idle; }
  // True from a handshake or a key change that leaves the link shut, until it opens or expects another key.
  bool has_met_other_keys() const { return has_met_other_keys_; }
  bool was_ever_open() const { return was_ever_open_; }
  bool has_other_wire_version() const { return is_connected() && channel_->has_other_wire_version(); }

  // Queues a frame, or drops and counts it. Frames wait for an unconnected link only until let_frames_wait_until().
  void send(ByteView frame, std::uint32_t settings_checksum = 0);
  void let_frames_wait_until(Clock::time_point time) { frames_wait_until_ = time; }
  void flush();
  // Returns the next frame. Adds the work to `cost`, in bytes, and stops at kBytesPerPoll.
  std::optional<Channel::Frame> receive(std::size_t& cost);

  // Returns the peer's overhead (see ReceiveOverhead) since the last call.
  std::size_t take_overhead() { return std::exchange(overhead_, 0); }
  bool has_overhead() const { return overhead_ > 0; }

  // True if the handshake is over, so that the connection can go on under other keys.
  bool can_change_keys() const { return channel_ && channel_->is_open() && state_ < State::draining; }
  // Drops the queued frames, and from now on expects the peer to have `key`. If `has_new_identity`, the link proves our
  // new key to the peer. The caller guarantees can_change_keys(), unless both keys stay the same.
  void renew(const TransportPublicKey& key, bool has_new_identity);
  // Ends the connection, and makes no other before `time`.
  void suspend(Clock::time_point time);
  // Ends an open connection, and makes the next at once. Until that attempt fails, the link is not is_closed().
  void replace();

  std::optional<std::chrono::microseconds> round_trip() const {
    return is_connected() ? socket_->round_trip() : std::nullopt;
  }
  const std::vector<std::string>& addresses() const { return addresses_; }  // the peer's, from the last name lookup
  Connector& socket() { return *socket_; }

 private:
  enum class State : std::uint8_t {
    waiting,  // no attempt is running; the next begins at `until_`
    opening,  // the peer must prove the expected key by `until_`
    open,
    paused,     // the peer has changed its key before we did; nothing is read until renew() names that key
    draining,   // the peer has closed; its last frames may be read until the next poll
    closing,    // maintain() disconnects
    replacing,  // the same, but it connects again at once
  };
  enum class Failure : std::uint8_t { none, ended, turned_away };  // since the link was last open

  Link(std::unique_ptr<Connector> socket, const Shared& shared, Endpoint endpoint, Peer peer);
  bool stays_away() const { return state_ == State::waiting && was_turned_away() && is_idle_; }
  Clock::duration next_pause(std::optional<Clock::duration> open_for, bool was_ignored);
  void read_handshake();
  void on_end();
  void connect(Clock::time_point now);
  void disconnect(Clock::time_point now);
  bool read(std::optional<Channel::Frame>& frame, std::size_t& cost);
  void on_piece(const StreamSocket::Piece& piece, std::size_t& cost);
  void check_peer();
  void give_up();

  const Shared shared_;
  const Endpoint endpoint_;
  Peer peer_;
  const std::unique_ptr<Connector> socket_;
  SendBuffer buffer_;
  std::vector<std::string> addresses_;
  std::size_t attempt_ = 0;  // selects the address
  int failures_ = 0;         // grows with each failed round over all addresses, and sets the pause
  int refusals_ = 0;         // how often it was turned away in a row

  std::optional<Channel> channel_;  // while there is a connection
  StreamSocket::Route route_ = 0;
  State state_ = State::waiting;
  Failure failure_ = Failure::none;
  std::optional<Clock::time_point> unanswered_since_;  // the connection began then, and has brought no byte
  bool has_unread_ = false;                            // the channel may hold frames
  bool was_ever_open_ = false, has_met_other_keys_ = false, is_idle_ = false;
  std::optional<Clock::time_point> opened_;
  Clock::time_point until_, next_poll_, suspended_until_, frames_wait_until_;
  std::size_t overhead_ = 0;
};

// Takes the overhead of each link.
ReceiveOverhead take_overhead_of(const std::map<ReplicaId, std::unique_ptr<Link>>& links);
ReplicaSet peers_whose_link(const std::map<ReplicaId, std::unique_ptr<Link>>& links, bool (Link::*is_so)() const);
// Returns the replicas whose link has_other_wire_version().
std::set<ReplicaId> peers_with_other_wire_version(const std::map<ReplicaId, std::unique_ptr<Link>>& links);

}  // namespace breakwater
