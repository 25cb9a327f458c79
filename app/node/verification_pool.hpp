// Checks signatures, on worker threads or on the event loop.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <variant>
#include <vector>

#include "core/admission/principal.hpp"
#include "crypto/authenticator.hpp"

namespace breakwater {

// Authenticates inputs that passed the cheap checks. They come in the fair order of the admission queue, and the owner
// keeps their number small: it calls check() itself when the threads have enough to do.
//
// One owner thread calls every function. The workers touch only the queue and the authenticator. The authenticator must
// outlive the pool, and its checker must be thread-safe.
class VerificationPool {
 public:
  using Input = std::variant<MessagePtr, RequestPtr>;
  using RequestResult = std::expected<Verified<RequestPtr>, RejectReason>;
  using Result = std::variant<Authenticated, RequestResult>;
  struct Job {
    Principal principal;  // whose channel the input came over
    Input input;
    std::size_t bytes;  // of its frame
  };
  struct Done {
    Principal principal;
    Result result;
    std::size_t bytes;
  };

  VerificationPool(const GateAuthenticator& authenticator, std::uint32_t threads);
  // Waits for the running checks. Uncollected results are lost.
  ~VerificationPool();
  VerificationPool(const VerificationPool&) = delete;
  VerificationPool& operator=(const VerificationPool&) = delete;

  std::size_t threads() const { return threads_.size(); }
  // Checks at once, on the calling thread.
  Done check(Job job) const;
  // Needs threads.
  void submit(Job job);
  // Takes the finished results, in any order.
  std::vector<Done> collect();
  // Inputs that wait, are being checked or are not collected yet.
  std::size_t pending() const { return pending_; }
  // Readable while results wait to be collected; -1 without threads.
  int wake_fd() const { return wake_fd_; }

 private:
  void work();

  const GateAuthenticator& authenticator_;
  int wake_fd_ = -1;
  std::size_t pending_ = 0;

  std::mutex mutex_;  // guards the next four
  std::condition_variable has_input_;
  std::deque<Job> waiting_;
  std::vector<Done> done_;
  bool stopping_ = false;
  std::vector<std::jthread> threads_;  // last: they use everything above
};

}  // namespace breakwater
