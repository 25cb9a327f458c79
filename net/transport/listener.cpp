#include "net/transport/listener.hpp"

#include <ctime>
#include <thread>
#include <utility>

namespace breakwater {

namespace {
constexpr std::size_t kMaxSpared = 32;                         // addresses; the kernel limits the size of a filter
constexpr int kStepsAtOnce = 16;                               // handshake steps; they delay votes
constexpr int kFailedStepCostFactor = 4;                       // honest peers seldom fail
constexpr auto kWriteTimeout = std::chrono::milliseconds(50);  // of queued answers, before the listener moves
constexpr auto kShutdownTimeout = std::chrono::seconds(10);    // ZeroMQ reports a close within this time, or never
// A connection is closed once this many newer ones have been accepted.
constexpr Listener::Id kMaxNewerConnections = Listener::Id{1} << 31;

std::chrono::nanoseconds processor_time() {  // of this thread
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}
}  // namespace

Listener::Listener(zmq::context_t& context, const TransportKeyPair& keys, const TransportLimits& limits, Rules rules,
                   TransportCounters& counters)
    : keys_(keys),
      handshake_time_(limits.handshake_ms),
      rules_(std::move(rules)),
      counters_(counters),
      socket_(context, limits, rules_.socket),
      backlog_(rules_.capacity.unauthenticated / 2),
      connections_(rules_.capacity) {}

// --- renewal

void Listener::admit(Admitted admitted, bool has_new_keys) {
  rules_.admitted = std::move(admitted);
  token_checker_ = {};
  std::vector<Id> unfinished;
  for (auto& [id, connection] : by_id_) {
    Channel& channel = connection.channel;
    const bool has_old_key = has_new_keys && !channel.uses_anonymous_key();
    if (has_old_key && channel.has_answered_hello()) unfinished.push_back(id);
    if (!connection.is_in_use()) continue;
    const auto entry = rules_.admitted.find(channel.peer());
    const bool keeps_right = entry != rules_.admitted.end() && entry->second == connection.owner;
    if (has_old_key || !keeps_right) retire(id, connection);
    if (has_old_key && keeps_right && rules_.renews && !connection.is_anonymous() && channel.is_open()) {
      connection.bytes_since_offer = 0;
      socket_.send(connection.route, channel.offer_renewal());
    }
  }
  counters_.refused_handshakes += unfinished.size();
  for (const Id id : unfinished) end(id);
}

void Listener::expect_from(std::multiset<std::string> addresses) {
  expected_ = std::move(addresses);
  const std::multiset<std::string> before = std::exchange(familiar_, expected_);
  std::set<std::uint32_t> owners;
  for (const auto& [key, owner] : rules_.admitted) owners.insert(owner);
  std::erase_if(came_from_, [&](const auto& entry) { return !owners.contains(entry.first); });
  for (const auto& [owner, address] : came_from_) familiar_.insert(address);
  familiar_.erase("");
  for (const std::string& address : before) {
    if (!familiar_.contains(address)) no_longer_familiar(address);
  }
}

// Each owner makes one address familiar at a time, so a liar cannot do that for a whole flood.
void Listener::remember_address(std::uint32_t owner, const std::string& address) {
  if (address.empty()) return;
  familiar_.insert(address);
  const std::string before = std::exchange(came_from_[owner], address);
  if (before.empty()) return;
  familiar_.erase(familiar_.find(before));
  if (!familiar_.contains(before)) no_longer_familiar(before);
}

void Listener::no_longer_familiar(const std::string& address) {
  for (const std::string& source : {address, token_source_of(address)}) connections_.no_longer_familiar(source);
}

void Listener::retire(Id id, Connection& connection) {
  connection.is_retired = true;
  connection.until = Clock::now() + kDrainTime;
  if (std::exchange(connection.waits, false)) connection.tcp.set_paused(false);
  if (reading_ == id) reading_.reset();
  connections_.retire(id);
}

// ZeroMQ drops what it has not written yet. The kernel delivers the rest, as long as we hold the sockets open.
void Listener::stop_listening() {
  const Clock::time_point now = Clock::now();
  while (unread_->bytes > 0 && Clock::now() < now + kWriteTimeout) {
    std::this_thread::sleep_for(std::chrono::microseconds(200));
  }
  while (!by_id_.empty()) {
    auto& [id, connection] = *by_id_.begin();
    const StreamSocket::Route route = connection.route;
    if (connection.is_in_use()) retire(id, connection);
    if (connection.is_retired) held_.emplace(connection.until, connection.tcp.hold());
    end(Id{id});
    to_shut_down_.erase(route);
    shut_down_.emplace(route, now);
  }
  blocked_.clear();
  socket_.stop_listening();
}

// --- receiving

std::optional<Listener::Arrival> Listener::receive(std::size_t& pieces) {
  for (;;) {
    if (reading_) {
      Connection& connection = by_id_.at(*reading_);
      if (const auto message = connection.channel.next_message(buffer_)) {
        connection.short_reads = 0;
        if (!connection.is_anonymous() || !is_early(connection)) return {{*reading_, *connection.owner, *message}};
        if (connection.early_messages > kMaxEarlyAnonymousMessages) displace(reading_);
        continue;
      }
      if (connection.channel.is_broken()) {
        ++counters_.malformed_frames;
        end(*reading_);
      }
      reading_.reset();
    }
    if (pieces == 0) return std::nullopt;
    const std::optional<StreamSocket::Piece> piece = socket_.receive();
    if (!piece) {
      backlog_.socket_was_empty();
      return std::nullopt;
    }
    on_piece(*piece);
    if (reading_ || ++other_pieces_ % kOtherPiecesForOne == 0) --pieces;
  }
}

bool Listener::is_early(Connection& anonymous) {
  const Clock::time_point now = Clock::now();
  if (now < anonymous.next_message) {
    ++anonymous.early_messages;
    ++counters_.early_guest_messages;
    return true;
  }
  anonymous.next_message = now + std::chrono::milliseconds(kAnonymousMessageIntervalMs);
  anonymous.early_messages = 0;
  return false;
}

// Unauthenticated peers of one network count as one, but a familiar address counts by itself.
std::string Listener::source_of_last_piece() {
  const std::string_view host = socket_.host_of_last_piece();
  std::string whole = whole_address_of(host);
  if (whole.size() <= 4 || familiar_.contains(whole)) return whole;
  return address_of(host);
}

void Listener::on_piece(const StreamSocket::Piece& piece) {
  const auto known = ids_.find(piece.route);
  if (piece.bytes.empty()) {
    if (known != ids_.end()) end(known->second);
    if (to_shut_down_.erase(piece.route) + shut_down_.erase(piece.route) == 0) accept(piece.route);
    return;
  }
  if (known == ids_.end()) return backlog_.piece_of_new_or_ended(source_of_last_piece());
  const Id id = known->second;
  Connection& connection = by_id_.at(id);
  if (connection.is_retired) return read_renewal(id, connection, piece.bytes);
  // The wait does not stop what is buffered already, and one client may have many connections full of junk.
  if (rules_.is_rate_limited && connection.waits && rate_limiter_.has_max_penalty(*connection.owner))
    return displace(id);
  connection.channel.arrived(piece.bytes);
  if (connection.owner) {
    arrived_[*connection.owner] += std::max(piece.bytes.size(), kMinReadBytes);
    if (piece.bytes.size() < kShortReadBytes && ++connection.short_reads > kShortReadsPerMessage) {
      if (connection.is_anonymous()) return displace(id);
      penalize(*connection.owner);
    }
    backlog_.piece_of_owner();
    reading_ = id;
  } else if (++connection.handshake_reads <= kMaxReadsOfHandshake && connection.channel.has_step()) {
    const bool has_token = takes_admission_token(id, connection);
    queue_step(id, connection);
    const std::optional<Id> evicted =
        has_token ? connections_.on_accepted(id, connection.source(), familiar_.contains(connection.address))
                  : std::nullopt;
    displace(evicted ? evicted
                     : queue_of(connection)
                           .eviction_candidate(connection.lane(), Clock::now(), rules_.capacity.unauthenticated));
  } else if (connection.handshake_reads > kMaxReadsOfHandshake || connection.channel.is_broken()) {
    ++counters_.refused_handshakes;
    end(id);
  }
}

// Everybody has the anonymous key, so its tokens do not count.
bool Listener::takes_admission_token(Id id, Connection& connection) {
  const std::optional<AdmissionToken> admission_token =
      connection.token_owner ? std::nullopt : connection.channel.admission_token();
  const auto admitted = admission_token ? rules_.admitted.find(admission_token->client) : rules_.admitted.end();
  if (admitted == rules_.admitted.end() || admitted->second == ConnectionTable::kAnonymousOwner) return false;
  if (!token_checker_.takes(*admission_token, keys_.secret_key, Clock::now())) return false;
  handshakes_.remove(connection.lane(), id);
  connection.token_owner = admitted->second;
  return true;
}

// When hundreds of tokens arrive at once, the handshakes that have begun must be able to finish.
void Listener::queue_step(Id id, Connection& connection) {
  if (connection.token_owner) token_handshakes_.add(connection.lane(), id, connection.channel.has_answered_hello());
  else handshakes_.add(connection.lane(), id, familiar_.contains(connection.address));
}

// A connection that breaks a rule here just stays retired, so that its peer can still read the final frame.
void Listener::read_renewal(Id id, Connection& connection, ByteView bytes) {
  connection.bytes_since_offer += std::max(bytes.size(), kMinReadBytes);
  if (!connection.channel.waits_for_renewal() || connection.bytes_since_offer > 2 * rules_.max_bytes) return;
  connection.channel.arrived(bytes);
  if (connection.channel.has_step()) queue_step(id, connection);
}

// --- admitting connections

void Listener::accept(StreamSocket::Route route) {
  const Id id = ++last_id_;
  const TcpConnection tcp = socket_.connection_of_last_piece();
  const std::string address = source_of_last_piece(), whole_address = whole_address_of(socket_.host_of_last_piece());
  backlog_.piece_of_new_or_ended(address);
  Channel channel = Channel::of_server(keys_, rules_.max_bytes, rules_.anonymous);
  if (!socket_.send(route, channel.opening())) return;  // it has ended already
  by_id_.emplace(id,
                 Connection{route, tcp, address, whole_address, std::move(channel), Clock::now() + handshake_time_});
  ids_.emplace(route, id);
  displace(connections_.on_accepted(id, address, familiar_.contains(address)));
  if (buffers_grow() && by_id_.contains(id)) limit_unauthenticated(id, tcp);
}

// The connection is older than this call, so the peer may have filled its buffer already.
void Listener::limit_unauthenticated(Id id, const TcpConnection& tcp) {
  if (std::cmp_less_equal(tcp.limit_buffer(kKernelBufferUnauthenticated), 2 * kKernelBufferUnauthenticated)) return;
  ++counters_.refused_handshakes;
  end(id);
}

void Listener::advance_handshake(Id id) {
  Connection& connection = by_id_.at(id);
  Channel& channel = connection.channel;
  Bytes answer = channel.step();
  const auto admitted = rules_.admitted.find(channel.peer());
  if (channel.is_broken() || (channel.is_open() && admitted == rules_.admitted.end())) {
    ++counters_.refused_handshakes;
    return end(id);
  }
  // Bytes that came with the handshake would bypass the wait. The owner connects again later.
  if (channel.is_open() && rate_limiter_.is_throttled(admitted->second)) return displace(id);
  if (!socket_.send(connection.route, std::move(answer))) return end(id);
  if (channel.is_open()) admit_connection(id, connection, admitted->second);
}

void Listener::admit_connection(Id id, Connection& connection, std::uint32_t owner) {
  connection.owner = owner;
  connection.is_retired = false;
  if (connection.token_owner == owner) token_checker_.on_connected(connection.channel.peer());
  if (buffers_grow()) connection.tcp.let_buffer_grow();
  apply_rate_limit(connection);
  if (connection.is_anonymous()) {
    admit_anonymous(connection);
  } else {
    remember_address(owner, connection.whole_address);
    std::shared_ptr<Receiver>& receiver = receivers_[owner];
    if (receiver == nullptr)
      receiver =
          std::make_shared<Receiver>(unread_, ConnectionTable::is_learner(owner) ? kMaxUnreadByLearner : SIZE_MAX);
    connection.receiver = receiver;
  }
  displace(connections_.set_owner(id, owner));
}

void Listener::admit_anonymous(Connection& connection) {
  connection.receiver = std::make_shared<Receiver>(std::make_shared<SendBudget>(SIZE_MAX, kMaxUnreadByAnonymous));
  connection.channel.limit_messages(kMaxAnonymousMessageBytes);
  std::vector<Id> of_address;
  for (const auto& [id, other] : by_id_) {
    if (other.is_anonymous() && other.address == connection.address && &other != &connection) of_address.push_back(id);
  }
  if (of_address.size() >= kMaxAnonymousPerAddress) displace(of_address.front());
}

// --- slowing and closing connections

Listener::Clock::time_point Listener::due() const {
  return reading_ || socket_.may_have_input() ? Clock::time_point()
                                              : std::min({next_poll_, handshakes_.due(), token_handshakes_.due()});
}

void Listener::take_steps(HandshakeQueue& queue, Clock::time_point now) {
  for (int i = 0; i < kStepsAtOnce; ++i) {
    const std::optional<Id> id = queue.take(now);
    if (!id) break;
    const Clock::duration used = processor_time();
    advance_handshake(*id);
    const auto left = by_id_.find(*id);
    if (left != by_id_.end() && left->second.is_in_use() && !left->second.is_anonymous()) {
      queue.refund(std::exchange(left->second.handshake_delay, {}));
      continue;
    }
    if (left == by_id_.end()) queue.took(kFailedStepCostFactor * (processor_time() - used));
    else left->second.handshake_delay += queue.took(processor_time() - used);
  }
}

void Listener::maintain(Clock::time_point now) {
  take_steps(token_handshakes_, now);
  take_steps(handshakes_, now);
  shut_down_ended(now);
  throttle_new_connections();
  if (now < next_poll_) return;
  next_poll_ = now + kPollInterval;
  if (rules_.is_rate_limited) counters_.slowed_clients += rate_limiter_.arrived(arrived_, now);
  else counters_.slowed_peers += rate_limiter_.arrived({}, now);
  arrived_.clear();
  std::vector<Id> too_old;
  for (auto& [id, connection] : by_id_) {
    if (connection.is_in_use()) apply_rate_limit(connection);
    if (connection.is_in_use() ? last_id_ - id > kMaxNewerConnections : now >= connection.until) too_old.push_back(id);
  }
  for (const Id id : too_old) end(id);
  held_.erase(held_.begin(), held_.upper_bound(now));
  bound_memory();
  shut_down_ended(now);
  std::erase_if(shut_down_, [&](const auto& entry) { return now - entry.second > kShutdownTimeout; });
}

void Listener::throttle_new_connections() {
  std::set<std::string> flood_sources = backlog_.flood_sources(), spared;
  const auto spare_some = [&](const std::multiset<std::string>& addresses) {
    auto address = addresses.begin();
    for (std::size_t i = 0; i < kMaxSpared && address != addresses.end();
         ++i, address = addresses.upper_bound(*address)) {
      if (!address->empty() && backlog_.spares(*address)) spared.insert(*address);
    }
  };
  if (!flood_sources.empty()) {
    spare_some(expected_);
    spare_some(familiar_);
  }
  if (flood_sources != blocked_ || spared != spared_) block_new_connections(socket_.listener(), flood_sources, spared);
  blocked_ = std::move(flood_sources);
  spared_ = std::move(spared);
}

void Listener::apply_rate_limit(Connection& connection) {
  const bool waits = rate_limiter_.is_throttled(*connection.owner);
  if (std::exchange(connection.waits, waits) != waits) connection.tcp.set_paused(waits);
}

// Closes a large connection of the owner that uses the most memory, and repeats until the rest fits. It takes the
// oldest, which may be left from a crash. If the total is too large, anonymous peers go first.
void Listener::bound_memory() {
  std::size_t all = 0;
  for (const auto& [id, connection] : by_id_) all += connection.channel.held_bytes();
  if (all <= kMaxPartialMessageBytesPerKey) return;
  struct Holding {
    std::size_t bytes = 0;
    std::set<std::pair<std::size_t, Id>> connections;
  };
  std::map<std::optional<std::uint32_t>, Holding> held;
  for (const auto& [id, connection] : by_id_) {
    held[connection.owner].bytes += connection.channel.held_bytes();
    held[connection.owner].connections.emplace(connection.channel.held_bytes(), id);
  }
  for (;;) {
    Holding& heaviest = std::ranges::max_element(held, {}, [](const auto& h) { return h.second.bytes; })->second;
    if (all <= kMaxPartialMessageBytes && heaviest.bytes <= kMaxPartialMessageBytesPerKey) return;
    Holding& anonymous = held[ConnectionTable::kAnonymousOwner];
    Holding& largest = all > kMaxPartialMessageBytes && anonymous.bytes > 0 ? anonymous : heaviest;
    const auto large = largest.connections.lower_bound({largest.connections.rbegin()->first / 2, Id()});
    const auto [bytes, id] =
        *std::ranges::min_element(large, largest.connections.end(), {}, [](const auto& c) { return c.second; });
    largest.connections.erase({bytes, id});
    largest.bytes -= bytes;
    all -= bytes;
    displace(id);
  }
}

void Listener::displace(std::optional<Id> id) {
  if (!id) return;
  ++counters_.displaced_connections;
  end(*id);
}

void Listener::end(Id id) {
  const Connection& connection = by_id_.at(id);
  // The bytes of an unfinished or forged message reach no caller. The clients' listener has counted them already.
  if (connection.is_in_use() && !rules_.is_rate_limited) penalize(*connection.owner, connection.channel.held_bytes());
  to_shut_down_.emplace(connection.route, connection.tcp);
  for (const bool has_answered_hello : {false, true}) {
    queue_of(connection).remove({connection.source(), has_answered_hello}, id);
  }
  if (reading_ == id) reading_.reset();
  connections_.left(id);
  ids_.erase(connection.route);
  by_id_.erase(id);
}

void Listener::shut_down_ended(Clock::time_point now) {
  for (const auto& [route, tcp] : std::exchange(to_shut_down_, {})) {
    tcp.shut_down();
    shut_down_.emplace(route, now);
  }
}

// --- sending

std::vector<Listener::Id> Listener::open_connections() const {
  std::vector<Id> ids;
  for (const auto& [id, connection] : by_id_) {
    if (connection.is_in_use()) ids.push_back(id);
  }
  return ids;
}

const Receiver* Listener::receiver_at(Id id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() || !found->second.is_in_use() ? nullptr : found->second.receiver.get();
}

bool Listener::send(Id id, ByteView message) {
  const auto found = by_id_.find(id);
  if (found == by_id_.end() || !found->second.is_in_use() || !found->second.channel.is_open()) return false;
  Connection& connection = found->second;
  return socket_.send(connection.route, connection.channel.seal(message), connection.receiver);
}

}  // namespace breakwater
