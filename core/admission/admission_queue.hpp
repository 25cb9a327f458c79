// Inputs that have arrived at a replica and wait for its processor (docs/protocol.md, "Overload").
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
// A short input counts as this many bytes. That covers its bookkeeping, and keeps a backlog from growing stale.
inline constexpr std::size_t kMinInputBytes = 8192;

// All input from peers and clients enters here. A replica's process uses it like this:
//
//   admits(), push()    each input as it arrives, undecoded, so that it costs little before its turn.
//   take(), charge()    the next input in the fair order, and the time that it took to handle.
//   drain()             the work for a peer's input that was useless, and for every input of a client.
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

  // Called for each input that is dropped here.
  std::function<void(RejectReason)> on_drop = [](RejectReason) {};
  // Called when it costs too much even to drop a principal's input. Read nothing from it for the given time.
  std::function<void(const Principal&, Time)> on_flood = [](const Principal&, Time) {};
  // Set while this replica cannot follow the group. It then rejects what correct senders must send, so input drains a
  // bucket only if it was checked or answered.
  bool is_behind = false;

  // Returns false, and drops the input, if the principal's bucket is empty. Call it before copying the input.
  bool admits(const Principal& principal, std::size_t bytes, Time now) {
    if (!buckets_.is_empty(principal, now)) return true;
    dropped(principal, bytes, RejectReason::throttled, now);
    return false;
  }
  // Above the memory cap, the principal that holds most loses its latest inputs.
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
    if (is_behind && work.signatures == 0 && work.answer_bytes == 0) return;
    if (buckets_.drain(principal, work.price(), now)) on_flood(principal, TokenBuckets::kRefillTime);
  }
  // A request has executed for the first time, or was answered as a read. `work` is in the state machine's units. The
  // client pays for the execution at every replica. It gets tokens for the request, and for a late copy and its answer.
  void executed(const Request& request, std::uint64_t work) {
    constexpr Time kTimePerWork{500};
    const Time execution = kTimePerWork * static_cast<Time>(work);
    charge(Principal::of(request.client), execution);
    buckets_.refill(Principal::of(request.client), 2 * InputWork{request.body.size(), 1}.price() + execution);
  }
  // A slot has executed. Each peer gets tokens for a checkpoint vote, late votes, and a late relay of each request.
  void executed(const BatchPtr& batch, const Quorums& quorums) {
    Time tokens = InputWork{.signatures = 1}.price();
    if (batch != nullptr) {
      for (const RequestPtr& request : batch->requests) tokens += 2 * InputWork{request->body.size()}.price();
    }
    for (const ReplicaId peer : quorums.ids()) buckets_.refill(Principal::of(peer), tokens);
  }

  // Call it when the principal's id may pass to another key.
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
};

}  // namespace breakwater
