#include "replica/learner.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "core/mutant.hpp"
#include "core/retention.hpp"
#include "crypto/digest.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kCheckpointsPerSource = 4;
// A liar may be the only replica that has the old slots, and send one slot per second. So a replica that the group
// waits for fetches a checkpoint unless it gets this many slots in kStuckTicks.
constexpr std::uint64_t kMinSlots = 128;
constexpr std::uint64_t kFetchPauseTicks = 20;  // after a fetch that found no donor
// Each answer costs a member a turn, and the learner a synced write. So a reader of a busy group asks less often.
constexpr std::size_t kBusyBytesPerTick = 2048;
constexpr std::uint64_t kBusyTicks = 10;

bool learner_checks_slots() { return !mutant(Mutant::learner_believes); }

bool is_same(const Snapshot& a, const Snapshot& b) {
  return a.sequence == b.sequence && a.root == b.root && a.slot == b.slot;
}

}  // namespace

Learner::Learner(Parts parts, const Recovered& recovered)
    : parts_(std::move(parts)),
      chain_entry_(*parts_.chain.named(parts_.membership.chain_entry)),
      weak_(parts_.chain.latest().configuration.quorums().weak),
      last_(UINT64_MAX),
      delivered_(recovered.delivered),
      executed_(recovered.delivered),
      oldest_archived_(recovered.oldest_archived) {
  for (const ReplicaId id : parts_.sources) {
    const Member* const member = parts_.chain.latest().configuration.member(id);
    sources_[id].has_left = member == nullptr || member->is_vacant();
  }
  if (const Reconfiguration* const end = parts_.chain.end_of(chain_entry_)) last_ = end->slot;
  else if (parts_.joins_latest) last_ = chain_entry_.base;
}

std::optional<RejectReason> Learner::admit(const Message& message) const {
  if (chain_body<CatchUpResponse>(message) == nullptr) return RejectReason::unexpected_message;
  if (!sources_.contains(message.sender())) return RejectReason::unknown_sender;
  return std::nullopt;
}

void Learner::step(Verified<MessagePtr> verified) {
  const Message& message = **verified;
  was_useful_ = false;
  if (const auto reason = admit(message)) return outbox_.reject(*reason, message.name(), message.sender());
  const CatchUpResponse& m = *chain_body<CatchUpResponse>(message);
  Source& source = sources_.at(message.sender());
  if (!source.has_left) source.executed = m.executed;
  source.heard = ticks_;
  source.leads = m.leads && !source.has_left;
  if (m.checkpoint && !source.has_left &&
      (source.checkpoints.empty() || source.checkpoints.back().sequence != m.checkpoint->sequence)) {
    source.checkpoints.push_back(*m.checkpoint);
    if (source.checkpoints.size() > kCheckpointsPerSource) source.checkpoints.pop_front();
  }
  const SequenceNumber before = taken();
  if (m.slots) take_slots(message.sender(), m);
  if (taken() > before) clear_missing_slot();
  else if (m.slots && m.slots->empty() && m.after == before && m.executed > before) record_missing_slot(source);
  const bool was_asked = m.slots && asked_ == message.sender();
  if (was_asked) asked_.reset();
  if (was_asked && parts_.wants_every_slot) throttle_if_busy();
  was_useful_ = taken() > before || (m.slots && needs_witnesses());
  if (was_asked && taken() > before && taken() < m.executed) ask_for_slots();  // otherwise at a later tick
  consider_fetch();
}

// A reader that installs a checkpoint loses the slots before it for good. So it waits until n-f members lack the slots.
void Learner::record_missing_slot(Source& source) {
  source.lacks_next_slot = !source.has_left;
  const Quorums quorums = parts_.chain.latest().configuration.quorums();
  const auto lacking = std::ranges::count_if(sources_, [](const auto& other) { return other.second.lacks_next_slot; });
  if (!slot_missing_since_ && lacking >= quorums.n - quorums.f) slot_missing_since_ = ticks_;
}

void Learner::clear_missing_slot() {
  slot_missing_since_.reset();
  for (auto& [id, source] : sources_) source.lacks_next_slot = false;
}

void Learner::throttle_if_busy() {
  const std::uint64_t ticks = std::max<std::uint64_t>(1, ticks_ - std::exchange(answered_at_, ticks_));
  const bool is_busy = std::exchange(taken_bytes_, 0) >= ticks * kBusyBytesPerTick;
  if (is_busy && taken() >= group_executed()) next_poll_at_ = ticks_ + kBusyTicks;  // a liar cannot claim that
}

void Learner::take_slots(ReplicaId from, const CatchUpResponse& m) {
  SequenceNumber n = m.after;
  for (const Bytes& record : *m.slots) {
    n = n.next();
    if (!wants_slots() || waiting_.size() >= kMaxSlotsPerAnswer) break;
    if (n <= taken()) continue;
    if (!parts_.proves && learner_checks_slots() && !is_witnessed(from, n, record)) continue;
    if (n != taken().next()) break;
    std::optional<Committed> slot = parts_.archive.read_archived(record);
    if (!slot || slot->sequence != n || (parts_.proves && learner_checks_slots() && !parts_.proves(record))) {
      sources_.at(from).heard.reset();
      outbox_.reject(RejectReason::bad_certificate, "followed", from);
      break;
    }
    waiting_.push_back({std::move(*slot), record});
    taken_bytes_ += record.size();
    progress_at_ = ticks_;
    if (parts_.wants_every_slot || n.value % kMinSlots == 0) caught_up_at_ = ticks_;
  }
  witnesses_.erase(witnesses_.begin(), witnesses_.upper_bound(taken()));
  deliver();
}

bool Learner::is_witnessed(ReplicaId from, SequenceNumber n, ByteView record) {
  // No member of a configuration without certificates may lie. Its reconfiguration's root will show whether one did.
  if (sources_.at(from).has_left) return parts_.chain.reconfigurations().back().previous == chain_entry_.name;
  if (weak_ == 1) return true;
  if (n > taken().plus(kMaxSlotsPerAnswer)) return false;
  const Digest digest = hash("witnessed slot", record);
  std::map<ReplicaId, Digest>& digests = witnesses_[n];
  digests[from] = digest;
  return std::ranges::count_if(digests, [&](const auto& witness) { return witness.second == digest; }) >= weak_;
}

// A liar can show valid certificates for slots beyond the end of a configuration. So the learner waits as engines do.
void Learner::deliver() {
  for (; !waiting_.empty() && executed_ >= may_end_ && delivered_ < last_ && !fetching_; waiting_.pop_front()) {
    Taken& next = waiting_.front();
    delivered_ = next.slot.sequence;
    if (may_end_configuration(next.slot.batch)) may_end_ = delivered_;
    outbox_.put(Table::archive, sequence_key(delivered_), std::move(next.record));
    outbox_.ready().execute.push_back(std::move(next.slot));
    expire_slots(oldest_archived_, delivered_, first_kept_at(delivered_),
                 [&](SequenceNumber n) { outbox_.erase(Table::archive, sequence_key(n)); });
  }
}

void Learner::executed(const Committed& slot, const Execution&) {
  executed_ = slot.sequence;
  deliver();
}

// --- asking

void Learner::tick(AgreedTime) {
  if (ticks_++ % kPollTicks == 0) {
    for (const auto& [id, source] : sources_) ask(id, false, true);
  }
  if (asked_ && ticks_ - asked_at_ >= kReplyTimeoutTicks) {
    sources_.at(*asked_).heard.reset();
    sources_.at(*asked_).skipped_until = ticks_ + kStuckTicks;
    asked_.reset();
  }
  if (!asked_ && ticks_ >= next_poll_at_) ask_for_slots();
  consider_fetch();
}

void Learner::ask(ReplicaId source, bool with_slots, bool with_checkpoint) {
  outbox_.send_now(std::make_shared<ChainMessage>(parts_.self, CatchUpRequest{taken(), with_slots, with_checkpoint}),
                   source);
}

void Learner::ask_for_slots() {
  const std::optional<ReplicaId> source = wants_slots() ? next_source() : std::nullopt;
  if (!source) return;
  asked_ = last_asked_ = *source;
  asked_at_ = ticks_;
  for (const auto& [id, other] : sources_) {
    if (id == *source || needs_witnesses()) ask(id, true, false);
  }
}

// Members take turns, so that a liar cannot hold the learner back. If one member is enough (Raft), the learner prefers
// the leader, because clients got their answers from it.
std::optional<ReplicaId> Learner::next_source() const {
  std::vector<ReplicaId> responsive;
  for (const auto& [id, source] : sources_) {
    if (!source.heard) continue;
    if (weak_ == 1 && source.leads && ticks_ - progress_at_ < kReplyTimeoutTicks) return id;
    responsive.push_back(id);
  }
  if (responsive.empty()) return std::nullopt;
  // A liar may answer the polls but ignore requests for slots. It must not cause a timeout in every turn.
  const auto was_silent = [&](ReplicaId id) { return sources_.at(id).skipped_until > ticks_; };
  if (!std::ranges::all_of(responsive, was_silent) && ticks_ - progress_at_ < 2 * kReplyTimeoutTicks)
    std::erase_if(responsive, was_silent);
  const auto next = std::ranges::upper_bound(responsive, last_asked_);
  return next == responsive.end() ? responsive.front() : *next;
}

// --- checkpoints

SequenceNumber Learner::group_executed() const {
  std::vector<SequenceNumber> reported;
  reported.reserve(sources_.size());
  for (const auto& [id, source] : sources_) reported.push_back(source.executed);
  std::ranges::sort(reported, std::greater{});
  return std::max(parts_.chain.latest().base, reported.size() < weak_ ? SequenceNumber(0) : reported[weak_ - 1]);
}

// Members keep only their last checkpoints, so the latest one is the best.
std::optional<Snapshot> Learner::best_checkpoint() const {
  std::optional<Snapshot> best;
  const std::vector<Reconfiguration>& reconfigurations = parts_.chain.reconfigurations();
  if (!reconfigurations.empty()) best = Snapshot{reconfigurations.back().slot, {}, reconfigurations.back().root};
  for (const auto& [id, source] : sources_) {
    for (const Snapshot& named : source.checkpoints) {
      if (best && named.sequence <= best->sequence) continue;
      const auto agrees = [&](const auto& other) {
        return std::ranges::any_of(other.second.checkpoints, [&](const Snapshot& s) { return is_same(s, named); });
      };
      if (std::ranges::count_if(sources_, agrees) >= weak_ || !learner_checks_slots()) best = named;
    }
  }
  return best;
}

// The owner would have replaced this learner if its state were the one that the chain names.
bool Learner::has_diverged() const {
  const Reconfiguration* const end = parts_.chain.end_of(chain_entry_);
  return has_run_ && end != nullptr && executed_ >= end->slot;
}

void Learner::consider_fetch() {
  if (fetching_ || has_moved_ || sources_.empty() || ticks_ < next_fetch_at_ || executed_ < delivered_) return;
  const std::optional<Snapshot> best = best_checkpoint();
  if (!best) return;
  if (parts_.max_lag == kNever && best->sequence <= taken()) clear_missing_slot();
  if (parts_.max_lag == kNever && !has_diverged() && ticks_ < slot_missing_since_.value_or(ticks_) + 3 * kStuckTicks)
    return;
  if (best->sequence <= taken()) {
    progress_at_ = std::max(progress_at_, ticks_ - std::min(ticks_, kReplyTimeoutTicks));
    caught_up_at_ = std::max(caught_up_at_, progress_at_);
  }
  const bool is_stuck = best->sequence > taken() && ticks_ - caught_up_at_ >= kStuckTicks;
  if (!has_diverged() && !is_stuck && best->sequence <= taken().plus(parts_.max_lag)) return;
  fetching_ = best;
  waiting_.clear();
  outbox_.ready().fetch = Fetch{best->sequence, best->root};
}

void Learner::fetched(SequenceNumber sequence, bool whole) {
  if (!fetching_ || fetching_->sequence != sequence) return;
  if (!whole) return installed(false);
  MembershipRecord membership = parts_.membership;
  membership.chain_entry = parts_.chain.latest().name;
  outbox_.ready().install = Install{*fetching_, {membership_record(membership)}, first_kept_at(sequence)};
}

SequenceNumber Learner::first_kept_at(SequenceNumber last) const {
  return first_kept(last, parts_.chain.latest().configuration.protocol.archive_retention);
}

void Learner::installed(bool ok) {
  const SequenceNumber n = fetching_->sequence;
  fetching_.reset();
  clear_missing_slot();
  next_fetch_at_ = ticks_ + kFetchPauseTicks;
  progress_at_ = caught_up_at_ = ticks_;
  if (!ok) return;
  delivered_ = executed_ = may_end_ = n;
  // A checkpoint of Raft brings its slot along, and that must expire like any other.
  const bool has_older = oldest_archived_ != SequenceNumber(0) && oldest_archived_ < n;
  oldest_archived_ = has_older ? std::max(oldest_archived_, first_kept_at(n)) : n;
  has_moved_ = parts_.joins_latest || parts_.membership.chain_entry != parts_.chain.latest().name;
  parts_.membership.chain_entry = parts_.chain.latest().name;
}

Ready Learner::finish_round() {
  has_run_ = true;
  return outbox_.take();
}

EngineStatus Learner::status() const {
  EngineStatus status;
  status.role = sources_.empty() ? "left" : "learner";
  status.silent = true;
  status.answers = false;
  status.executed = executed_;
  status.chosen = std::max(executed_, group_executed());
  if (sources_.empty()) {
    status.waiting_for = "the next configuration to begin";
  } else if (std::ranges::none_of(sources_, [](const auto& source) { return source.second.heard.has_value(); })) {
    status.waiting_for = "the members to admit this learner and answer";
  } else if (executed_ < status.chosen) {
    status.waiting_for = fmt::format("decided slot {}", executed_.value + 1);
  }
  return status;
}

Learner::Sources Learner::sources() const {
  Sources count;
  for (const auto& [id, source] : sources_) {
    if (!source.heard || source.has_left) continue;
    ++count.heard;
    if (ticks_ - *source.heard <= 5 * kPollTicks) ++count.recent;
    if (source.executed <= executed_ && executed_ >= parts_.chain.latest().base) ++count.not_ahead;
  }
  return count;
}

std::vector<Held> Learner::held() const {
  return {{"slots that wait", waiting_.size(), kMaxSlotsPerAnswer},
          {"slots without enough witnesses", witnesses_.size(), kMaxSlotsPerAnswer}};
}

}  // namespace breakwater
