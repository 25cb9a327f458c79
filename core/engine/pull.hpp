// How a replica that is behind gets what it lacks: decided slots, batches or a checkpoint's state
// (docs/design/recovery.md, "Catching up"). Pull is the receiver's side, and DonorQuota is the donor's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/ids.hpp"

namespace breakwater {

// Each request has a window, a number of bytes. The donor stops adding items once its answer has reached that size.
inline constexpr std::uint32_t kMaxWindowBytes = 1024 * 1024;

// Chooses the donor and the window of each request. The caller makes the messages, and numbers them in increasing
// order. An answer repeats that number. Connections keep the order of messages, so the answer to a later message shows
// that an earlier answer was lost. No I/O; one thread.
class Pull {
 public:
  static constexpr std::uint32_t kMinWindowBytes = 4096;
  static constexpr std::uint64_t kMinTimeoutTicks = 50;
  static constexpr std::uint64_t kPollTicks = 10;

  void tick() { ++ticks_; }
  // Whether the last request is unanswered, and its timeout has not passed.
  bool is_waiting() const;
  bool owes_answer(ReplicaId donor) const { return donors_.contains(donor) && donors_.at(donor).unanswered; }
  std::uint64_t timeout_ticks() const;

  // Returns the donor to ask now. Returns nothing while an answer is awaited, if a request was sent in this tick, or if
  // all candidates owe an answer.
  std::optional<ReplicaId> choose(const std::vector<ReplicaId>& candidates) const;
  // Records a request, and returns its window in bytes.
  std::uint32_t ask(ReplicaId donor, std::uint64_t number);
  // Returns true if the caller must now send `donor` a poll with this number. A poll is a request for no data. A donor
  // that owes no answer gets one every `idle_ticks`.
  bool poll(ReplicaId donor, std::uint64_t number, std::uint64_t idle_ticks);

  // Records the bytes of data that an answer brought. Call it before answered().
  void received(ReplicaId donor, std::size_t bytes) { donors_[donor].bytes += bytes; }
  // Records that the donor has answered all messages up to this number. Returns false if that was known already.
  bool answered(ReplicaId donor, std::uint64_t number);

 private:
  struct Donor {
    std::optional<std::uint64_t> unanswered;  // the number of its unanswered request
    std::uint64_t asked_at = 0;               // the tick of the last request to this donor
    std::size_t bytes = 0;                    // received since then
    std::uint64_t last_sent = 0, last_answered = 0, sent_at = 0, poll_pause = kPollTicks;
    std::uint64_t used_ticks = 0;
    // How many ticks its answers with data took: the minimum ever, and a maximum that decays.
    std::optional<std::uint64_t> fastest, slowest;
  };

  std::map<ReplicaId, Donor> donors_;
  std::optional<ReplicaId> current_;
  std::uint64_t ticks_ = 0;
  std::uint64_t least_used_ = 0;  // a donor counts as used for at least so many ticks, so it cannot save up a share
  std::uint32_t window_ = kMinWindowBytes;
};

// Limits a donor's answers to each peer to kBytesPerTick on average, because a Byzantine peer can ask without end. A
// correct peer needs each slot and each part of the state about once. So whatever goes beyond that costs kRepeatPrice
// times as much.
class DonorQuota {
 public:
  static constexpr std::size_t kBytesPerTick = 256 * 1024;
  static constexpr std::size_t kRepeatPrice = 16;

  void tick();
  bool allows(ReplicaId peer) const { return !debts_.contains(peer) || debts_.at(peer) < kBytesPerTick; }
  void charge(ReplicaId peer, std::size_t bytes);
  // Whether the peer owes more than one answer can cost without a surcharge. Its requests are then not worth reading.
  bool is_overdrawn(ReplicaId peer) const { return debts_.contains(peer) && debts_.at(peer) > kOverdrawnBytes; }

  // These add the price of repeats to what charge() takes. Call note_slot() for each archived slot that is sent.
  void note_slot(ReplicaId peer, SequenceNumber slot, std::size_t bytes);
  // Call for each answer with parts of a state of `state_bytes`. `cost` is the bytes that were read and sent.
  void note_state(ReplicaId peer, std::size_t cost, std::uint64_t state_bytes);
  void add_repeat_surcharge(ReplicaId peer, std::size_t bytes) { charge(peer, (kRepeatPrice - 1) * bytes); }

 private:
  static constexpr std::size_t kOverdrawnBytes = std::size_t{4} * kMaxWindowBytes;

  // Both counts decay at the rate at which repeats are served.
  struct Given {
    SequenceNumber last_slot;  // the highest, since the peer last began anew
    std::uint64_t slot_bytes = 0, state_cost = 0;
  };

  std::map<ReplicaId, std::size_t> debts_;
  std::map<ReplicaId, Given> given_;
};

}  // namespace breakwater
