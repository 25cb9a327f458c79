#include "core/engine/pull.hpp"

#include <algorithm>
#include <utility>

#include "core/mutant.hpp"

namespace breakwater {

bool Pull::is_waiting() const {
  return current_ && owes_answer(*current_) && ticks_ - donors_.at(*current_).asked_at < timeout_ticks();
}

// Once most donors have sent data, the timeout follows the fastest. One of those is correct, so Byzantine donors cannot
// raise it. The timeout also grows with each overdue donor, because the receiver's own link may be the cause.
std::uint64_t Pull::timeout_ticks() const {
  std::uint64_t needed = UINT64_MAX, measured = 0, overdue = 0;
  for (const auto& [id, donor] : donors_) {
    needed = std::min(needed, donor.slowest.value_or(UINT64_MAX));
    measured += donor.slowest ? 1 : 0;
    overdue += donor.unanswered && id != current_ ? 1 : 0;
  }
  return std::max(kMinTimeoutTicks, 2 * measured > donors_.size() ? 4 * needed : 0) * (1 + overdue);
}

// Donors get equal shares of the receiver's time. So a slow or Byzantine donor wastes only its own share.
std::optional<ReplicaId> Pull::choose(const std::vector<ReplicaId>& candidates) const {
  if (is_waiting() || (current_ && donors_.at(*current_).asked_at == ticks_)) return std::nullopt;
  const auto used = [&](ReplicaId id) {
    if (!donors_.contains(id)) return least_used_;
    const Donor& donor = donors_.at(id);
    return std::max(least_used_, donor.used_ticks + (id == current_ ? ticks_ - donor.asked_at : 0));
  };
  std::optional<ReplicaId> chosen;
  for (const ReplicaId id : candidates) {
    if (!owes_answer(id) && (!chosen || used(id) < used(*chosen))) chosen = id;
  }
  return chosen;
}

std::uint32_t Pull::ask(ReplicaId donor, std::uint64_t number) {
  if (current_) donors_[*current_].used_ticks += std::min(ticks_ - donors_[*current_].asked_at, timeout_ticks());
  current_ = donor;
  Donor& asked = donors_[donor];
  least_used_ = asked.used_ticks = std::max(least_used_, asked.used_ticks);
  asked.unanswered = asked.last_sent = number;
  asked.asked_at = asked.sent_at = ticks_;
  asked.bytes = 0;
  return window_;
}

bool Pull::poll(ReplicaId donor, std::uint64_t number, std::uint64_t idle_ticks) {
  Donor& polled = donors_[donor];
  const bool has_answered = polled.last_answered == polled.last_sent;
  if (polled.last_sent > 0 && ticks_ - polled.sent_at < (has_answered ? idle_ticks : polled.poll_pause)) return false;
  if (!has_answered) polled.poll_pause = std::min(2 * polled.poll_pause, kMinTimeoutTicks);
  polled.last_sent = number;
  polled.sent_at = ticks_;
  return true;
}

// The window (bytes per request) grows while answers come in about a round trip. So votes never wait long behind one.
bool Pull::answered(ReplicaId donor, std::uint64_t number) {
  Donor& it = donors_[donor];
  number = std::min(number, it.last_sent);
  if (number <= it.last_answered) return false;
  it.last_answered = number;
  if (number == it.last_sent) it.poll_pause = kPollTicks;
  if (!it.unanswered || number < *it.unanswered) return true;
  it.unanswered.reset();
  if (it.bytes == 0) return true;
  const std::uint64_t took = ticks_ - it.asked_at;
  it.slowest = std::max(took, it.slowest.value_or(0) * 7 / 8);
  if (!std::exchange(it.fastest, std::min(took, it.fastest.value_or(took)))) return true;  // nothing to compare with
  const bool is_quick = took <= 2 * *it.fastest + kPollTicks;
  const std::size_t window = is_quick ? std::max<std::size_t>(window_, 2 * it.bytes) : window_ / 2;
  window_ = static_cast<std::uint32_t>(std::clamp<std::size_t>(window, kMinWindowBytes, kMaxWindowBytes));
  return true;
}

void DonorQuota::tick() {
  std::erase_if(debts_, [](const auto& debt) { return debt.second <= kBytesPerTick; });
  for (auto& [peer, debt] : debts_) debt -= kBytesPerTick;
  for (auto& [peer, given] : given_) {
    for (std::uint64_t* const count : {&given.slot_bytes, &given.state_cost})
      *count -= std::min<std::uint64_t>(*count, kBytesPerTick / kRepeatPrice);
  }
}

void DonorQuota::charge(ReplicaId peer, std::size_t bytes) {
  if (!mutant(Mutant::askers_not_charged)) debts_[peer] += bytes;
}

// A peer that has had little of late may begin anew at an earlier slot: it may have lost an answer or its store, or its
// id may have a new owner.
void DonorQuota::note_slot(ReplicaId peer, SequenceNumber slot, std::size_t bytes) {
  Given& given = given_[peer];
  const bool may_begin_anew = given.slot_bytes < std::uint64_t{4} * kMaxWindowBytes;
  if (slot > given.last_slot || may_begin_anew) given.last_slot = slot;
  else add_repeat_surcharge(peer, bytes);
  given.slot_bytes += bytes;
}

// A whole transfer reads a leaf for its digest, reads it again, and sends it. It also searches every bucket.
void DonorQuota::note_state(ReplicaId peer, std::size_t cost, std::uint64_t state_bytes) {
  constexpr std::uint64_t kCostOfSearches = std::uint64_t{32} << 20;
  std::uint64_t& so_far = given_[peer].state_cost;
  if (so_far > 4 * state_bytes + kCostOfSearches) add_repeat_surcharge(peer, cost);
  so_far += cost;
}

}  // namespace breakwater
