// The fair, bounded queue of inputs that a replica has received but not yet handled (docs/design/overload.md,
// "Overload").
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "core/admission/fair_queue.hpp"
#include "core/admission/token_buckets.hpp"
#include "core/quorum.hpp"
#include "core/reject_reason.hpp"
#include "core/request.hpp"

namespace breakwater {

// The memory cap for all waiting input. It holds the largest messages of several peers.
inline constexpr std::size_t kMaxWaitingInputBytes = std::size_t{64} << 20;
// A shorter input counts as this many bytes. That covers its bookkeeping, and limits how many inputs can wait.
inline constexpr std::size_t kMinInputBytes = 8192;

// All input enters here. A principal is the peer or client that sent it. A process uses the queue like this:
//
//   admits(), push()    each input as it arrives, undecoded, so that it costs little before its turn.
//   take(), charge()    the next input in the fair order, and the time that it took to handle.
//   drain()             the work for a peer's input that was useless, and for every input of a client.
//   waive()             the work for any other input.
//   executed()          each slot and request. Only now is a request known to be useful, so its tokens come back.
//
// Times are nanoseconds of the caller's clock. Inputs of one principal keep their order.
// Deterministic. One thread. `Item` may be move-only.
template <class Item>
class AdmissionQueue {
 public:
  using Time = TokenBuckets::Time;
  struct Input {
    Item item;
    std::size_t bytes;
  };
  using Entry = typename FairQueue<Principal, Input>::Entry;

  std::function<void(RejectReason)> on_drop = [](RejectReason) {};
  std::function<void(const Principal&)> on_throttle = [](const Principal&) {};  // with each drop as `throttled`
  // Called when a principal floods so fast that even dropping its input costs too much: pause reading it that long.
  std::function<void(const Principal&, Time)> on_flood = [](const Principal&, Time) {};
  // Set while this replica lags behind the group, and so rejects even correct messages. A rejected input then costs its
  // sender tokens only if this replica checked a signature in it, or answered it.
  bool is_behind = false;
  std::optional<Principal> unlimited;  // it takes its turns like the others, but has no token bucket

  // Returns false, and drops the input, if the principal's token bucket is empty. Call it before copying the input.
  bool admits(const Principal& principal, std::size_t bytes, Time now) {
    if (!buckets_.is_empty(principal, now)) return true;
    on_throttle(principal);
    dropped(principal, bytes, RejectReason::throttled, now);
    return false;
  }
  // Queues an input. Above the memory cap, the principal with the most waiting bytes loses its latest inputs.
  void push(const Principal& principal, Item item, std::size_t bytes, Time now) {
    waiting_.push(principal, {std::move(item), bytes}, std::max(bytes, kMinInputBytes));
    while (const auto lost = waiting_.evict()) dropped(lost->key, lost->item.bytes, RejectReason::overloaded, now);
  }
  std::optional<Entry> take(Time now) {
    std::optional<Entry> entry = waiting_.take();
    while (entry && !admits(entry->key, entry->item.bytes, now)) entry = waiting_.take();
    return entry;
  }
  void charge(const Principal& principal, Time time) { waiting_.charge(principal, static_cast<std::uint64_t>(time)); }

  void drain(const Principal& principal, const InputWork& work, Time now) {
    waive(work);
    if (is_behind && work.signatures + work.cached_signatures + work.answer_bytes == 0) return;
    drain_always(principal, work, now);
  }
  // Takes tokens for work that is useless whether or not this replica is behind, such as surplus TLS records.
  void drain_always(const Principal& principal, const InputWork& work, Time now) {
    if (principal == unlimited) return;
    if (buckets_.drain(principal, work.price(), now)) on_flood(principal, TokenBuckets::kRefillTime);
  }
  // Notes work that costs its sender no tokens.
  void waive(const InputWork& work) {
    accounted_.bytes += work.bytes;
    accounted_.signatures += work.signatures;
  }
  // The bytes and signatures of all drain() and waive() so far. The simulator compares them with the work done.
  const InputWork& accounted() const { return accounted_; }

  // Call when a request has executed for the first time, or was answered as a read. `work` is in the state machine's
  // units. The client is charged for the execution, and refunded the tokens for the request and one late copy.
  void executed(const Request& request, std::uint64_t work) {
    constexpr Time kTimePerWork{500};
    const Time execution = kTimePerWork * static_cast<Time>(work);
    charge(Principal::of(request.client), execution);
    buckets_.refill(Principal::of(request.client), 2 * InputWork{request.body.size(), 1}.price() + execution);
  }
  // Call when a slot has executed. Each peer gets back the tokens for a checkpoint vote, late votes and late relays.
  void executed(const BatchPtr& batch, const Quorums& quorums) {
    Time tokens = InputWork{.signatures = 1}.price();
    if (batch != nullptr) {
      for (const RequestPtr& request : batch->requests) tokens += 2 * InputWork{request->body.size()}.price();
    }
    for (const ReplicaId peer : quorums.ids()) buckets_.refill(Principal::of(peer), tokens);
  }

  // Drops the principal's waiting inputs and its bucket. Call it when the principal's id may pass to another key.
  void forget(const Principal& principal) {
    waiting_.drop(principal);
    buckets_.forget(principal);
  }
  bool empty() const { return waiting_.empty(); }

 private:
  void dropped(const Principal& principal, std::size_t bytes, RejectReason reason, Time now) {
    on_drop(reason);
    drain(principal, {bytes}, now);
  }

  FairQueue<Principal, Input> waiting_{kMaxWaitingInputBytes};
  TokenBuckets buckets_;
  InputWork accounted_;
};

}  // namespace breakwater
