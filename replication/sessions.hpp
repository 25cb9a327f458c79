// Client sessions: exactly once per (client, request number), as replicated state.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "replication/bytes.hpp"
#include "replication/ids.hpp"
#include "replication/request.hpp"
#include "replication/results.hpp"

namespace breakwater {

// Outstanding numbers a client may have: a number this far below its highest is spent, answered or not. Nothing else
// spends a number that has not executed, or a client could not know which of its requests may still run.
inline constexpr std::uint64_t kSessionWindow = 256;
// Bytes of results kept for one client, as encoded. Beyond, the results of the oldest numbers are dropped, and a
// repetition of these is answered as expired; those of the newest stay.
inline constexpr std::size_t kMaxCachedBytesPerClient = 4 * 1024 * 1024;
// Results longer than this lie in a leaf of their own, which is encoded, hashed and written once. All others share the
// session's leaf, which changes with each request of its client: so it has at most 80 KiB, of which most are of
// single bookings and have 40 bytes. Longer ones of requests that only read are no part of the state at all: a few
// desks that list voyages would have each checkpoint write 4 MiB for each of them. A replica has them as long as it
// runs; to the state they are dropped.
inline constexpr std::size_t kMaxSharedResultBytes = 256;
// Long results of all clients together: those of the state, and as many again that a replica has for itself. Whoever
// has most gives way, or a hundred desks that list voyages would take 400 MiB.
inline constexpr std::size_t kMaxLongBytes = 32 * 1024 * 1024;

// Nothing in it may differ between replicas: not the view, since a slot may be decided in different views.
struct CachedResult {
  Digest request;  // of the body that executed
  SequenceNumber sequence;
  Results results;  // one per command; none once they were dropped
};

enum class SessionVerdict { fresh, duplicate, number_reused, expired };

// Judged when applied, so that every replica judges alike whatever it knew when it voted.
// The table is part of the checkpoint. Leaf "s" + client id (u32, little-endian): floor u64 | count u32 | per cached
// number, ascending: number u64, request digest 32, sequence u64, length u32 of its results (0: dropped), and these
// unless they are long. Leaf "s" + client id + number (u64, big-endian): long results. Results: count u32, each a blob.
class SessionTable {
 public:
  SessionVerdict judge(ClientId client, RequestNumber number, const Digest& request) const;
  // What is known of an executed number that is still within the window.
  std::optional<CachedResult> find(ClientId client, RequestNumber number) const;
  std::size_t result_bytes(ClientId client, RequestNumber number) const;  // as encoded; 0 when none are kept
  // Up to which number the client's requests are spent for good; 0 when none is.
  RequestNumber floor(ClientId client) const;
  // The highest number of the client that executed; 0 when none did.
  RequestNumber highest(ClientId client) const;
  // The caller guarantees judge(...) == fresh.
  void remember(ClientId client, RequestNumber number, CachedResult result);
  // Of a request that only read, with long results: nothing is lost when these are.
  void remember_here(ClientId client, RequestNumber number, CachedResult result);
  static bool are_long(const Results& results);

  // As in StateMachine (replication/state_machine.hpp). A loaded leaf does not count as changed. A second load of one
  // leaf is refused, and so are long results that their session does not name.
  std::vector<Bytes> take_changed();
  std::optional<Bytes> leaf(ByteView key) const;
  bool load_leaf(ByteView key, ByteView value);
  static bool owns(ByteView key) { return !key.empty() && key[0] == 's'; }

 private:
  struct Cached {
    Digest request;
    SequenceNumber sequence;
    Bytes results;          // as encoded: apart they would take many times as much. None once they were dropped
    std::size_t bytes = 0;  // of these, in the state; 0 as well when this replica alone has them
  };
  struct Session {
    RequestNumber floor;                     // numbers up to here are spent for good
    std::map<RequestNumber, Cached> cached;  // above the floor; never empty
    std::size_t cached_bytes = 0;
    std::deque<std::pair<RequestNumber, std::size_t>> only_here = {};  // and their bytes, the oldest first
    std::size_t bytes_only_here = 0;
  };
  using Place = std::pair<ClientId, RequestNumber>;

  const Cached* held(ClientId client, RequestNumber number) const;
  void move_window(ClientId client, Session& session);
  Session& add(ClientId client, RequestNumber number, Cached cached);
  void bound_state();
  void bound_here();
  void forget_here(Session& session, std::size_t most, std::size_t kept);
  void drop(const Place& place, Session& session, Cached& cached);
  void discount(const Place& place, Session& session, const Cached& cached);
  bool load_session(ClientId client, ByteView value);
  bool load_long_results(const Place& place, ByteView value);
  bool join(const Place& place, ByteView results);

  std::map<ClientId, Session> sessions_;
  std::size_t long_bytes_ = 0, bytes_only_here_ = 0;  // of all sessions
  std::set<ClientId> changed_;
  std::set<Place> changed_long_;
  std::map<Place, Bytes> early_;  // while leaves are loaded, in any order: long results whose session is to come
};

}  // namespace breakwater
