// The session table: which request numbers of each client have executed, and the results that are kept for repeats.
#include "core/sessions/sessions.hpp"

#include <algorithm>

#include "core/assert.hpp"
#include "core/mutant.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kKeyBytes = 5, kOwnKeyBytes = kKeyBytes + 2, kLongKeyBytes = kKeyBytes + 8;
constexpr std::size_t kMinEntryBytes = 8 + 32 + 8 + 4;  // without results

Bytes key_of(ClientId client, SessionId session) {
  Writer key;
  key.u8('s').u32(client.value);
  if (session != kSharedSession) key.u16(session.value);
  return key.take();
}
Bytes evicted_key_of(ClientId client) { return Writer().u8('s').u32(client.value).u8('e').take(); }
Bytes long_key_of(ClientId client, RequestNumber number) {
  return Writer().u8('s').u32(client.value).ordered_u64(number.value).take();
}

// Returns nothing unless `key` is the key of a session's leaf.
std::optional<SessionId> session_in(ByteView key) {
  if (key.size() == kKeyBytes) return kSharedSession;
  if (key.size() != kOwnKeyBytes) return std::nullopt;
  const SessionId session(Reader(key.subspan(kKeyBytes)).u16());
  return session == kSharedSession ? std::nullopt : std::optional(session);
}

// Returns the highest number below the window of a session whose highest executed number is `highest`.
RequestNumber end_of_window(RequestNumber highest) {
  return RequestNumber(highest.value - std::min(position_of(highest), kSessionWindow));
}

std::size_t bytes_of(const Results& results) { return results.empty() ? 0 : results.encoded().size(); }

bool is_long(std::size_t result_bytes) { return result_bytes > kMaxSharedResultBytes; }

}  // namespace

std::ranges::subrange<SessionTable::Sessions::const_iterator> SessionTable::own_sessions(ClientId client) const {
  return {sessions_.upper_bound({client, kSharedSession}), sessions_.upper_bound({client, SessionId(UINT16_MAX)})};
}

// The highest position that the client's evicted sessions executed. It is the floor of any session not in the table.
std::uint64_t SessionTable::evicted_position(ClientId client) const {
  const auto evicted = evicted_.find(client);
  return evicted == evicted_.end() || mutant(Mutant::evicted_session_forgotten) ? 0 : evicted->second;
}

RequestNumber SessionTable::floor(const SessionKey& key) const {
  if (const auto session = sessions_.find(key); session != sessions_.end()) return session->second.floor;
  return number_in(key.second, key.second == kSharedSession ? 0 : evicted_position(key.first));
}

// A new session takes its floor before another is evicted, because its first request was fresh under that floor.
SessionTable::Session& SessionTable::open(const SessionKey& key) {
  if (const auto known = sessions_.find(key); known != sessions_.end()) return known->second;
  Session session;
  session.floor = floor(key);
  const auto others = own_sessions(key.first);
  if (key.second != kSharedSession && std::ranges::distance(others) >= std::ptrdiff_t{kMaxSessions}) {
    const auto last_use = [](const auto& other) { return other.second.cached.rbegin()->second.sequence; };
    evict(std::ranges::min_element(others, {}, last_use));
  }
  return sessions_.emplace(key, std::move(session)).first->second;
}

void SessionTable::evict(Sessions::const_iterator session) {
  const ClientId client = session->first.first;
  Session& evicted = sessions_.at(session->first);
  for (const auto& [number, cached] : evicted.cached) discount({client, number}, evicted, cached);
  local_bytes_ -= evicted.local_bytes;
  evicted_[client] = std::max(evicted_[client], position_of(evicted.cached.rbegin()->first));
  changed_evicted_.insert(client);
  changed_.insert(session->first);
  sessions_.erase(session);
}

// Moves the session's floor up to follow its highest number, and drops the results below it or beyond the byte limit.
void SessionTable::move_window(ClientId client, Session& session) {
  session.floor = std::max(session.floor, end_of_window(session.cached.rbegin()->first));
  while (session.cached.begin()->first <= session.floor) {
    const auto oldest = session.cached.begin();
    discount({client, oldest->first}, session, oldest->second);
    session.cached.erase(oldest);
  }
  const auto newest = std::prev(session.cached.end());
  for (auto it = session.cached.begin(); session.cached_bytes > kMaxCachedBytesPerSession && it != newest; ++it) {
    drop({client, it->first}, session, it->second);
    if (mutant(Mutant::results_spend_numbers)) session.floor = it->first;
  }
}

void SessionTable::drop(const RequestId& request_id, Session& session, Cached& cached) {
  discount(request_id, session, cached);
  cached.bytes = 0;
  cached.results = {};
}

// Subtracts a request's results from the byte counts. Call this before the results are dropped.
void SessionTable::discount(const RequestId& request_id, Session& session, const Cached& cached) {
  if (is_long(cached.bytes)) {
    changed_long_.insert(request_id);
    long_bytes_ -= cached.bytes;
  }
  session.cached_bytes -= cached.bytes;
}

// Halves each session's allowance of result bytes until half of kMaxLongBytes is free. It frees so much because it
// visits all sessions, which is too slow to do for each result. The outcome depends only on the state, so a replica
// that loads the state later drops the same results.
void SessionTable::limit_state_bytes() {
  if (long_bytes_ <= kMaxLongBytes) return;
  for (std::size_t share = kMaxCachedBytesPerSession / 2; long_bytes_ > kMaxLongBytes / 2; share /= 2) {
    for (auto& [key, session] : sessions_) {
      for (auto it = session.cached.begin(); session.cached_bytes > share && it != session.cached.end(); ++it) {
        if (!is_long(it->second.bytes)) continue;
        drop({key.first, it->first}, session, it->second);
        changed_.insert(key);
      }
    }
  }
}

void SessionTable::limit_local_bytes() {
  if (local_bytes_ <= kMaxLongBytes) return;
  for (std::size_t share = kMaxCachedBytesPerSession / 2; local_bytes_ > kMaxLongBytes / 2; share /= 2) {
    for (auto& [key, session] : sessions_) evict_local(session, share, 0);
  }
}

SessionVerdict SessionTable::classify(ClientId client, RequestNumber number, const Digest& request) const {
  const Cached* cached = mutant(Mutant::re_execute) ? nullptr : held(client, number);
  if (cached != nullptr) {
    if (cached->request != request) return SessionVerdict::number_reused;
    return cached->results.empty() ? SessionVerdict::expired : SessionVerdict::duplicate;
  }
  return number <= floor({client, session_of(number)}) ? SessionVerdict::expired : SessionVerdict::fresh;
}

SpentNumbers SessionTable::spent(ClientId client) const {
  SpentNumbers spent{{floor({client, kSharedSession})}, evicted_position(client)};
  for (const auto& [key, session] : own_sessions(client)) spent.floors.push_back(session.floor);
  return spent;
}

std::uint64_t SessionTable::last_position(ClientId client, SessionId session) const {
  const auto highest = [](const Session& known) { return position_of(known.cached.rbegin()->first); };
  if (session == kSharedSession) {
    const auto shared = sessions_.find({client, session});
    return shared == sessions_.end() ? 0 : highest(shared->second);
  }
  std::uint64_t last = evicted_position(client);
  for (const auto& [key, own] : own_sessions(client)) last = std::max(last, highest(own));
  return last;
}

std::optional<CachedResult> SessionTable::find(ClientId client, RequestNumber number) const {
  const Cached* const cached = held(client, number);
  if (cached == nullptr) return std::nullopt;
  return CachedResult{cached->request, cached->sequence, cached->results};
}

std::size_t SessionTable::result_bytes(ClientId client, RequestNumber number) const {
  const Cached* const cached = held(client, number);
  return cached == nullptr ? 0 : bytes_of(cached->results);
}

const SessionTable::Cached* SessionTable::held(ClientId client, RequestNumber number) const {
  const auto session = sessions_.find({client, session_of(number)});
  if (session == sessions_.end()) return nullptr;
  const auto& known = session->second.cached;
  if (number > known.rbegin()->first) return nullptr;
  const auto cached = known.find(number);
  return cached == known.end() ? nullptr : &cached->second;
}

bool SessionTable::are_long(const Results& results) { return is_long(bytes_of(results)); }

SessionTable::Session& SessionTable::add(ClientId client, RequestNumber number, Cached cached) {
  BW_ASSERT(classify(client, number, cached.request) == SessionVerdict::fresh);
  const SessionKey key{client, session_of(number)};
  Session& session = open(key);
  if (is_long(cached.bytes)) {
    changed_long_.emplace(client, number);
    long_bytes_ += cached.bytes;
  }
  session.cached_bytes += cached.bytes;
  session.cached.emplace_hint(session.cached.end(), number, std::move(cached));
  move_window(client, session);
  changed_.insert(key);
  return session;
}

void SessionTable::remember(ClientId client, RequestNumber number, const CachedResult& result) {
  Session& session = add(client, number, {result.request, result.sequence, result.results, bytes_of(result.results)});
  evict_local(session, kMaxCachedBytesPerSession, 0);
  limit_state_bytes();
}

// Drops results that only this replica holds, until the session has at most `limit` bytes (including its results in the
// state) or only `kept` such results remain. A number may have left the window before its results are dropped.
void SessionTable::evict_local(Session& session, std::size_t limit, std::size_t kept) {
  while (session.cached_bytes + session.local_bytes > limit && session.local_results.size() > kept) {
    const auto [oldest, size] = session.local_results.front();
    const auto cached = session.cached.find(oldest);
    if (cached != session.cached.end()) cached->second.results = {};
    session.local_bytes -= size;
    local_bytes_ -= size;
    session.local_results.pop_front();
  }
}

void SessionTable::remember_locally(ClientId client, RequestNumber number, const CachedResult& result) {
  const std::size_t bytes = bytes_of(result.results);
  Session& session = add(client, number, {result.request, result.sequence, result.results, 0});
  session.local_results.emplace_back(number, bytes);
  session.local_bytes += bytes;
  local_bytes_ += bytes;
  evict_local(session, kMaxCachedBytesPerSession, 1);
  limit_local_bytes();
}

void SessionTable::acknowledge(ClientId client, RequestNumber number) {
  if (held(client, number) == nullptr) return;
  const SessionKey key{client, session_of(number)};
  Session& session = sessions_.at(key);
  drop({client, number}, session, session.cached.at(number));
  changed_.insert(key);
}

std::vector<Bytes> SessionTable::take_changed() {
  std::vector<Bytes> keys;
  keys.reserve(changed_.size() + changed_evicted_.size() + changed_long_.size());
  for (const auto& [client, session] : changed_) keys.push_back(key_of(client, session));
  for (const ClientId client : changed_evicted_) keys.push_back(evicted_key_of(client));
  for (const auto& [client, number] : changed_long_) keys.push_back(long_key_of(client, number));
  changed_.clear();
  changed_evicted_.clear();
  changed_long_.clear();
  std::sort(keys.begin(), keys.end());  // as bytes: little-endian keys are not in numeric order
  return keys;
}

std::optional<Bytes> SessionTable::leaf(ByteView key) const {
  Reader at(key);
  at.u8();
  const ClientId client(at.u32());
  if (at.failed() || !owns(key)) return std::nullopt;
  if (key.size() == kLongKeyBytes) {
    const Cached* const cached = held(client, RequestNumber(at.ordered_u64()));
    if (cached == nullptr || !is_long(cached->bytes)) return std::nullopt;
    return Bytes(cached->results.encoded().begin(), cached->results.encoded().end());
  }
  if (evicted_.contains(client) && std::ranges::equal(key, evicted_key_of(client)))
    return Writer().u64(evicted_.at(client)).take();
  const std::optional<SessionId> id = session_in(key);
  const auto found = id ? sessions_.find({client, *id}) : sessions_.end();
  if (found == sessions_.end()) return std::nullopt;
  const Session& session = found->second;
  Writer out;
  out.reserve(8 + 4 + session.cached.size() * (kMinEntryBytes + 64));
  out.u64(session.floor.value).u32(static_cast<std::uint32_t>(session.cached.size()));
  for (const auto& [number, cached] : session.cached) {
    out.u64(number.value).fixed(cached.request).u64(cached.sequence.value);
    out.u32(static_cast<std::uint32_t>(cached.bytes));
    if (cached.bytes > 0 && !is_long(cached.bytes)) out.raw(cached.results.encoded());
  }
  return out.take();
}

bool SessionTable::load_leaf(ByteView key, ByteView value) {
  if (!owns(key)) return false;
  Reader at(key);
  at.u8();
  const ClientId client(at.u32());
  if (const std::optional<SessionId> session = session_in(key)) return load_session({client, *session}, value);
  if (std::ranges::equal(key, evicted_key_of(client))) return load_evicted_position(client, value);
  const RequestNumber number(at.ordered_u64());
  return at.finished() && load_long_results({client, number}, value);
}

bool SessionTable::load_evicted_position(ClientId client, ByteView value) {
  Reader in(value);
  const std::uint64_t position = in.u64();
  return in.finished() && position > 0 && position <= kMaxPosition && evicted_.emplace(client, position).second;
}

bool SessionTable::load_session(const SessionKey& key, ByteView value) {
  const auto [client, id] = key;
  if (sessions_.contains(key)) return false;
  if (id != kSharedSession && std::ranges::distance(own_sessions(client)) >= std::ptrdiff_t{kMaxSessions}) return false;
  Reader in(value);
  Session session;
  session.floor = RequestNumber(in.u64());
  const std::uint32_t count = in.count(kSessionWindow, kMinEntryBytes);
  std::uint64_t previous = session.floor.value;
  std::size_t long_bytes = 0;
  for (std::uint32_t i = 0; i < count && !in.failed(); ++i) {
    const RequestNumber number(in.u64());
    if (number.value <= previous) return false;  // spent, repeated, or out of order
    previous = number.value;
    Cached cached;
    cached.request = in.fixed<Digest>();
    cached.sequence = SequenceNumber(in.u64());
    cached.bytes = in.u32();
    if (cached.bytes > 0 && !is_long(cached.bytes)) {
      cached.results = Results::decode(in.raw(cached.bytes)).value_or(Results());
      if (cached.results.empty()) return false;
    }
    session.cached_bytes += cached.bytes;
    if (is_long(cached.bytes)) long_bytes += cached.bytes;
    session.cached.emplace(number, std::move(cached));
  }
  if (!in.finished() || session.cached.empty()) return false;
  // Accept only what remember() can produce: no result that it would have dropped, and the correct floor.
  const auto& [highest, newest] = *session.cached.rbegin();
  const RequestNumber end = end_of_window(highest);
  const bool has_floor = id == kSharedSession ? session.floor == end : session.floor >= end;
  const bool is_bounded = session.cached_bytes <= kMaxCachedBytesPerSession || session.cached_bytes == newest.bytes;
  if (session_of(highest) != id || !has_floor || !is_bounded) return false;
  sessions_.emplace(key, std::move(session));
  long_bytes_ += long_bytes;
  auto early = early_.lower_bound({client, number_in(id, 0)});
  while (early != early_.end() && early->first.first == client && session_of(early->first.second) == id) {
    if (!join(early->first, early->second)) return false;
    early = early_.erase(early);
  }
  return true;
}

bool SessionTable::load_long_results(const RequestId& request_id, ByteView value) {
  const std::optional<Results> results = Results::decode(value);
  if (!results || !are_long(*results)) return false;
  if (sessions_.contains({request_id.first, session_of(request_id.second)})) return join(request_id, *results);
  return early_.emplace(request_id, *results).second;
}

// Attaches long results to their session. Returns false if the session does not list them, or already has them.
bool SessionTable::join(const RequestId& request_id, const Results& results) {
  Session& session = sessions_.at({request_id.first, session_of(request_id.second)});
  const auto cached = session.cached.find(request_id.second);
  if (cached == session.cached.end() || !is_long(cached->second.bytes)) return false;
  if (cached->second.bytes != bytes_of(results) || !cached->second.results.empty()) return false;
  cached->second.results = results;
  return true;
}

}  // namespace breakwater
