// Inputs that have arrived at a replica and wait for its processor.
#pragma once

#include <optional>
#include <utility>

#include "core/admission/ban_list.hpp"
#include "core/admission/fair_queue.hpp"
#include "core/admission/penalty_meter.hpp"
#include "core/reject_reason.hpp"

namespace breakwater {

// All input from peers and clients enters here. Each sender pays for the work that it causes, and no sender gets more
// than its share while others wait (core/admission/shares.hpp). A process and the simulator both use it like this:
//
//   push()    each input as it arrives, undecoded, so that it costs nothing before its turn.
//   take()    the next input, until a round's time is over. Decode it, admit it, authenticate it, step it.
//   charge()  that cost to the sender, and later the cost of executing its request.
//   fault()   when an invalid signature came over the principal's own channel.
//
// Costs and times are nanoseconds of the caller's clock, real or modelled. Inputs of one principal keep their order.
// Deterministic. One thread. `Item` may be move-only.
template <class Item>
class AdmissionQueue {
 public:
  using Entry = typename FairQueue<Principal, Item>::Entry;

  AdmissionQueue() : AdmissionQueue({kMaxWaitingInputs, kMaxWaitingInputBytes}) {}
  explicit AdmissionQueue(typename FairQueue<Principal, Item>::Capacity capacity) : waiting_(capacity) {}

  // Returns why any input of this size would be refused, or nothing. Call it before copying the input.
  std::optional<RejectReason> refusal(const Principal& principal, std::size_t bytes, std::uint64_t now) const {
    if (ban_list_.is_banned(principal, now) || penalty_meter_.is_banned(principal, now)) return RejectReason::throttled;
    const std::size_t held = waiting_.bytes_of(principal);
    const std::size_t limit = principal.is_replica ? kMaxWaitingBytesOfPeer : kMaxWaitingBytesOfClient;
    if (held > 0 && held + bytes > limit) return RejectReason::overloaded;
    return std::nullopt;
  }
  // Returns why an input was refused, or nothing. The refused input is either this one or the last input of the
  // principal that holds most.
  std::optional<RejectReason> push(const Principal& principal, Item item, std::size_t bytes, std::uint64_t now) {
    if (const auto reason = refusal(principal, bytes, now)) return reason;
    if (waiting_.push(principal, std::move(item), bytes)) return RejectReason::overloaded;
    return std::nullopt;
  }
  std::optional<Entry> take() { return waiting_.take(); }
  void charge(const Principal& principal, std::uint64_t cost) { waiting_.charge(principal, cost); }

  // Returns how many of the principal's waiting inputs were dropped as `throttled` because of this fault.
  std::size_t fault(const Principal& principal, std::uint64_t now) {
    ban_list_.fault(principal, now);
    return ban_list_.is_banned(principal, now) ? waiting_.drop(principal) : 0;
  }

  // Drops the principal's waiting inputs.
  void forget(const Principal& principal) { waiting_.drop(principal); }

  // Reports an input that ordered nothing. Returns the same as fault(). Only a real process reports these.
  std::size_t penalize(const Principal& principal, std::uint64_t cost, std::size_t bytes, std::uint64_t now) {
    penalty_meter_.add(principal, cost, bytes, now);
    return penalty_meter_.is_banned(principal, now) ? waiting_.drop(principal) : 0;
  }
  void refund_penalty(const Principal& principal, std::uint64_t cost) { penalty_meter_.forgive(principal, cost); }

  bool empty() const { return waiting_.empty(); }
  std::size_t bytes_of(const Principal& principal) const { return waiting_.bytes_of(principal); }
  std::size_t size() const { return waiting_.size(); }

 private:
  FairQueue<Principal, Item> waiting_;
  BanList ban_list_;
  PenaltyMeter penalty_meter_;
};

}  // namespace breakwater
