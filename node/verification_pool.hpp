// Signature checks, beside the event loop or inline.
#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <variant>
#include <vector>

#include "crypto/authenticator.hpp"
#include "node/clocks.hpp"
#include "replication/fair_queue.hpp"
#include "replication/shares.hpp"

namespace breakwater {

// Authenticates what passed the cheap checks. With threads, inputs wait for one in a queue of their own, since threads
// are a processor of their own: shared as the event loop's is, and charged for checks. Results come back through
// collect(), in no particular order. Without threads, the owner calls check().
//
// One owner thread calls every function; the threads touch nothing but the queue and the authenticator, which must
// outlive the pool and whose checker must allow any thread.
class VerificationPool {
 public:
  using Input = std::variant<MessagePtr, RequestPtr>;
  using RequestResult = std::expected<Verified<RequestPtr>, RejectReason>;
  using Result = std::variant<Authenticated, RequestResult>;
  struct Done {
    Payer payer;  // whose channel the input came over
    Result result;
  };

  VerificationPool(const GateAuthenticator& authenticator, std::uint32_t threads, Clocks clocks);
  // Waits for the checks that are under way; what was not collected is lost.
  ~VerificationPool();
  VerificationPool(const VerificationPool&) = delete;
  VerificationPool& operator=(const VerificationPool&) = delete;

  bool has_threads() const { return !threads_.empty(); }
  // Checks at once, on the calling thread.
  Result check(const Payer& payer, Input input) const;
  // Needs threads. `bytes`: the frame's size. `overloaded` when an input was dropped for it, as FairQueue says, or
  // nothing.
  std::optional<RejectReason> submit(const Payer& payer, Input input, std::size_t bytes);
  // Drops what waits of `payer`; returns how many inputs that was.
  std::size_t drop(const Payer& payer);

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
  FairQueue<Payer, Input> waiting_{{kMaxWaitingInputs, kMaxWaitingInputBytes}};
  std::size_t under_way_ = 0;
  std::vector<Done> done_;
  bool stopping_ = false;
  std::vector<std::jthread> threads_;  // last: they use everything above
};

}  // namespace breakwater
