// The ZeroMQ sockets of replicas and clients, with CURVE, an allow-list, and bounded queues and message sizes. The
// transport may lose messages.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/bytes.hpp"
#include "core/ids.hpp"
#include "crypto/box.hpp"

namespace breakwater {

// An error of the environment (a port in use, a bad address), in one line that names the problem and the fix.
struct TransportError {
  std::string message;
};

struct TransportLimits {
  int high_water_mark = 4096;  // messages per peer and direction; beyond it they are dropped
  std::int64_t replica_message_bytes = 16 << 20;
  std::int64_t client_message_bytes = 512 << 10;
  int handshake_ms = 5000;
  int linger_ms = 200;
  int reconnect_ms = 50;  // the minimum delay after a lost connection; not in cluster.toml
};

// The sender of a frame, as identified by its CURVE key. A route names the connection to answer on.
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

// Counts the frames and connections that the gate dropped before decoding, by reason.
struct TransportCounters {
  std::uint64_t frames_in = 0, frames_out = 0, bytes_in = 0, bytes_out = 0;
  std::uint64_t parts_in = 0, parts_out = 0;  // the packs that carried those frames
  std::uint64_t refused_handshakes = 0;       // not CURVE, or a key that is not in the roster
  std::uint64_t malformed_frames = 0;         // too large, several parts, not genuine, not a pack of frames
  std::uint64_t dropped_sends = 0;            // the peer is unreachable or at its high-water mark
  std::uint64_t unread_sends = 0;             // dropped because the receiver reads too slowly
  std::uint64_t displaced_connections = 0;    // closed to make room for a newer connection
  std::uint64_t slowed_clients = 0;           // how often a client sent too fast and had to wait
  std::uint64_t slowed_peers = 0;             // how often a peer sent too many useless bytes and had to wait
  std::uint64_t early_guest_messages = 0;     // dropped because a guest asked too often
  std::uint64_t parts_under_other_rules = 0;  // see under_other_rules()
};

// "tcp://host:port", an IPv6 address in brackets.
std::string tcp_endpoint(const std::string& host, std::uint16_t port);
// True for a name or an address without a port.
bool is_host(const std::string& host);

// The client id of everybody who connects with ReplicaTransportConfig::anonymous.
inline constexpr ClientId kAnonymousClient{0xFFFF'FFFF};

struct ReplicaTransportConfig {
  ReplicaId self;
  CurveKeyPair keys;
  // Endpoints from tcp_endpoint(). If the host is a name, the replica listens on every IPv4 interface (for `localhost`,
  // only on 127.0.0.1). If an endpoint is empty, that listener does not listen.
  std::string bind_replicas;
  std::string bind_clients;
  struct Peer {
    std::string endpoint;
    CurvePublicKey key;
    // The endpoint is the peer's client listener, and this process is a learner. Frames for the peer have a client's
    // size limit, and poll() gives its answers to the ReplicaHandler. Its key is not admitted at our replicas'
    // listener.
    bool answers = false;

    bool operator==(const Peer&) const = default;
  };
  std::map<ReplicaId, Peer> peers;             // all others
  std::map<ClientId, CurvePublicKey> clients;  // who may connect to the client port
  // The endpoints of members that are no peers. The listeners keep room for their hosts, as they do for the peers'.
  std::set<std::string> expected;
  TransportLimits limits;
  std::uint32_t rules = 0;  // a fingerprint of the rules that the whole group must share
  // A key pair that everybody knows. The client listener admits it as client kAnonymousClient. A guest that knows no
  // current key of this replica may also use it as the server's key; such a connection proves nothing about either
  // side. Each guest has small limits of its own (core/admission/shares.hpp). Guests are the first to lose a connection
  // when room is short.
  std::optional<CurveKeyPair> anonymous;
};

// One thread. Sends never block: if a peer is not connected or is at its high-water mark, the frame is dropped and
// counted. Frames for one receiver are packed together, and leave with the next flush() or poll().
// Handshakes advance only inside poll(), so the caller must call it again within the handshake timeout.
class ReplicaTransport {
 public:
  static std::expected<std::unique_ptr<ReplicaTransport>, TransportError> open(ReplicaTransportConfig config);
  // Opens the transport in two steps, for a caller that has much work to do before its first poll(). Otherwise
  // connections from strangers would pile up during that work.
  static std::expected<std::unique_ptr<ReplicaTransport>, TransportError> prepare(ReplicaTransportConfig config);
  virtual std::optional<TransportError> listen() = 0;
  virtual ~ReplicaTransport() = default;

  virtual void send(ReplicaId to, ByteView frame) = 0;
  virtual void reply(const ClientRoute& route, ByteView frame) = 0;
  // True if a reply of this size can be queued for this client now. If not, the reply is counted as dropped.
  virtual bool takes(const ClientRoute& route, std::size_t bytes) = 0;
  // Reports a useless frame from this client: one that was refused as soon as it was read, or only asks for the status.
  // A client that sends many such frames has to wait.
  virtual void penalize(ClientId client) = 0;
  // The same for a frame from a peer that is being ignored.
  virtual void penalize(ReplicaId peer, std::size_t bytes) = 0;
  // Sends the buffered frames. Call it before you block in anything other than poll().
  virtual void flush() = 0;

  using ReplicaHandler = std::function<void(FromReplica, ByteView frame)>;
  using ClientHandler = std::function<void(const FromClient&, ByteView frame)>;
  // Waits until input arrives, `wake_fd` becomes readable, a signal comes or `timeout` passes. Then it delivers up to
  // `max_frames` from each socket (replicas first), plus the rest of the last pack. Returns the number of frames
  // delivered. A frame is valid only during its callback.
  virtual std::size_t poll(std::chrono::microseconds timeout, std::size_t max_frames, const ReplicaHandler& on_replica,
                           const ClientHandler& on_client) = 0;
  // Sets a descriptor that also wakes poll (an eventfd of the verification pool), or -1 for none. It is not read here.
  virtual void watch(int wake_fd) = 0;
  virtual const TransportCounters& counters() const = 0;
  // Moves to the next configuration; limits, rules and guest stay as they are. It flushes, and then sends `farewell`
  // (unless empty) on every open connection of the client listener and on every open link that is not `answers`.
  // - A connection stays if the keys of both ends, its owner and its address stay. Any other delivers nothing more and
  //   takes no more frames. It is closed a second later, so that the peer can read what was sent.
  //   Within that second, a client that follows to our new key gets its connection back.
  // - For two seconds, a new link retries quickly and queues its frames, because its peer may switch a moment later.
  // - The old secret key is wiped. A listener whose address changes may block briefly, until the address is free.
  // After an error, the rest of `config` is in effect all the same. A handler of poll() may call this.
  virtual std::optional<TransportError> renew(ReplicaTransportConfig config, ByteView final_frame) = 0;
  // Flushes, and replaces the list of clients. A connection whose key is no longer admitted for its client ends as in
  // renew(). A handler of poll() may call this.
  virtual void admit_clients(const std::map<ClientId, CurvePublicKey>& clients) = 0;
  // The number of peers whose link has finished its handshake and has not ended, as of the last poll().
  virtual std::size_t open_links() const = 0;
  // For the open links, as the kernel measures them.
  virtual std::map<ReplicaId, std::chrono::microseconds> round_trips() const = 0;
  // The peers whose messages show that their rules differ from this replica's. Their frames are not delivered.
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

    bool operator==(const Server&) const = default;
  };
  std::map<ReplicaId, Server> servers;
  TransportLimits limits;
  std::size_t max_faulty = 0;  // how many of the servers may lie
};

// A client's connections to every replica's client port. One thread. Sends never block. Frames for a replica that is
// not connected are queued, up to the high-water mark. A frame above `client_message_bytes` is dropped. Frames for one
// replica are packed together, and leave with the next wait_any() or poll(). Handshakes advance only in these calls.
class ClientTransport {
 public:
  static std::expected<std::unique_ptr<ClientTransport>, TransportError> open(ClientTransportConfig config);
  virtual ~ClientTransport() = default;
  // Waits at most `timeout` until some of `transports` may have input, and returns those. All must come from open(),
  // with the same ClientIo.
  static std::vector<ClientTransport*> wait_any(const std::vector<ClientTransport*>& transports,
                                                std::chrono::milliseconds timeout);
  virtual void send(ReplicaId to, ByteView frame) = 0;
  // Like ReplicaTransport::poll. The connection's CURVE server key identifies the replica.
  virtual std::size_t poll(std::chrono::milliseconds timeout,
                           const std::function<void(ReplicaId, ByteView frame)>& on_frame) = 0;
  // Replaces the servers. Drops all unsent frames, and the links whose endpoint changes. A server with a new key is not
  // heard until it has proved that key. For two seconds, a new link retries quickly. After an error, the other servers
  // are in effect. Never call it from poll()'s callback.
  virtual std::optional<TransportError> renew(std::map<ReplicaId, ClientTransportConfig::Server> servers,
                                              std::size_t max_faulty) = 0;
  // The number of servers whose link has finished its handshake and has not ended, as of the last poll() or wait_any().
  virtual std::size_t open_links() const = 0;
};

}  // namespace breakwater
