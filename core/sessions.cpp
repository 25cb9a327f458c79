#include "core/sessions.hpp"

#include <algorithm>

#include "core/assert.hpp"
#include "core/mutant.hpp"

namespace breakwater {

namespace {

bool executes_each_number_once() { return !mutant(Mutant::re_execute); }
bool keeps_numbers_below_long_results() { return !mutant(Mutant::results_spend_numbers); }

constexpr std::size_t kKeyBytes = 5, kLongKeyBytes = kKeyBytes + 8;
constexpr std::size_t kMinEntryBytes = 8 + 32 + 8 + 4;  // without results

Bytes key_of(ClientId client) { return Writer().u8('s').u32(client.value).take(); }
Bytes long_key_of(ClientId client, RequestNumber number) {
  return Writer().u8('s').u32(client.value).ordered_u64(number.value).take();
}

std::size_t bytes_of(const Results& results) {
  std::size_t bytes = results.empty() ? 0 : 4;
  for (const Bytes& result : results) bytes += 4 + result.size();
  return bytes;
}

bool is_long(std::size_t result_bytes) { return result_bytes > kMaxSharedResultBytes; }

Bytes encoded(const Results& results) {
  if (results.empty()) return {};
  Writer out;
  out.reserve(bytes_of(results));
  out.u32(static_cast<std::uint32_t>(results.size()));
  for (const Bytes& result : results) out.blob(result);
  return out.take();
}

Results get_results(Reader& in) {
  std::vector<Bytes> results(in.count(kMaxCommandsPerRequest, 4));
  for (Bytes& result : results) {
    const ByteView bytes = in.blob(in.remaining());
    result.assign(bytes.begin(), bytes.end());
  }
  return results;
}

bool are_results(ByteView bytes) {
  Reader in(bytes);
  get_results(in);
  return in.finished();
}

}  // namespace

// The window's end follows the highest number, and the bytes kept are bounded.
void SessionTable::move_window(ClientId client, Session& session) {
  const std::uint64_t highest = session.cached.rbegin()->first.value;
  if (highest > kSessionWindow) session.floor = RequestNumber(highest - kSessionWindow);
  while (session.cached.begin()->first <= session.floor) {
    const auto oldest = session.cached.begin();
    discount({client, oldest->first}, session, oldest->second);
    session.cached.erase(oldest);
  }
  const auto newest = std::prev(session.cached.end());
  for (auto it = session.cached.begin(); session.cached_bytes > kMaxCachedBytesPerClient && it != newest; ++it) {
    drop({client, it->first}, session, it->second);
    if (!keeps_numbers_below_long_results()) session.floor = it->first;
  }
}

void SessionTable::drop(const RequestId& place, Session& session, Cached& cached) {
  discount(place, session, cached);
  cached.bytes = 0;
  cached.results = Bytes();
}

// Call this before the results are dropped.
void SessionTable::discount(const RequestId& place, Session& session, const Cached& cached) {
  if (is_long(cached.bytes)) {
    changed_long_.insert(place);
    long_bytes_ -= cached.bytes;
  }
  session.cached_bytes -= cached.bytes;
}

// Halves each client's share until half of kMaxLongBytes is free. It frees that much because it visits all sessions,
// which is too slow to do for each result. It depends only on the state, so a replica that loads the state later drops
// the same results.
void SessionTable::limit_state_bytes() {
  if (long_bytes_ <= kMaxLongBytes) return;
  for (std::size_t share = kMaxCachedBytesPerClient / 2; long_bytes_ > kMaxLongBytes / 2; share /= 2) {
    for (auto& [client, session] : sessions_) {
      for (auto it = session.cached.begin(); session.cached_bytes > share && it != session.cached.end(); ++it) {
        if (!is_long(it->second.bytes)) continue;
        drop({client, it->first}, session, it->second);
        changed_.insert(client);
      }
    }
  }
}

void SessionTable::limit_local_bytes() {
  if (local_bytes_ <= kMaxLongBytes) return;
  for (std::size_t share = kMaxCachedBytesPerClient / 2; local_bytes_ > kMaxLongBytes / 2; share /= 2) {
    for (auto& [client, session] : sessions_) evict_local(session, share, 0);
  }
}

SessionVerdict SessionTable::classify(ClientId client, RequestNumber number, const Digest& request) const {
  const Cached* cached = executes_each_number_once() ? held(client, number) : nullptr;
  if (cached != nullptr) {
    if (cached->request != request) return SessionVerdict::number_reused;
    return cached->results.empty() ? SessionVerdict::expired : SessionVerdict::duplicate;
  }
  return number <= floor(client) ? SessionVerdict::expired : SessionVerdict::fresh;
}

RequestNumber SessionTable::floor(ClientId client) const {
  const auto session = sessions_.find(client);
  return session == sessions_.end() ? RequestNumber(0) : session->second.floor;
}

RequestNumber SessionTable::highest(ClientId client) const {
  const auto session = sessions_.find(client);
  return session == sessions_.end() ? RequestNumber(0) : session->second.cached.rbegin()->first;
}

std::optional<CachedResult> SessionTable::find(ClientId client, RequestNumber number) const {
  const Cached* const cached = held(client, number);
  if (cached == nullptr) return std::nullopt;
  Reader in(cached->results);
  return CachedResult{cached->request, cached->sequence, cached->results.empty() ? Results() : get_results(in)};
}

std::size_t SessionTable::result_bytes(ClientId client, RequestNumber number) const {
  const Cached* const cached = held(client, number);
  return cached == nullptr ? 0 : cached->results.size();
}

const SessionTable::Cached* SessionTable::held(ClientId client, RequestNumber number) const {
  const auto session = sessions_.find(client);
  if (session == sessions_.end()) return nullptr;
  const auto& known = session->second.cached;
  if (number > known.rbegin()->first) return nullptr;  // the common case
  const auto cached = known.find(number);
  return cached == known.end() ? nullptr : &cached->second;
}

bool SessionTable::are_long(const Results& results) { return is_long(bytes_of(results)); }

SessionTable::Session& SessionTable::add(ClientId client, RequestNumber number, Cached cached) {
  BW_ASSERT(classify(client, number, cached.request) == SessionVerdict::fresh);
  Session& session = sessions_[client];
  if (is_long(cached.bytes)) {
    changed_long_.emplace(client, number);
    long_bytes_ += cached.bytes;
  }
  session.cached_bytes += cached.bytes;
  session.cached.emplace_hint(session.cached.end(), number, std::move(cached));
  move_window(client, session);
  changed_.insert(client);
  return session;
}

void SessionTable::remember(ClientId client, RequestNumber number, const CachedResult& result) {
  Bytes results = encoded(result.results);
  const std::size_t bytes = results.size();
  Session& session = add(client, number, {result.request, result.sequence, std::move(results), bytes});
  evict_local(session, kMaxCachedBytesPerClient, 0);
  limit_state_bytes();
}

// Drops results that only this replica holds, until the client has at most `limit` bytes (including its results in the
// state) or only `kept` such results remain. A number may have left the window before its results are dropped.
void SessionTable::evict_local(Session& session, std::size_t limit, std::size_t kept) {
  while (session.cached_bytes + session.local_bytes > limit && session.local_results.size() > kept) {
    const auto [oldest, size] = session.local_results.front();
    const auto cached = session.cached.find(oldest);
    if (cached != session.cached.end()) cached->second.results = Bytes();
    session.local_bytes -= size;
    local_bytes_ -= size;
    session.local_results.pop_front();
  }
}

void SessionTable::remember_locally(ClientId client, RequestNumber number, const CachedResult& result) {
  Bytes results = encoded(result.results);
  const std::size_t bytes = results.size();
  Session& session = add(client, number, {result.request, result.sequence, std::move(results), 0});
  session.local_results.emplace_back(number, bytes);
  session.local_bytes += bytes;
  local_bytes_ += bytes;
  evict_local(session, kMaxCachedBytesPerClient, 1);
  limit_local_bytes();
}

std::vector<Bytes> SessionTable::take_changed() {
  std::vector<Bytes> keys;
  keys.reserve(changed_.size() + changed_long_.size());
  for (const ClientId client : changed_) keys.push_back(key_of(client));
  for (const auto& [client, number] : changed_long_) keys.push_back(long_key_of(client, number));
  changed_.clear();
  changed_long_.clear();
  std::sort(keys.begin(), keys.end());  // as bytes: little-endian keys are not in numeric order
  return keys;
}

std::optional<Bytes> SessionTable::leaf(ByteView key) const {
  Reader at(key);
  at.u8();
  const ClientId client(at.u32());
  const auto found = sessions_.find(client);
  if (at.failed() || !owns(key) || found == sessions_.end()) return std::nullopt;
  const Session& session = found->second;
  if (key.size() == kLongKeyBytes) {
    const auto cached = session.cached.find(RequestNumber(at.ordered_u64()));
    if (cached == session.cached.end() || !is_long(cached->second.bytes)) return std::nullopt;
    return cached->second.results;
  }
  if (key.size() != kKeyBytes) return std::nullopt;
  Writer out;
  out.reserve(8 + 4 + session.cached.size() * (kMinEntryBytes + 64));
  out.u64(session.floor.value).u32(static_cast<std::uint32_t>(session.cached.size()));
  for (const auto& [number, cached] : session.cached) {
    out.u64(number.value).fixed(cached.request).u64(cached.sequence.value);
    out.u32(static_cast<std::uint32_t>(cached.bytes));
    if (cached.bytes > 0 && !is_long(cached.bytes)) out.raw(cached.results);
  }
  return out.take();
}

bool SessionTable::load_leaf(ByteView key, ByteView value) {
  if (!owns(key)) return false;
  Reader at(key);
  at.u8();
  const ClientId client(at.u32());
  if (key.size() == kKeyBytes) return load_session(client, value);
  const RequestNumber number(at.ordered_u64());
  return at.finished() && load_long_results({client, number}, value);
}

bool SessionTable::load_session(ClientId client, ByteView value) {
  if (sessions_.contains(client)) return false;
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
      const ByteView results = in.raw(cached.bytes);
      if (!are_results(results)) return false;
      cached.results.assign(results.begin(), results.end());
    }
    session.cached_bytes += cached.bytes;
    if (is_long(cached.bytes)) long_bytes += cached.bytes;
    session.cached.emplace(number, std::move(cached));
  }
  if (!in.finished() || session.cached.empty()) return false;
  // Accept only what remember() can produce: no result that it would have dropped, and the correct floor.
  const auto& [highest, newest] = *session.cached.rbegin();
  const std::uint64_t end = highest.value > kSessionWindow ? highest.value - kSessionWindow : 0;
  const bool is_bounded = session.cached_bytes <= kMaxCachedBytesPerClient || session.cached_bytes == newest.bytes;
  if (session.floor.value != end || !is_bounded) return false;
  sessions_.emplace(client, std::move(session));
  long_bytes_ += long_bytes;
  auto early = early_.lower_bound({client, RequestNumber(0)});
  while (early != early_.end() && early->first.first == client) {
    if (!join(early->first, early->second)) return false;
    early = early_.erase(early);
  }
  return true;
}

bool SessionTable::load_long_results(const RequestId& place, ByteView value) {
  if (!are_results(value) || !is_long(value.size())) return false;
  if (sessions_.contains(place.first)) return join(place, value);
  return early_.emplace(place, Bytes(value.begin(), value.end())).second;
}

// Attaches long results to their session. Returns false if the session does not name them, or already has them.
bool SessionTable::join(const RequestId& place, ByteView results) {
  Session& session = sessions_.at(place.first);
  const auto cached = session.cached.find(place.second);
  if (cached == session.cached.end() || !is_long(cached->second.bytes)) return false;
  if (cached->second.bytes != results.size() || !cached->second.results.empty()) return false;
  cached->second.results.assign(results.begin(), results.end());
  return true;
}

}  // namespace breakwater
