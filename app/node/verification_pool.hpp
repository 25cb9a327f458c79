// Checks signatures, on worker threads or on the event loop.
#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <variant>
#include <vector>

#include "app/node/os/clocks.hpp"
#include "core/admission/fair_queue.hpp"
#include "core/admission/shares.hpp"
#include "crypto/authenticator.hpp"

namespace breakwater {

// Authenticates inputs that passed the cheap checks. With threads, inputs wait in a separate queue, because the
// threads' time is a separate resource. Senders share it as they share the event loop's time, and are charged for their
// checks. collect() returns the results in any order. Without threads, the owner calls check().
//
// One owner thread calls every function. The workers touch only the queue and the authenticator. The authenticator must
// outlive the pool, and its checker must be thread-safe.
class VerificationPool {
 public:
  using Input = std::variant<MessagePtr, RequestPtr>;
  using RequestResult = std::expected<Verified<RequestPtr>, RejectReason>;
  using Result = std::variant<Authenticated, RequestResult>;
  struct Done {
    Principal principal;  // whose channel the input came over
    Result result;
    std::size_t bytes;
    std::chrono::nanoseconds cost;  // on a thread of the pool
  };

  VerificationPool(const GateAuthenticator& authenticator, std::uint32_t threads, Clocks clocks);
  // Waits for the running checks. Uncollected results are lost.
  ~VerificationPool();
  VerificationPool(const VerificationPool&) = delete;
  VerificationPool& operator=(const VerificationPool&) = delete;

  bool has_threads() const { return !threads_.empty(); }
  // Checks at once, on the calling thread.
  Result check(const Principal& principal, Input input) const;
  // Needs threads. `bytes` is the frame's size. Returns `overloaded` if FairQueue dropped an input because of this one,
  // otherwise nothing.
  std::optional<RejectReason> submit(const Principal& principal, Input input, std::size_t bytes);
  // Drops the waiting inputs of `principal` and returns their number.
  std::size_t drop(const Principal& principal);

  // Takes the finished results.
  std::vector<Done> collect();
  // Inputs that wait, are being checked or are not collected yet.
  std::size_t pending() const;
  // Readable while results wait to be collected; -1 without threads.
  int wake_fd() const { return wake_fd_; }

 private:
  void work();
  void wake();

  const GateAuthenticator& authenticator_;
  Clocks clocks_;
  int wake_fd_ = -1;

  mutable std::mutex mutex_;
  std::condition_variable has_input_;
  FairQueue<Principal, Input> waiting_{{kMaxWaitingInputs, kMaxWaitingInputBytes}};
  std::size_t under_way_ = 0;
  std::vector<Done> done_;
  bool stopping_ = false;
  std::vector<std::jthread> threads_;  // last: they use everything above
};

}  // namespace breakwater
