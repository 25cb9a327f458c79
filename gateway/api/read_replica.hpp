// The gateway's local copy of the bookings, which an embedded learner keeps up to date. Reads are answered from it.
#pragma once

#include <map>

#include "gateway/feed/embedded_learner.hpp"
#include "gateway/http/server.hpp"

namespace breakwater::gateway {

// It makes requests wait until the copy is new enough. For the server's thread. Destroy it before the server, which
// must not run afterwards.
class ReadReplica {
 public:
  static constexpr std::size_t kMaxWaiting = 4 * Capacity::kMaxKeptAlive;  // some waiters' callers have hung up

  ReadReplica(HttpServer& server, std::unique_ptr<feed::EmbeddedLearner> learner, std::chrono::milliseconds timeout)
      : server_(server), timeout_(timeout), learner_(std::move(learner)) {}
  // Call it once. See EmbeddedLearner::start().
  void start(std::function<void(const OwnExecution&)> on_execute);

  const feed::EmbeddedLearner& learner() const { return *learner_; }
  const feed::EmbeddedLearner::Progress& progress() const { return progress_; }
  // Whether the copy includes `slot`. After a start, the stored copy counts only if the members can give no newer one.
  bool has(std::uint64_t slot) const;
  // Whether a read that demands no particular slot would be answered now.
  bool can_read() const;
  // Calls `then(true)` as soon as has(slot), or `then(false)` if that takes too long.
  void await(std::uint64_t slot, std::function<void(bool)> then) { await(slot, timeout_, std::move(then)); }
  void await(std::uint64_t slot, std::chrono::milliseconds timeout, std::function<void(bool)> then);
  // Fails the waiting requests whose time is up. Call it several times a second.
  void tick();

  // 503, with the reason why the state is missing or too old. Any thread.
  HttpResponse stale_response() const;
  // Adds the header Age, unless the state was up to date a moment ago. Every response from the state goes through this.
  HttpResponse with_age(HttpResponse response) const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Waiter {
    Clock::time_point until;
    std::function<void(bool)> then;
  };
  void on_progress();

  HttpServer& server_;
  const std::chrono::milliseconds timeout_;
  feed::EmbeddedLearner::Progress progress_;
  std::multimap<std::uint64_t, Waiter> waiters_;  // by slot
  std::atomic<bool> has_update_ = false;
  std::unique_ptr<feed::EmbeddedLearner> learner_;  // last, so that its thread ends first
};

}  // namespace breakwater::gateway
