// Client sessions: the replicated table that makes each (client, request number) execute exactly once.
//
// The table keeps session 0 and at most 64 others for each client. The first request of a further session evicts the
// least recently used. The table also keeps E, the highest position that executed in any evicted session. Every session
// has a floor, and no position up to its floor executes:
//
// - A session that is not in the table has the floor E.
// - A session enters the table with that floor. From then on, its floor is at least its highest executed position minus
//   256.
//
// Each number executes at most once. The table records every executed position above a session's floor. A record goes
// only when the floor passes it, or when its session is evicted, which raises E to at least that position. No floor
// ever falls: not on entry, because the session keeps its floor, and not on eviction, because its highest position is
// above its floor. So an executed number is always either recorded or spent. The floors, E and the order of eviction
// follow from the leaves of the state alone. So the argument holds over restarts, state transfer and reconfiguration,
// and it does not mention keys. It does not depend on how processes choose their sessions.
//
// A correct process loses no request. It begins above the highest position of the client's private sessions, and so
// above E. Its number is spent early only if 64 other sessions execute requests while it waits, or if another process
// has drawn the same session.
//
// A request may acknowledge earlier numbers of its session. When it executes, the replicas drop those results, so that
// checkpoints need not write them. The numbers and digests stay, so nothing executes again. The acknowledgement is
// signed and ordered, so all correct replicas drop the same results, and only their client can cause that.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <vector>

#include "core/bytes.hpp"
#include "core/request.hpp"
#include "core/results.hpp"
#include "core/sessions/request_number.hpp"

namespace breakwater {

// How many outstanding numbers a session may have. A number this far below the session's highest is spent, answered or
// not. Only this and the eviction of a session spend a number that has not executed. Otherwise a client could not know
// which of its requests may still run.
inline constexpr std::uint64_t kSessionWindow = 256;
// How many sessions are kept for one client, besides its shared session 0. A new session evicts the least recently
// used. A client has at most so many connections to a replica (net/transport/limits.hpp), so all its processes fit.
inline constexpr std::size_t kMaxSessions = 64;
// Encoded bytes of results kept for one session. Above this limit, the results of the oldest numbers are dropped, and a
// repetition of those requests is answered as expired. The results of the newest number stay.
inline constexpr std::size_t kMaxCachedBytesPerSession = 1280 * 1024;
// Results longer than this get their own leaf, which is encoded, hashed and written once. All other results share the
// session's leaf, which changes with each request of that session. This limit keeps that leaf within 80 KiB; a usual
// result has 40 bytes. Long results of read-only requests are not part of the state. Otherwise every checkpoint would
// write 1 MiB for each client that reads long lists. A replica keeps them only while it runs, and the state treats them
// as dropped.
inline constexpr std::size_t kMaxSharedResultBytes = 256;
// Limits the long results of all clients in the state. A replica may keep the same amount again outside the state. The
// sessions with most lose results first. Without this limit, a hundred clients that read long lists would take 125 MiB.
inline constexpr std::size_t kMaxLongBytes = 32 * 1024 * 1024;

// The outcome of an executed request. It omits the view, because replicas may decide one slot in different views.
struct CachedResult {
  Digest request;  // the digest of the body that executed
  SequenceNumber sequence;
  Results results;  // one per command; none once they were dropped
};

// What the table knows of a request. Only the application gives `key_refused`, to a request that the table finds fresh.
enum class SessionVerdict { fresh, duplicate, number_reused, expired, key_refused };

// Requests are classified when they are applied, so all replicas agree, whatever they knew when they voted. The table
// is part of the checkpoint. Its leaves have the key "s" + client id (u32, little-endian), followed by:
// - nothing for the shared session, or the id (u16, little-endian) of another session: floor u64 | count u32 | per
//   cached number, ascending: number u64, request digest 32, sequence u64, length u32 of its results (0: dropped), and
//   these unless they are long.
// - a number (u64, big-endian): long results (core/results.hpp).
// - "e": the highest position (u64) that executed in a session which was evicted since.
class SessionTable {
 public:
  SessionVerdict classify(ClientId client, RequestNumber number, const Digest& request) const;
  // Returns the outcome of an executed request, if its number is still within its session's window.
  std::optional<CachedResult> find(ClientId client, RequestNumber number) const;
  std::size_t result_bytes(ClientId client, RequestNumber number) const;  // as encoded; 0 when none are kept
  SpentNumbers spent(ClientId client) const;
  // The position above which a new process must number its requests in `session`; 0 if the client is new. For the
  // shared session, that is its highest executed position. For any other, it is the highest position in all sessions
  // but the shared one, so that evicting one of them spends no new number.
  std::uint64_t last_position(ClientId client, SessionId session) const;
  // Records the outcome of a request. The caller guarantees that classify() finds it fresh.
  void remember(ClientId client, RequestNumber number, const CachedResult& result);
  // Like remember(), for a read-only request's long results. They stay outside the state, as losing them is harmless.
  void remember_locally(ClientId client, RequestNumber number, const CachedResult& result);
  // Drops the results of that number, if it has any. The number stays spent.
  void acknowledge(ClientId client, RequestNumber number);
  static bool are_long(const Results& results);

  // As in StateMachine (breakwater/state_machine.hpp). A loaded leaf does not count as changed. load_leaf() refuses a
  // leaf that is loaded already, and long results that their session's leaf does not list.
  std::vector<Bytes> take_changed();
  std::optional<Bytes> leaf(ByteView key) const;
  bool load_leaf(ByteView key, ByteView value);
  static bool owns(ByteView key) { return !key.empty() && key[0] == 's'; }

 private:
  struct Cached {
    Digest request;
    SequenceNumber sequence;
    Results results;        // empty once dropped
    std::size_t bytes = 0;  // the size of `results` in the state; 0 if only this replica keeps them
  };
  struct Session {
    RequestNumber floor;                     // numbers up to here are permanently spent
    std::map<RequestNumber, Cached> cached;  // above the floor; never empty
    std::size_t cached_bytes = 0;
    std::deque<std::pair<RequestNumber, std::size_t>> local_results = {};  // results outside the state, oldest first
    std::size_t local_bytes = 0;
  };
  using RequestId = std::pair<ClientId, RequestNumber>;
  using SessionKey = std::pair<ClientId, SessionId>;
  using Sessions = std::map<SessionKey, Session>;

  std::ranges::subrange<Sessions::const_iterator> own_sessions(ClientId client) const;  // all but the shared one
  std::uint64_t evicted_position(ClientId client) const;
  RequestNumber floor(const SessionKey& key) const;
  const Cached* held(ClientId client, RequestNumber number) const;
  Session& open(const SessionKey& key);
  void evict(Sessions::const_iterator session);
  void move_window(ClientId client, Session& session);
  Session& add(ClientId client, RequestNumber number, Cached cached);
  void limit_state_bytes();
  void limit_local_bytes();
  void evict_local(Session& session, std::size_t limit, std::size_t kept);
  void drop(const RequestId& request_id, Session& session, Cached& cached);
  void discount(const RequestId& request_id, Session& session, const Cached& cached);
  bool load_session(const SessionKey& key, ByteView value);
  bool load_evicted_position(ClientId client, ByteView value);
  bool load_long_results(const RequestId& request_id, ByteView value);
  bool join(const RequestId& request_id, const Results& results);

  Sessions sessions_;
  std::map<ClientId, std::uint64_t> evicted_;     // the highest position that executed in an evicted session
  std::size_t long_bytes_ = 0, local_bytes_ = 0;  // totals over all sessions
  std::set<SessionKey> changed_;
  std::set<ClientId> changed_evicted_;
  std::set<RequestId> changed_long_;
  std::map<RequestId, Results> early_;  // long results that were loaded before their session; leaves load in any order
};

}  // namespace breakwater
