// ZeroMQ sockets of a replica and of a client: CURVE, an allow-list, finite marks and sizes. Lossy by contract.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "crypto/box.hpp"
#include "replication/bytes.hpp"
#include "replication/ids.hpp"

namespace breakwater {

// An error of the environment (a port in use, a bad address) in one line that names the thing and the mend.
struct TransportError {
  std::string message;
};

struct TransportLimits {
  int high_water_mark = 4096;  // messages per peer and direction; beyond it they are dropped
  std::int64_t replica_message_bytes = 16 << 20;
  std::int64_t client_message_bytes = 512 << 10;
  int handshake_ms = 5000;
  int linger_ms = 200;
  int reconnect_ms = 50;  // at least, after a connection was lost; not in cluster.toml
};

// What a frame came with: who the CURVE key says the sender is. A route names one connection, for answers.
struct FromReplica {
  ReplicaId replica;
};
struct ClientRoute {
  Bytes routing_id;
};
struct FromClient {
  ClientId client;
  ClientRoute route;
};

// Counted reasons why the gate dropped a frame or a connection before decoding.
struct TransportCounters {
  std::uint64_t frames_in = 0, frames_out = 0, bytes_in = 0, bytes_out = 0;
  std::uint64_t parts_in = 0, parts_out = 0;  // what those frames travelled in, several in one
  std::uint64_t refused_handshakes = 0;       // not CURVE, or a key that is not in the roster
  std::uint64_t malformed_frames = 0;         // too large, several parts, not genuine, not a pack of frames
  std::uint64_t dropped_sends = 0;            // peer unroutable or at its mark
  std::uint64_t unread_sends = 0;             // dropped: the receiver reads too little of what waits for it
  std::uint64_t displaced_connections = 0;    // ended by a newer one, where there were too many
  std::uint64_t slowed_clients = 0;           // times that one sent too fast, and had to wait
  std::uint64_t parts_under_other_rules = 0;  // see under_other_rules()
};

// "tcp://host:port", an IPv6 address in brackets.
std::string tcp_endpoint(const std::string& host, std::uint16_t port);
// A name or an address, without a port.
bool is_host(const std::string& host);

struct ReplicaTransportConfig {
  ReplicaId self;
  CurveKeyPair keys;
  // As tcp_endpoint() makes them. A host given by name is listened for on every IPv4 interface (`localhost`: on
  // 127.0.0.1 only).
  std::string bind_replicas;
  std::string bind_clients;
  struct Peer {
    std::string endpoint;
    CurvePublicKey key;
  };
  std::map<ReplicaId, Peer> peers;             // all others
  std::map<ClientId, CurvePublicKey> clients;  // who may connect to the client port
  TransportLimits limits;
  std::uint32_t rules = 0;  // a mark of those that the whole group must go by
};

// One thread. Sends never block: a frame for a peer that is not connected, or at its mark, is dropped and counted. What
// goes to one receiver travels together: it leaves with the next flush() or poll().
// Handshakes go on inside `poll` only, so that a caller must come back to it within the handshake time-out.
class ReplicaTransport {
 public:
  static std::expected<std::unique_ptr<ReplicaTransport>, TransportError> open(ReplicaTransportConfig config);
  // The same in two steps, for a caller that has long work to do before its first poll(). Strangers' connections would
  // pile up meanwhile.
  static std::expected<std::unique_ptr<ReplicaTransport>, TransportError> prepare(ReplicaTransportConfig config);
  virtual std::optional<TransportError> listen() = 0;
  virtual ~ReplicaTransport() = default;

  virtual void send(ReplicaId to, ByteView frame) = 0;
  virtual void reply(const ClientRoute& route, ByteView frame) = 0;
  // Whether a reply of that size may wait for this client now. It counts as dropped when it may not.
  virtual bool takes(const ClientRoute& route, std::size_t bytes) = 0;
  // This client sent a frame that serves nobody: it was refused as soon as it was read, or only asks for the status.
  // Who sends many of them has to wait.
  virtual void wasted(ClientId client) = 0;
  // Whoever is about to block for anything but poll() lets go of what he has sent.
  virtual void flush() = 0;

  using ReplicaHandler = std::function<void(FromReplica, ByteView frame)>;
  using ClientHandler = std::function<void(const FromClient&, ByteView frame)>;
  // Waits until something arrives, `wake_fd` becomes readable, a signal comes or `timeout` passes; then hands over what
  // is there, from each socket (replicas first) until `max_frames` are reached, with those that travelled together, and
  // returns how many frames it handed over. A frame is valid during its call only.
  virtual std::size_t poll(std::chrono::milliseconds timeout, std::size_t max_frames, const ReplicaHandler& on_replica,
                           const ClientHandler& on_client) = 0;
  // A descriptor that also wakes poll (an eventfd of the verification pool); -1 for none. Not read here.
  virtual void watch(int wake_fd) = 0;
  virtual const TransportCounters& counters() const = 0;
  // The peer has another key from now on: its old one is not admitted any more, and what is sent to it goes to the new
  // one. Unless the key is somebody else's, or this replica itself is meant: then nothing changes.
  virtual void change_key(ReplicaId peer, const CurvePublicKey& key) = 0;
  // Peers that go by other rules than this replica, as far as they said anything. Nothing of them is handed over.
  virtual const std::set<ReplicaId>& under_other_rules() const = 0;
};

// The I/O thread of client transports. Several clients of one process share one.
class ClientIo;
std::shared_ptr<ClientIo> make_client_io();

struct ClientTransportConfig {
  std::shared_ptr<ClientIo> io;  // null: a thread of its own
  CurveKeyPair keys;
  struct Server {
    std::string endpoint;
    CurvePublicKey key;
  };
  std::map<ReplicaId, Server> servers;
  TransportLimits limits;
};

// A client's connections to every replica's client port. One thread. Sends never block: a frame for a replica that is
// not connected waits for it, up to the mark; one above `client_message_bytes` is dropped. What goes to one replica
// travels together: it leaves with the next wait_any() or poll(). Handshakes go on inside these two only.
class ClientTransport {
 public:
  static std::expected<std::unique_ptr<ClientTransport>, TransportError> open(ClientTransportConfig config);
  virtual ~ClientTransport() = default;
  // Waits until one of `transports` may have input, `timeout` at most; returns those that may. All come from open(),
  // with one ClientIo.
  static std::vector<ClientTransport*> wait_any(const std::vector<ClientTransport*>& transports,
                                                std::chrono::milliseconds timeout);
  virtual void send(ReplicaId to, ByteView frame) = 0;
  // As above; the CURVE server key of the connection names the replica.
  virtual std::size_t poll(std::chrono::milliseconds timeout,
                           const std::function<void(ReplicaId, ByteView frame)>& on_frame) = 0;
};

}  // namespace breakwater
