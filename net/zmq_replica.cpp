// A replica's connections: a door for replicas, a door for clients, and a link to the door of each peer.
#include <poll.h>
#include <sys/resource.h>

#include <algorithm>

#include "net/frame_pack.hpp"
#include "net/zmq_door.hpp"
#include "net/zmq_link.hpp"

namespace breakwater {

namespace {

using Clock = std::chrono::steady_clock;

// ZeroMQ gets two I/O threads. Clients use the second, so they never delay the votes on the first.
constexpr int kIoThreads = 2;
constexpr std::uint64_t kThreadOfReplicas = 1, kThreadOfClients = 2;  // as masks

// The room is smaller if this process may not open enough descriptors.
ConnectionRoom room_for_clients() {
  ConnectionRoom room = kRoomForClients;
  rlimit descriptors{};
  if (::getrlimit(RLIMIT_NOFILE, &descriptors) != 0) return room;
  const std::size_t free = std::max<std::size_t>(descriptors.rlim_cur, kDescriptorsKept + 2) - kDescriptorsKept;
  room.all = std::min(room.all, free);
  room.strangers = std::min(room.strangers, free / 2);
  return room;
}

// One call reads at most this many pieces (2 MiB) from a door. The caller's limit on frames applies too.
constexpr std::size_t kPiecesPerPoll = 256;

Door::Rules rules_for_replicas(const ReplicaTransportConfig& config) {
  Door::Admitted keys;
  for (const auto& [id, peer] : config.peers) keys.emplace(peer.key, id.value);
  return {.admitted = std::move(keys),
          .room = kRoomForReplicas,
          .most_bytes = most_pack_bytes(config.limits.replica_message_bytes),
          .has_pace = false,
          .socket = {kPiecesAheadOfPeer, kThreadOfReplicas}};
}

Door::Rules rules_for_clients(const ReplicaTransportConfig& config) {
  Door::Admitted keys;
  for (const auto& [id, key] : config.clients) keys.emplace(key, id.value);
  return {.admitted = std::move(keys),
          .room = room_for_clients(),
          .most_bytes = most_pack_bytes(config.limits.client_message_bytes),
          .has_pace = true,
          .socket = {kPiecesAheadOfClient, kThreadOfClients, kKernelBufferOfClient}};
}

ClientRoute route_of(Door::Id connection) { return {Writer().u64(connection).take()}; }
Door::Id connection_of(const ClientRoute& route) { return Reader(route.routing_id).u64(); }

class ZmqReplicaTransport final : public ReplicaTransport {
 public:
  explicit ZmqReplicaTransport(ReplicaTransportConfig config)
      : config_(std::move(config)),
        context_(kIoThreads),
        replica_door_(context_, config_.keys, config_.limits, rules_for_replicas(config_), counters_),
        client_door_(context_, config_.keys, config_.limits, rules_for_clients(config_), counters_) {}

  std::optional<TransportError> start();

  std::optional<TransportError> listen() override;
  void send(ReplicaId to, ByteView frame) override;
  void reply(const ClientRoute& route, ByteView frame) override;
  bool takes(const ClientRoute& route, std::size_t bytes) override;
  void wasted(ClientId client) override { client_door_.wasted(client.value); }
  void wasted(ReplicaId peer, std::size_t bytes) override { replica_door_.wasted(peer.value, bytes); }
  void flush() override;
  std::size_t poll(std::chrono::milliseconds timeout, std::size_t max_frames, const ReplicaHandler& on_replica,
                   const ClientHandler& on_client) override;
  void watch(int wake_fd) override { wake_fd_ = wake_fd; }
  const TransportCounters& counters() const override { return counters_; }
  void change_key(ReplicaId peer, const CurvePublicKey& key) override;
  const std::set<ReplicaId>& under_other_rules() const override { return under_other_rules_; }

 private:
  struct Peer {
    std::unique_ptr<Link> link;
    FramePack waiting;
    std::shared_ptr<Receiver> receiver;
  };
  static auto to_peer(Peer& peer) {
    return [&peer](ByteView pack) { return peer.link->send(pack, peer.receiver); };
  }
  auto to_client(Door::Id connection) {
    return [this, connection](ByteView pack) { return client_door_.send(connection, pack); };
  }

  std::optional<TransportError> connect(ReplicaId id, const ReplicaTransportConfig::Peer& peer);
  template <class Send>
  void add(ByteView frame, FramePack& pack, const Receiver& receiver, const Send& send);
  template <class Send>
  void send_pack(FramePack& pack, const Send& send);
  bool wait_until(Clock::time_point deadline);
  template <class Deliver>
  std::size_t hand_over(Door& door, std::size_t max_frames, const Deliver& deliver);
  bool goes_by_other_rules(ReplicaId peer, ByteView pack);

  ReplicaTransportConfig config_;
  TransportCounters counters_;
  zmq::context_t context_;  // outlives every socket below
  Resolver resolver_;
  Door replica_door_;
  Door client_door_;
  std::shared_ptr<Unread> unread_by_peers_ = std::make_shared<Unread>(kMaxUnreadByPeers, kMaxUnreadByPeer);
  std::map<ReplicaId, Peer> peers_;
  std::map<Door::Id, FramePack> answers_;  // unsent answers; the last flush's packs are kept to reuse their memory
  int wake_fd_ = -1;
  std::set<ReplicaId> under_other_rules_;
};

std::optional<TransportError> ZmqReplicaTransport::listen() {
  if (auto error = replica_door_.socket().listen(config_.bind_replicas)) return error;
  return client_door_.socket().listen(config_.bind_clients);
}

std::optional<TransportError> ZmqReplicaTransport::start() {
  for (const auto& [id, peer] : config_.peers) {
    if (auto error = connect(id, peer)) return error;
  }
  return std::nullopt;
}

// After the handshake a peer has nothing to say on this connection.
std::optional<TransportError> ZmqReplicaTransport::connect(ReplicaId id, const ReplicaTransportConfig::Peer& peer) {
  auto link = std::make_unique<Link>(context_, resolver_, config_.keys, Link::Peer{peer.endpoint, peer.key, 0},
                                     config_.limits, StreamSocket::Options{kPiecesAheadOfClient, kThreadOfReplicas});
  if (auto error = link->start()) return error;
  peers_.emplace(id, Peer{std::move(link), FramePack(config_.limits.replica_message_bytes, config_.rules),
                          std::make_shared<Receiver>(unread_by_peers_)});
  return std::nullopt;
}

void ZmqReplicaTransport::change_key(ReplicaId id, const CurvePublicKey& key) {
  const auto peer = config_.peers.find(id);
  if (peer == config_.peers.end() || peer->second.key == key || !replica_door_.change_key(id.value, key)) return;
  peer->second.key = key;
  peers_.erase(id);
  // The address has not changed, and it was valid before.
  static_cast<void>(connect(id, peer->second));
}

// --- sending

template <class Send>
void ZmqReplicaTransport::send_pack(FramePack& pack, const Send& send) {
  const std::size_t frames = pack.frames(), bytes = pack.bytes().size();
  const bool is_sent = send(pack.bytes());
  pack.clear();
  if (!is_sent) {
    counters_.dropped_sends += frames;
    return;
  }
  ++counters_.parts_out;
  counters_.frames_out += frames;
  counters_.bytes_out += bytes;
}

template <class Send>
void ZmqReplicaTransport::add(ByteView frame, FramePack& pack, const Receiver& receiver, const Send& send) {
  if (!receiver.has_room(pack.bytes().size() + frame.size())) {
    ++counters_.unread_sends;
    return;
  }
  if (!pack.has_room(frame)) send_pack(pack, send);
  pack.add(frame);
  if (pack.bytes().size() >= kMaxPackedBytes) send_pack(pack, send);  // and is counted at once
}

// Nothing is queued for a disconnected peer. The protocol later resends what that peer needs.
void ZmqReplicaTransport::send(ReplicaId to, ByteView frame) {
  const auto peer = peers_.find(to);
  // An oversized frame would make the peer close the connection, and the other queued frames would be lost.
  if (peer == peers_.end() || static_cast<std::int64_t>(frame.size()) > config_.limits.replica_message_bytes) {
    ++counters_.dropped_sends;
    return;
  }
  add(frame, peer->second.waiting, *peer->second.receiver, to_peer(peer->second));
}

void ZmqReplicaTransport::reply(const ClientRoute& route, ByteView frame) {
  const Door::Id connection = connection_of(route);
  const Receiver* const receiver = client_door_.receiver_at(connection);
  if (receiver == nullptr) {
    ++counters_.dropped_sends;
    return;
  }
  FramePack& pack = answers_.try_emplace(connection, config_.limits.replica_message_bytes).first->second;
  add(frame, pack, *receiver, to_client(connection));
}

bool ZmqReplicaTransport::takes(const ClientRoute& route, std::size_t bytes) {
  const Receiver* const receiver = client_door_.receiver_at(connection_of(route));
  const bool has_room = receiver != nullptr && receiver->has_room(bytes);
  if (!has_room) ++(receiver == nullptr ? counters_.dropped_sends : counters_.unread_sends);
  return has_room;
}

void ZmqReplicaTransport::flush() {
  for (auto& [id, peer] : peers_) {
    if (!peer.waiting.empty()) send_pack(peer.waiting, to_peer(peer));
  }
  // Forget connections that got nothing since the last flush. Otherwise they would pile up over the years.
  std::erase_if(answers_, [](const auto& entry) { return entry.second.empty(); });
  for (auto& [connection, pack] : answers_) send_pack(pack, to_client(connection));
}

// --- receiving

bool ZmqReplicaTransport::goes_by_other_rules(ReplicaId peer, ByteView pack) {
  const std::uint32_t mark = mark_of_pack(pack);
  if (mark == config_.rules || !unpack_frames(pack, mark)) return false;
  under_other_rules_.insert(peer);
  ++counters_.parts_under_other_rules;
  return true;
}

template <class Deliver>
std::size_t ZmqReplicaTransport::hand_over(Door& door, std::size_t max_frames, const Deliver& deliver) {
  const bool of_replicas = &door == &replica_door_;
  std::size_t handed_over = 0, pieces = kPiecesPerPoll;
  while (handed_over < max_frames) {
    const std::optional<Door::Arrival> arrival = door.receive(pieces);
    if (!arrival) break;
    const auto frames = unpack_frames(arrival->message, of_replicas ? config_.rules : 0);
    if (!frames) {
      ++handed_over;  // so that a flood of bad packs cannot make the round endless
      door.wasted(arrival->owner, arrival->message.size());
      if (!of_replicas || !goes_by_other_rules(ReplicaId(arrival->owner), arrival->message))
        ++counters_.malformed_frames;
      continue;
    }
    if (of_replicas) under_other_rules_.erase(ReplicaId(arrival->owner));
    ++counters_.parts_in;
    counters_.frames_in += frames->size();
    counters_.bytes_in += arrival->message.size();
    handed_over += frames->size();
    for (const ByteView frame : *frames) deliver(*arrival, frame);
  }
  return handed_over;
}

// Polls the descriptors every time. Clients can keep their door busy forever, and the replicas' door must still be
// read. Returns true if the caller's descriptor or a signal ended the wait.
bool ZmqReplicaTransport::wait_until(Clock::time_point deadline) {
  std::vector<StreamSocket*> sockets = {&replica_door_.socket(), &client_door_.socket()};
  for (auto& [id, peer] : peers_) {
    if (!peer.link->is_open()) sockets.push_back(&peer.link->socket());
  }
  std::vector<pollfd> watched(sockets.size() + 1, {wake_fd_, POLLIN, 0});
  for (std::size_t i = 0; i < sockets.size(); ++i) watched[i].fd = sockets[i]->descriptor();
  const Clock::time_point end = std::min({deadline, replica_door_.due(), client_door_.due()});
  const auto left = std::max(std::chrono::ceil<std::chrono::milliseconds>(end - Clock::now()), {});
  const bool may_wait = std::ranges::none_of(sockets, &StreamSocket::may_have_input);
  if (::poll(watched.data(), watched.size(), may_wait ? static_cast<int>(left.count()) : 0) < 0) return true;
  for (std::size_t i = 0; i < sockets.size(); ++i) {
    if (watched[i].revents != 0) sockets[i]->wake();
  }
  return watched.back().revents != 0;
}

std::size_t ZmqReplicaTransport::poll(std::chrono::milliseconds timeout, std::size_t max_frames,
                                      const ReplicaHandler& on_replica, const ClientHandler& on_client) {
  const Clock::time_point deadline = Clock::now() + timeout;
  const auto from_replica = [&](const Door::Arrival& from, ByteView frame) {
    on_replica({ReplicaId(from.owner)}, frame);
  };
  const auto from_client = [&](const Door::Arrival& from, ByteView frame) {
    on_client({ClientId(from.owner), route_of(from.connection)}, frame);
  };
  flush();
  for (;;) {
    const bool is_woken = wait_until(deadline);
    std::size_t handed_over = hand_over(replica_door_, max_frames, from_replica);
    handed_over += hand_over(client_door_, max_frames, from_client);
    const Clock::time_point now = Clock::now();
    for (Door* door : {&replica_door_, &client_door_}) door->tend(now);
    for (auto& [id, peer] : peers_) peer.link->tend(now);
    if (handed_over > 0 || is_woken || now >= deadline) return handed_over;
  }
}

}  // namespace

std::expected<std::unique_ptr<ReplicaTransport>, TransportError> ReplicaTransport::open(ReplicaTransportConfig config) {
  auto transport = prepare(std::move(config));
  if (auto error = transport ? (*transport)->listen() : std::nullopt) return std::unexpected(std::move(*error));
  return transport;
}

std::expected<std::unique_ptr<ReplicaTransport>, TransportError> ReplicaTransport::prepare(
    ReplicaTransportConfig config) {
  if (auto error = limits_error(config.limits)) return std::unexpected(std::move(*error));
  try {
    auto transport = std::make_unique<ZmqReplicaTransport>(std::move(config));
    if (auto error = transport->start()) return std::unexpected(std::move(*error));
    return transport;
  } catch (const zmq::error_t& error) {
    return std::unexpected(TransportError{std::string("cannot set up ZeroMQ: ") + error.what() +
                                          "; check the limits in cluster.toml and the open-file limit (ulimit -n)"});
  }
}

}  // namespace breakwater
