// A replica's connections: a listener for replicas, a listener for clients, and a link to the listener of each peer.
#include <poll.h>
#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "net/codec/frame_pack.hpp"
#include "net/transport/link.hpp"
#include "net/transport/listener.hpp"

namespace breakwater {

namespace {

using Clock = std::chrono::steady_clock;

// ZeroMQ gets two I/O threads. Clients use the second, so they never delay the votes on the first.
constexpr int kIoThreads = 2;
constexpr std::uint64_t kThreadOfReplicas = 1, kThreadOfClients = 2;  // as masks

// The capacity is smaller if this process may not open enough descriptors.
ConnectionLimits client_capacity() {
  ConnectionLimits capacity = kClientConnectionLimits;
  rlimit descriptors{};
  if (::getrlimit(RLIMIT_NOFILE, &descriptors) != 0) return capacity;
  const std::size_t free = std::max<std::size_t>(descriptors.rlim_cur, kReservedDescriptors + 2) - kReservedDescriptors;
  capacity.all = std::min(capacity.all, free);
  capacity.unauthenticated = std::min(capacity.unauthenticated, free / 2);
  return capacity;
}

// One call reads at most this many pieces (2 MiB) from a listener. The caller's limit on frames applies too.
constexpr std::size_t kPiecesPerPoll = 256;
// The same in bytes, for each link on which a peer answers.
constexpr std::uint64_t kAnswerBytesPerPoll = std::uint64_t{2} << 20;
// ZeroMQ closes a listener a moment after it is told to, and a replica on the same host may be about to free the port.
constexpr std::chrono::milliseconds kBindTimeout{200};

static_assert(kAnonymousClient.value == ConnectionTable::kAnonymousOwner);

Listener::Admitted keys_of_replicas(const ReplicaTransportConfig& config) {
  Listener::Admitted keys;
  for (const auto& [id, peer] : config.peers) {
    if (!peer.answers) keys.emplace(peer.key, id.value);
  }
  return keys;
}

// Everybody has the anonymous key, so it never stands for a real client.
Listener::Admitted keys_of_clients(const ReplicaTransportConfig& config) {
  Listener::Admitted keys;
  if (config.anonymous) keys.emplace(config.anonymous->public_key, kAnonymousClient.value);
  for (const auto& [id, key] : config.clients) {
    if (id != kAnonymousClient) keys.emplace(key, id.value);
  }
  return keys;
}

std::string address_in(const std::string& endpoint) {
  std::string host = endpoint.substr(0, endpoint.rfind(':'));
  host.erase(0, host.rfind('/') + 1);
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  return whole_address_of(host);
}

Listener::Rules rules_for_replicas(const ReplicaTransportConfig& config) {
  return {.admitted = keys_of_replicas(config),
          .capacity = kReplicaConnectionLimits,
          .max_bytes = max_pack_bytes(config.limits.replica_message_bytes),
          .is_rate_limited = false,
          .socket = {kReadAheadChunksPerPeer, kThreadOfReplicas}};
}

Listener::Rules rules_for_clients(const ReplicaTransportConfig& config) {
  return {.admitted = keys_of_clients(config),
          .capacity = client_capacity(),
          .max_bytes = max_pack_bytes(config.limits.client_message_bytes),
          .is_rate_limited = true,
          .socket = {kReadAheadChunksPerClient, kThreadOfClients, kKernelBufferOfClient},
          .anonymous = config.anonymous ? &*config.anonymous : nullptr,
          .renews = true};
}

ClientRoute route_of(Listener::Id connection) { return {Writer().u64(connection).take()}; }
Listener::Id connection_of(const ClientRoute& route) { return Reader(route.routing_id).u64(); }

class ZmqReplicaTransport final : public ReplicaTransport {
 public:
  explicit ZmqReplicaTransport(const ReplicaTransportConfig& config)
      : config_(config),
        context_(kIoThreads),
        replica_listener_(context_, config_.keys, config_.limits, rules_for_replicas(config_), counters_),
        client_listener_(context_, config_.keys, config_.limits, rules_for_clients(config_), counters_) {}

  std::optional<TransportError> start();

  std::optional<TransportError> listen() override;
  void send(ReplicaId to, ByteView frame) override;
  void reply(const ClientRoute& route, ByteView frame) override;
  bool takes(const ClientRoute& route, std::size_t bytes) override;
  void penalize(ClientId client) override { client_listener_.penalize(client.value); }
  void penalize(ReplicaId peer, std::size_t bytes) override { replica_listener_.penalize(peer.value, bytes); }
  void flush() override;
  std::size_t poll(std::chrono::microseconds timeout, std::size_t max_frames, const ReplicaHandler& on_replica,
                   const ClientHandler& on_client) override;
  void watch(int wake_fd) override { wake_fd_ = wake_fd; }
  const TransportCounters& counters() const override { return counters_; }
  std::optional<TransportError> renew(ReplicaTransportConfig config, ByteView final_frame) override;
  void admit_clients(const std::map<ClientId, TransportPublicKey>& clients) override;
  std::size_t open_links() const override {
    return std::ranges::count_if(peers_, [](const auto& entry) { return entry.second.link->is_connected(); });
  }
  std::map<ReplicaId, std::chrono::microseconds> round_trips() const override {
    std::map<ReplicaId, std::chrono::microseconds> times;
    for (const auto& [id, peer] : peers_) {
      if (const auto time = peer.link->round_trip()) times.emplace(id, *time);
    }
    return times;
  }
  const std::set<ReplicaId>& under_other_rules() const override { return under_other_rules_; }

 private:
  struct Peer {
    std::unique_ptr<Link> link;
    FramePack waiting;
    std::shared_ptr<Receiver> receiver;
    bool answers;
    std::vector<FramePack> unsent = {};  // until a new link opens
    std::size_t unsent_bytes = 0;
  };

  std::optional<TransportError> connect(ReplicaId id, const ReplicaTransportConfig::Peer& peer);
  void send_final_frame(ByteView final_frame);
  void retire_links(const ReplicaTransportConfig& next, bool has_new_keys);
  std::optional<TransportError> open_listeners(std::chrono::milliseconds timeout);
  template <class To>
  void add(ByteView frame, FramePack& pack, const Receiver& receiver, To& to);
  void send_pack(FramePack& pack, Peer& peer);
  void send_pack(FramePack& pack, Listener::Id connection);
  void count_and_clear(FramePack& pack, bool is_sent);
  void expect_peers(Clock::time_point now);
  void maintain_links(Clock::time_point now);
  bool is_read(ReplicaId id, const Peer& peer) const {
    return peer.answers && !replica_listener_.is_throttled(id.value);
  }
  bool wait_until(Clock::time_point deadline);
  template <class Deliver>
  std::size_t deliver_frames(Listener& listener, std::size_t max_frames, const Deliver& deliver);
  std::size_t deliver_answers(std::size_t max_frames, const ReplicaHandler& on_replica);
  std::size_t deliver_answers_of(ReplicaId id, std::size_t max_frames, const ReplicaHandler& on_replica);
  void count_in(ByteView pack, std::size_t frames);
  bool uses_other_rules(ReplicaId peer, ByteView pack);

  ReplicaTransportConfig config_;
  TransportCounters counters_;
  zmq::context_t context_;  // outlives every socket below
  Resolver resolver_;
  Listener replica_listener_;
  Listener client_listener_;
  std::shared_ptr<SendBudget> unread_by_peers_ = std::make_shared<SendBudget>(kMaxUnreadByPeers, kMaxUnreadByPeer);
  std::map<ReplicaId, Peer> peers_;
  std::multimap<Clock::time_point, std::unique_ptr<Link>> retired_;  // by their end; they are no longer used
  Bytes buffer_;                                                     // the buffer for the current answer of a peer
  bool listens_ = false;
  std::uint64_t renewals_ = 0;                 // shows that a handler may have ended the connection that is being read
  std::map<Listener::Id, FramePack> answers_;  // unsent answers; the last flush's packs are kept to reuse their memory
  int wake_fd_ = -1;
  Clock::time_point next_address_refresh_;
  std::set<ReplicaId> under_other_rules_;
};

std::optional<TransportError> ZmqReplicaTransport::listen() {
  listens_ = true;
  return open_listeners({});
}

std::optional<TransportError> ZmqReplicaTransport::open_listeners(std::chrono::milliseconds timeout) {
  const auto of_replicas = replica_listener_.socket().listen(config_.bind_replicas, timeout);
  const auto of_clients = client_listener_.socket().listen(config_.bind_clients, timeout);
  return of_replicas ? of_replicas : of_clients;
}

std::optional<TransportError> ZmqReplicaTransport::start() {
  for (const auto& [id, peer] : config_.peers) {
    if (auto error = connect(id, peer)) return error;
  }
  return std::nullopt;
}

// After the handshake a peer has nothing to say on this connection, unless it answers us as it would a client.
std::optional<TransportError> ZmqReplicaTransport::connect(ReplicaId id, const ReplicaTransportConfig::Peer& peer) {
  const TransportLimits& limits = config_.limits;
  const std::size_t max_bytes = peer.answers ? max_pack_bytes(limits.replica_message_bytes) : 0;
  auto link = Link::open(context_, resolver_, config_.keys, {peer.endpoint, peer.key, max_bytes}, limits,
                         {peer.answers ? kReadAheadChunksPerPeer : kReadAheadChunksPerClient, kThreadOfReplicas});
  if (!link) return link.error();
  FramePack pack =
      peer.answers ? FramePack(limits.client_message_bytes) : FramePack(limits.replica_message_bytes, config_.rules);
  peers_.emplace(id,
                 Peer{std::move(*link), std::move(pack), std::make_shared<Receiver>(unread_by_peers_), peer.answers});
  return std::nullopt;
}

// --- renewal

std::optional<TransportError> ZmqReplicaTransport::renew(ReplicaTransportConfig config, ByteView final_frame) {
  ++renewals_;
  flush();
  if (!final_frame.empty()) send_final_frame(final_frame);
  const bool has_new_keys = config.keys.public_key != config_.keys.public_key;
  retire_links(config, has_new_keys);

  // Listeners, links and channels all refer to config_.keys, so this overwrites the only copy of the old secret key.
  config_.keys = config.keys;
  wipe(config.keys.secret_key);
  config_.self = config.self;
  config_.bind_replicas = std::move(config.bind_replicas);
  config_.bind_clients = std::move(config.bind_clients);
  config_.peers = std::move(config.peers);
  config_.clients = std::move(config.clients);
  config_.expected = std::move(config.expected);

  replica_listener_.admit(keys_of_replicas(config_), has_new_keys);
  client_listener_.admit(keys_of_clients(config_), has_new_keys);
  next_address_refresh_ = {};
  // Both listeners close before either opens, because one may take the port of the other.
  if (replica_listener_.socket().listens_elsewhere(config_.bind_replicas)) replica_listener_.stop_listening();
  if (client_listener_.socket().listens_elsewhere(config_.bind_clients)) client_listener_.stop_listening();
  std::optional<TransportError> failure = listens_ ? open_listeners(kBindTimeout) : std::nullopt;
  for (const auto& [id, peer] : config_.peers) {
    if (peers_.contains(id)) continue;
    if (auto error = connect(id, peer)) failure = std::move(error);
    else peers_.at(id).link->start_fast_retry();
  }
  return failure;
}

void ZmqReplicaTransport::send_final_frame(ByteView final_frame) {
  for (const auto& [id, peer] : peers_) {
    if (!peer.answers && peer.link->is_connected()) send(id, final_frame);
  }
  for (const Listener::Id connection : client_listener_.open_connections()) reply(route_of(connection), final_frame);
  flush();
}

// A link that is not open has sent nothing, and ends at once together with its handshake.
void ZmqReplicaTransport::retire_links(const ReplicaTransportConfig& next, bool has_new_keys) {
  for (const auto& [id, before] : config_.peers) {
    const auto after = next.peers.find(id);
    if (!has_new_keys && after != next.peers.end() && after->second == before) continue;
    under_other_rules_.erase(id);
    const auto entry = peers_.extract(id);
    if (!entry) continue;
    Peer& peer = entry.mapped();
    for (FramePack& pack : peer.unsent) count_and_clear(pack, false);
    if (peer.link->is_open()) retired_.emplace(Clock::now() + kDrainTime, std::move(peer.link));
  }
}

void ZmqReplicaTransport::admit_clients(const std::map<ClientId, TransportPublicKey>& clients) {
  ++renewals_;
  flush();
  config_.clients = clients;
  client_listener_.admit(keys_of_clients(config_), false);
}

// --- sending

void ZmqReplicaTransport::count_and_clear(FramePack& pack, bool is_sent) {
  if (is_sent) {
    ++counters_.parts_out;
    counters_.frames_out += pack.frames();
    counters_.bytes_out += pack.bytes().size();
  } else {
    counters_.dropped_sends += pack.frames();
  }
  pack.clear();
}

// Only a new link queues packs while it is not open. Otherwise the protocol later resends what the peer needs.
void ZmqReplicaTransport::send_pack(FramePack& pack, Peer& peer) {
  const bool waits = !peer.link->is_connected() && peer.link->is_in_fast_retry(Clock::now()) &&
                     peer.unsent_bytes + pack.bytes().size() <= kMaxUnsentToNewPeer &&
                     std::ssize(peer.unsent) < config_.limits.high_water_mark;
  if (!waits) return count_and_clear(pack, peer.link->send(pack.bytes(), peer.receiver));
  peer.unsent_bytes += pack.bytes().size();
  peer.unsent.push_back(pack);
  pack.clear();
}

void ZmqReplicaTransport::send_pack(FramePack& pack, Listener::Id connection) {
  count_and_clear(pack, client_listener_.send(connection, pack.bytes()));
}

// The address behind a host's name becomes known later, and may change.
void ZmqReplicaTransport::expect_peers(Clock::time_point now) {
  if (now < next_address_refresh_) return;
  next_address_refresh_ = now + std::chrono::seconds(1);
  std::multiset<std::string> addresses;
  for (const auto& [id, peer] : peers_) addresses.insert(address_in(peer.link->endpoint()));
  for (const std::string& endpoint : config_.expected)
    addresses.insert(address_in(resolver_.resolve(endpoint, now).value_or("")));
  for (Listener* listener : {&replica_listener_, &client_listener_}) listener->expect_from(addresses);
}

void ZmqReplicaTransport::maintain_links(Clock::time_point now) {
  expect_peers(now);
  for (auto& [id, peer] : peers_) {
    peer.link->maintain(now);
    if (peer.unsent.empty() || (!peer.link->is_connected() && peer.link->is_in_fast_retry(now))) continue;
    peer.unsent_bytes = 0;
    for (FramePack& pack : std::exchange(peer.unsent, {})) send_pack(pack, peer);
  }
  retired_.erase(retired_.begin(), retired_.upper_bound(now));
}

template <class To>
void ZmqReplicaTransport::add(ByteView frame, FramePack& pack, const Receiver& receiver, To& to) {
  if (!receiver.has_capacity(pack.bytes().size() + frame.size())) {
    ++counters_.unread_sends;
    return;
  }
  if (!pack.has_capacity(frame)) send_pack(pack, to);
  pack.add(frame);
  if (pack.bytes().size() >= kMaxPackedBytes) send_pack(pack, to);  // and is counted at once
}

void ZmqReplicaTransport::send(ReplicaId to, ByteView frame) {
  const auto peer = peers_.find(to);
  const TransportLimits& limits = config_.limits;
  // An oversized frame would make the peer close the connection, and the other queued frames would be lost.
  if (peer == peers_.end() ||
      std::ssize(frame) > (peer->second.answers ? limits.client_message_bytes : limits.replica_message_bytes)) {
    ++counters_.dropped_sends;
    return;
  }
  add(frame, peer->second.waiting, *peer->second.receiver, peer->second);
}

void ZmqReplicaTransport::reply(const ClientRoute& route, ByteView frame) {
  const Listener::Id connection = connection_of(route);
  const Receiver* const receiver = client_listener_.receiver_at(connection);
  if (receiver == nullptr) {
    ++counters_.dropped_sends;
    return;
  }
  FramePack& pack = answers_.try_emplace(connection, config_.limits.replica_message_bytes).first->second;
  add(frame, pack, *receiver, connection);
}

bool ZmqReplicaTransport::takes(const ClientRoute& route, std::size_t bytes) {
  const Receiver* const receiver = client_listener_.receiver_at(connection_of(route));
  const bool has_capacity = receiver != nullptr && receiver->has_capacity(bytes);
  if (!has_capacity) ++(receiver == nullptr ? counters_.dropped_sends : counters_.unread_sends);
  return has_capacity;
}

void ZmqReplicaTransport::flush() {
  for (auto& [id, peer] : peers_) {
    if (!peer.waiting.empty()) send_pack(peer.waiting, peer);
  }
  // Forget connections that got nothing since the last flush. Otherwise they would pile up over the years.
  std::erase_if(answers_, [](const auto& entry) { return entry.second.empty(); });
  for (auto& [connection, pack] : answers_) send_pack(pack, connection);
}

// --- receiving

bool ZmqReplicaTransport::uses_other_rules(ReplicaId peer, ByteView pack) {
  const std::uint32_t fingerprint = fingerprint_of_pack(pack);
  if (fingerprint == config_.rules || !unpack_frames(pack, fingerprint)) return false;
  under_other_rules_.insert(peer);
  ++counters_.parts_under_other_rules;
  return true;
}

void ZmqReplicaTransport::count_in(ByteView pack, std::size_t frames) {
  ++counters_.parts_in;
  counters_.frames_in += frames;
  counters_.bytes_in += pack.size();
}

template <class Deliver>
std::size_t ZmqReplicaTransport::deliver_frames(Listener& listener, std::size_t max_frames, const Deliver& deliver) {
  const bool of_replicas = &listener == &replica_listener_;
  std::size_t delivered = 0, pieces = kPiecesPerPoll;
  while (delivered < max_frames) {
    const std::optional<Listener::Arrival> arrival = listener.receive(pieces);
    if (!arrival) break;
    const auto frames = unpack_frames(arrival->message, of_replicas ? config_.rules : 0);
    if (!frames) {
      ++delivered;  // so that a flood of bad packs cannot make the round endless
      listener.penalize(arrival->owner, arrival->message.size());
      if (!of_replicas || !uses_other_rules(ReplicaId(arrival->owner), arrival->message)) ++counters_.malformed_frames;
      continue;
    }
    if (of_replicas) under_other_rules_.erase(ReplicaId(arrival->owner));
    count_in(arrival->message, frames->size());
    const std::uint64_t renewals = renewals_;
    for (const ByteView frame : *frames) {
      if (renewals != renewals_ && listener.receiver_at(arrival->connection) == nullptr) break;
      ++delivered;
      deliver(*arrival, frame);
      if (arrival->owner == kAnonymousClient.value) break;  // the rest repeats its question
    }
  }
  return delivered;
}

// A handler may call renew(), so no iterator is kept across it.
std::size_t ZmqReplicaTransport::deliver_answers(std::size_t max_frames, const ReplicaHandler& on_replica) {
  std::size_t delivered = 0;
  for (auto peer = peers_.begin(); peer != peers_.end();) {
    const ReplicaId id = peer->first;
    if (is_read(id, peer->second)) delivered += deliver_answers_of(id, max_frames, on_replica);
    peer = peers_.upper_bound(id);
  }
  return delivered;
}

std::size_t ZmqReplicaTransport::deliver_answers_of(ReplicaId id, std::size_t max_frames,
                                                    const ReplicaHandler& on_replica) {
  Link* const link = peers_.at(id).link.get();  // if a handler retires it, it lives until maintain_links()
  const auto is_in_use = [&] { return peers_.contains(id) && peers_.at(id).link.get() == link; };
  std::size_t delivered = 0;
  std::uint64_t cost = 0;
  while (delivered < max_frames && is_in_use()) {
    const std::optional<ByteView> pack = link->receive(buffer_, cost, kAnswerBytesPerPoll);
    if (!pack) break;
    const auto frames = unpack_frames(*pack);
    if (!frames) {
      ++delivered;
      ++counters_.malformed_frames;
      penalize(id, pack->size());
      continue;
    }
    count_in(*pack, frames->size());
    for (const ByteView frame : *frames) {
      if (!is_in_use()) break;
      ++delivered;
      on_replica({id}, frame);
    }
  }
  return delivered;
}

// Polls the descriptors every time. Clients can keep their listener busy forever, and the replicas' listener must still
// be read. Returns true if the caller's descriptor or a signal ended the wait.
bool ZmqReplicaTransport::wait_until(Clock::time_point deadline) {
  std::vector<StreamSocket::Signal*> signals;
  signals.reserve(2 + 2 * peers_.size());
  for (Listener* listener : {&replica_listener_, &client_listener_})
    signals.push_back(&listener->socket().input_signal());
  Clock::time_point end = std::min({deadline, replica_listener_.due(), client_listener_.due()});
  for (auto& [id, peer] : peers_) {
    Link& link = *peer.link;
    signals.push_back(&link.socket().end_signal());
    if (!link.is_open() || is_read(id, peer)) signals.push_back(&link.socket().input_signal());
    end = std::min(end, is_read(id, peer) && link.may_have_messages() ? Clock::time_point() : link.due());
  }
  std::vector<pollfd> watched(signals.size() + 1, {wake_fd_, POLLIN, 0});
  for (std::size_t i = 0; i < signals.size(); ++i) watched[i].fd = signals[i]->descriptor;
  const bool may_wait = std::ranges::none_of(signals, &StreamSocket::Signal::is_set);
  const std::chrono::nanoseconds left = may_wait ? std::max(end - Clock::now(), {}) : Clock::duration();
  const timespec wait{left.count() / std::nano::den, left.count() % std::nano::den};
  if (::ppoll(watched.data(), watched.size(), &wait, nullptr) < 0) return true;
  for (std::size_t i = 0; i < signals.size(); ++i) {
    if (watched[i].revents != 0) signals[i]->is_set = true;
  }
  return watched.back().revents != 0;
}

std::size_t ZmqReplicaTransport::poll(std::chrono::microseconds timeout, std::size_t max_frames,
                                      const ReplicaHandler& on_replica, const ClientHandler& on_client) {
  const Clock::time_point deadline = Clock::now() + timeout;
  const auto from_replica = [&](const Listener::Arrival& from, ByteView frame) {
    on_replica({ReplicaId(from.owner)}, frame);
  };
  const auto from_client = [&](const Listener::Arrival& from, ByteView frame) {
    on_client({ClientId(from.owner), route_of(from.connection)}, frame);
  };
  flush();
  for (;;) {
    const bool is_woken = wait_until(deadline);
    std::size_t delivered = deliver_frames(replica_listener_, max_frames, from_replica);
    delivered += deliver_answers(max_frames, on_replica);
    delivered += deliver_frames(client_listener_, max_frames, from_client);
    const Clock::time_point now = Clock::now();
    for (Listener* listener : {&replica_listener_, &client_listener_}) listener->maintain(now);
    maintain_links(now);
    if (delivered > 0 || is_woken || now >= deadline) return delivered;
  }
}

}  // namespace

std::expected<std::unique_ptr<ReplicaTransport>, TransportError> ReplicaTransport::open(ReplicaTransportConfig config) {
  auto transport = prepare(config);
  wipe(config.keys.secret_key);
  if (auto error = transport ? (*transport)->listen() : std::nullopt) return std::unexpected(std::move(*error));
  return transport;
}

std::expected<std::unique_ptr<ReplicaTransport>, TransportError> ReplicaTransport::prepare(
    ReplicaTransportConfig config) {
  if (auto error = limits_error(config.limits)) return std::unexpected(std::move(*error));
  try {
    auto transport = std::make_unique<ZmqReplicaTransport>(config);
    wipe(config.keys.secret_key);
    if (auto error = transport->start()) return std::unexpected(std::move(*error));
    return transport;
  } catch (const zmq::error_t& error) {
    return std::unexpected(setup_error(error));
  }
}

}  // namespace breakwater
