// Verifies the signatures of requests on other cores.
//
// A PBFT primary with more than one core verifies its clients' requests on Boost.Asio's thread pool. An idle event loop
// waits for the oldest task, which has at most 16 signatures, and verifies a lone request itself. The simulator has no
// pool.
//
// - A worker gets copies of a key, a statement and a signature. It shares no roster, cache or engine with the event
//   loop.
// - A valid result only enters the cache of valid signatures, and only if the roster still has that key for the signer.
//   The loop then admits and authenticates the request as if it had just arrived. So only an authenticator makes a
//   `Verified<T>`, and the keys and the configuration of that moment apply.
// - Requests leave the pool in the order in which they entered. A copy of a request in the pool is refused as
//   `already_pending`.
// - A client pays for the verification before it begins, in the fair order and from its token bucket.
// - The pool takes no request while it holds 64 for each thread, or 4 MiB. The others wait in the admission queue.
//
// Messages of peers stay on the event loop. Several peers may send the same message, and if it waited for a worker,
// correct peers would pay for its copies.
#pragma once

#include <deque>
#include <future>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/request.hpp"
#include "node/verification/signature_check.hpp"

namespace breakwater {

// Returns the number of worker threads: `setting` (verify_threads), up to 16. If that is 0, one for each core, up to 4,
// but none on a single core. Backups on the same host need no core of their own: they idle while the primary verifies.
std::uint32_t verification_threads(std::uint32_t setting, std::uint32_t cores);

// A bounded queue of requests. Worker threads run their checks, and the requests leave in the order in which they
// entered. One thread calls all functions. A worker touches only the checks of its task.
class VerificationPool {
 public:
  static constexpr std::size_t kMaxRequestsPerTask = 16;    // about a millisecond, which bounds wait()
  static constexpr std::size_t kMaxRequestsPerThread = 64;  // enough to stay busy during a sync
  static constexpr std::size_t kMaxBytes = std::size_t{4} << 20;

  struct Entry {
    RequestPtr request;
    std::optional<SignatureCheck> check;  // without one, the request only keeps its place in the order
    std::chrono::steady_clock::time_point arrived = {};
  };

  VerificationPool();
  // Waits for the workers, and drops all requests.
  ~VerificationPool();

  // Sets the number of workers: at first 0, and fewer than `wanted` if the system refuses. Queued requests stay.
  void resize(std::size_t wanted);
  std::size_t threads() const;

  // Queues a request. The caller guarantees that the pool is not full, and does not hold this request already.
  void push(Entry entry);
  // Hands the pushed requests to the workers. If there is no worker, or the pool holds only one request, the checks do
  // not run and take() returns them at once: the caller verifies one signature sooner than a worker that must wake up.
  void dispatch();
  // Dispatches, and blocks until take() has something. The caller guarantees that the pool is not empty.
  void wait();
  // Removes and returns the requests of the oldest task, or none if it has not ended. Never blocks.
  std::vector<Entry> take();

  bool holds(const RequestKey& key) const { return keys_.contains(key); }
  bool empty() const { return keys_.empty(); }
  bool is_full() const {
    return !empty() && (keys_.size() >= threads() * kMaxRequestsPerThread || bytes_ >= kMaxBytes);
  }

 private:
  class Workers;

  std::unique_ptr<Workers> workers_;                   // null until threads are wanted
  std::deque<std::future<std::vector<Entry>>> tasks_;  // oldest first
  std::vector<Entry> undispatched_;                    // pushed since the last dispatch()
  std::set<RequestKey> keys_;                          // of all requests in tasks_ and undispatched_
  std::size_t bytes_ = 0;                              // the total size of those requests' bodies
};

}  // namespace breakwater
