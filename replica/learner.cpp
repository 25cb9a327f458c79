// The engine of a replica without a vote. It gets decided slots, or a checkpoint, from the members, and checks them.
#include "replica/learner.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <ranges>

#include "core/engine/retention.hpp"
#include "core/mutant.hpp"
#include "crypto/hash/digest.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kCheckpointsPerSource = 4;
// Each answer costs the member time, and the learner a synced write. So above this rate, a reader asks less often.
constexpr std::size_t kBusyBytesPerTick = 2048;

bool learner_checks_slots() { return !mutant(Mutant::learner_believes); }

}  // namespace

Learner::Learner(Parts parts, const Recovered& recovered)
    : parts_(std::move(parts)),
      chain_entry_(*parts_.chain.named(parts_.membership.chain_entry)),
      weak_(parts_.chain.latest().configuration.quorums().weak),
      assembler_(&chain_entry_ == &parts_.chain.latest() ? parts_.archive.make_assembler() : nullptr),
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

std::expected<MessagePtr, RejectReason> Learner::admit(MessagePtr message, std::optional<ReplicaId> from) const {
  const std::optional<SlotPhase> pushed = subscribes() ? message->phase() : std::nullopt;
  if (!pushed && message->kind() != MessageKind::catch_up_response)
    return std::unexpected(RejectReason::unexpected_message);
  if (!sources_.contains(message->sender())) return std::unexpected(RejectReason::unknown_sender);
  if (!pushed) return message;
  if (from && from != message->sender()) return std::unexpected(RejectReason::sender_mismatch);
  if (sources_.at(message->sender()).contradicts) return std::unexpected(RejectReason::unwanted_slot);
  if (pushed->slot <= taken()) return std::unexpected(RejectReason::already_decided);
  if (pushed->slot > taken().plus(kMaxPushedSlots)) return std::unexpected(RejectReason::unwanted_slot);
  return assembler_->admit(std::move(message));
}

bool Learner::step(Verified<MessagePtr> verified) {
  const Message& message = **verified;
  if (const auto admitted = admit(*verified, std::nullopt); !admitted) {
    outbox_.reject(admitted.error());
    return false;
  }
  if (const auto* response = chain_body<CatchUpResponse>(message)) return on_response(message.sender(), *response);
  const bool is_useful = assembler_->add(message);
  take_pushed_slots();
  return is_useful;
}

bool Learner::on_response(ReplicaId from, const CatchUpResponse& m) {
  Source& source = sources_.at(from);
  if (!source.has_left) source.executed = m.executed;
  if (parts_.history_digest && m.history_digest && m.history_digest->slot <= executed_)
    source.contradicts = m.history_digest->contradicts(parts_.history_digest(m.history_digest->slot));
  if (source.contradicts) {
    source.heard.reset();
    return pull_.answered(from, m.number);
  }
  source.heard = ticks_;
  source.leads = m.leads && !source.has_left;
  if (m.checkpoint && !source.has_left &&
      (source.checkpoints.empty() || source.checkpoints.back().sequence != m.checkpoint->sequence)) {
    source.checkpoints.push_back(*m.checkpoint);
    if (source.checkpoints.size() > kCheckpointsPerSource) source.checkpoints.pop_front();
  }
  const SequenceNumber before = taken();
  std::size_t bytes = 0;
  if (m.slots) {
    for (const Bytes& record : *m.slots) bytes += record.size();
    take_slots(from, m);
    source.lacks_next_slot = m.slots->empty() && m.after == before && m.executed > before && !source.has_left;
    const bool is_busy = bytes >= (1 + ticks_ - std::exchange(answered_at_, ticks_)) * kBusyBytesPerTick;
    if (parts_.wants_every_slot && is_busy && taken() >= group_executed()) next_request_at_ = ticks_ + Pull::kPollTicks;
  }
  pull_.received(from, bytes);
  const bool is_new = pull_.answered(from, m.number);
  // A liar may be the only member with the old slots, and send them slowly. Only a reader (no member) keeps waiting.
  if (taken() > before && (parts_.wants_every_slot || !are_slots_gone())) stuck_ticks_ = 0;
  consider_fetch();
  return is_new;
}

// Whether members have dropped the next slot. A reader that must see every slot believes that only of n-f members.
bool Learner::are_slots_gone() const {
  const Quorums quorums = parts_.chain.latest().configuration.quorums();
  const auto lacking = std::ranges::count_if(sources_, [](const auto& other) { return other.second.lacks_next_slot; });
  return lacking >= (parts_.max_lag == kNever ? quorums.n - quorums.f : quorums.f + 1);
}

// Under Raft a checkpoint comes with its slot, which may be large. So ask for one only shortly before it is needed.
bool Learner::needs_checkpoint() const {
  const bool is_nearly_stuck = stuck_ticks_ + kStuckTicks / 2 >= stuck_limit();
  return !fetching_ && (is_nearly_stuck || has_diverged() || is_far_behind());
}

void Learner::take_slots(ReplicaId from, const CatchUpResponse& m) {
  SequenceNumber n = m.after;
  for (const Bytes& record : *m.slots) {
    n = n.next();
    if (!has_capacity()) break;
    if (n <= taken()) continue;
    if (!parts_.proves && learner_checks_slots() && !is_witnessed(from, n, record)) continue;
    if (n != taken().next() || !take_next(record)) break;
  }
  witnesses_.erase(witnesses_.begin(), witnesses_.upper_bound(taken()));
  take_pushed_slots();
}

// Takes the slots that members have pushed, and puts off the next request, which would only get them again.
void Learner::take_pushed_slots() {
  while (assembler_ != nullptr) {
    assembler_->forget_up_to(taken());
    const std::optional<Bytes> record = assembler_->assemble(taken().next());
    if (!record || !has_capacity() || !take_next(*record)) break;
    next_request_at_ = ticks_ + Pull::kPollTicks;
    stuck_ticks_ = 0;
  }
  deliver();
}

// Checks and accepts the next slot, whether the learner asked for it or members pushed it.
bool Learner::take_next(const Bytes& record) {
  std::optional<Committed> slot = parts_.archive.read_archived(record);
  if (!slot || slot->sequence != taken().next() ||
      (parts_.proves && learner_checks_slots() && !parts_.proves(record))) {
    outbox_.reject(RejectReason::bad_certificate);
    return false;
  }
  waiting_.push_back({std::move(*slot), record});
  return true;
}

bool Learner::is_witnessed(ReplicaId from, SequenceNumber n, ByteView record) {
  // A member that has left is trusted for the slots of its own configuration, because an engine without certificates
  // assumes that no member lies. If one did, the state root in the reconfiguration will show it.
  if (sources_.at(from).has_left) return parts_.chain.reconfigurations().back().previous == chain_entry_.name;
  if (weak_ == 1) return true;
  if (n > taken().plus(kMaxSlotsPerAnswer)) return false;
  const Digest digest = hash("witnessed slot", record);
  witnesses_[n][from] = digest;
  return witnesses_of(n, digest) >= weak_;
}

std::size_t Learner::witnesses_of(SequenceNumber n, const Digest& digest) const {
  return std::ranges::count(witnesses_.at(n) | std::views::values, digest);
}

// Slots beyond the end of a configuration can have valid certificates. So stop after any slot that may end it.
void Learner::deliver() {
  for (; !waiting_.empty() && executed_ >= may_end_ && delivered_ < last_ && !fetching_; waiting_.pop_front()) {
    Taken& next = waiting_.front();
    delivered_ = next.slot.sequence;
    if (may_end_configuration(next.slot.batch) && !mutant(Mutant::learner_runs_ahead)) may_end_ = delivered_;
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
  ++ticks_;
  pull_.tick();
  const bool is_behind = taken() < group_executed();
  const bool is_stalled = parts_.max_lag == kNever ? are_slots_gone() : !pull_.is_waiting();
  stuck_ticks_ = is_behind ? stuck_ticks_ + (is_stalled ? 1 : 0) : 0;
  if (wants_slots() && ticks_ >= next_request_at_) ask_for_slots();
  // Polls (requests for no data) take bandwidth, so a learner that is catching up sends fewer.
  const std::uint64_t pause = is_behind && !needs_checkpoint() ? 3 * Pull::kPollTicks : Pull::kPollTicks;
  for (const auto& [id, source] : sources_) {
    if (pull_.poll(id, requests_ + 1, pause)) ask(id, 0);
  }
  consider_fetch();
}

// A member that keeps getting requests for slots gets no polls. So those requests also ask for its checkpoint, if the
// member lacks the slots or the learner is far behind. A reader never counts as far behind, so it always may ask.
void Learner::ask(ReplicaId source, std::uint32_t window) {
  const bool may_ask_for_checkpoint =
      window == 0 || sources_.at(source).lacks_next_slot || is_far_behind() || parts_.max_lag == kNever;
  const CatchUpRequest request{taken(), window, needs_checkpoint() && may_ask_for_checkpoint, ++requests_,
                               subscribes()};
  outbox_.send_now(std::make_shared<ChainMessage>(parts_.self, request), source);
}

// If one member is enough (Raft), the learner prefers the leader, because clients got their answers from it.
void Learner::ask_for_slots() {
  std::vector<ReplicaId> all, leaders;
  for (const auto& [id, source] : sources_) {
    if (!source.heard || !is_worth_asking(id)) continue;
    all.push_back(id);
    if (weak_ == 1 && source.leads && !source.lacks_next_slot && source.executed >= group_executed())
      leaders.push_back(id);
  }
  std::optional<ReplicaId> source = pull_.choose(leaders);
  if (!source) source = pull_.choose(all);
  if (source) ask(*source, pull_.ask(*source, requests_ + 1));
}

// False if this member has already sent the next slot, and the learner still needs other members to confirm it.
bool Learner::is_worth_asking(ReplicaId source) const {
  const auto next = witnesses_.find(taken().next());
  return next == witnesses_.end() || !next->second.contains(source) ||
         witnesses_of(next->first, next->second.at(source)) >= weak_;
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
  if (const auto& [slot, root] = parts_.chain.first_state(); slot.value > 0) best = Snapshot{slot, {}, root};
  if (!reconfigurations.empty()) best = Snapshot{reconfigurations.back().slot, {}, reconfigurations.back().root};
  for (const auto& [id, source] : sources_) {
    for (const Snapshot& named : source.checkpoints) {
      if (best && named.sequence <= best->sequence) continue;
      const auto agrees = [&](const auto& other) { return std::ranges::count(other.second.checkpoints, named) > 0; };
      if (std::ranges::count_if(sources_, agrees) >= weak_ || !learner_checks_slots()) best = named;
    }
  }
  return best;
}

// Whether only a fetched state can help. A state that matched its configuration's end would have ended this learner.
bool Learner::has_diverged() const {
  if (executed_ < parts_.chain.first_state().slot) return true;  // no slots lead to the state of a restored group
  const Reconfiguration* const end = parts_.chain.end_of(chain_entry_);
  return has_run_ && end != nullptr && executed_ >= end->slot;
}

void Learner::consider_fetch() {
  if (fetching_ || has_moved_ || sources_.empty() || ticks_ < next_fetch_at_ || executed_ < delivered_) return;
  const std::optional<Snapshot> best = best_checkpoint();
  if (!best) return;
  if (!has_diverged() && best->sequence <= taken().plus(stuck_ticks_ >= stuck_limit() ? 0 : parts_.max_lag)) return;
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
  for (auto& [id, source] : sources_) source.lacks_next_slot = false;
  next_fetch_at_ = ticks_ + 2 * Pull::kPollTicks;
  stuck_ticks_ = 0;
  if (!ok) return;
  delivered_ = executed_ = may_end_ = n;
  if (assembler_ != nullptr) assembler_->forget_up_to(n);
  // The group moves on while a large state loads. Double the allowed lag, or the learner would fetch for ever.
  parts_.max_lag = std::min(2 * parts_.max_lag, kNever);
  // A Raft checkpoint comes with its slot, which must expire from the archive like any other.
  const bool has_older = oldest_archived_ != SequenceNumber(0) && oldest_archived_ < n;
  oldest_archived_ = has_older ? std::max(oldest_archived_, first_kept_at(n)) : n;
  has_moved_ = parts_.joins_latest || parts_.membership.chain_entry != parts_.chain.latest().name;
  parts_.membership.chain_entry = parts_.chain.latest().name;
}

Ready Learner::finish_round() {
  has_run_ = true;
  return outbox_.take();
}

EngineStatus Learner::status(Detail detail) const {
  EngineStatus status;
  if (detail == Detail::full) {
    status.held = {{"slots that wait", waiting_.size(), kMaxSlotsPerAnswer},
                   {"slots without enough witnesses", witnesses_.size(), kMaxSlotsPerAnswer}};
    if (assembler_ != nullptr) std::ranges::copy(assembler_->held(), std::back_inserter(status.held));
  }
  status.role = sources_.empty() ? ReplicaRole::left : ReplicaRole::learner;
  status.withholds_replies = true;
  status.answers = false;
  status.executed = executed_;
  status.chosen = std::max(executed_, group_executed());
  if (sources_.empty()) {
    status.wait_for(WaitCause::members, "the next configuration to begin");
  } else if (std::ranges::none_of(sources_, [](const auto& source) { return source.second.heard.has_value(); })) {
    status.wait_for(WaitCause::members, "the members to admit this learner and answer");
  } else if (executed_ < status.chosen) {
    status.wait_for(WaitCause::decided_slot, fmt::format("decided slot {}", executed_.value + 1));
  }
  return status;
}

Learner::Sources Learner::sources() const {
  const Quorums quorums = parts_.chain.latest().configuration.quorums();
  Sources count;
  std::vector<SequenceNumber> recent;
  for (const auto& [id, source] : sources_) {
    if (!source.heard || source.has_left || (pull_.owes_answer(id) && ticks_ - *source.heard > kStuckTicks)) continue;
    ++count.heard;
    if (ticks_ - *source.heard <= kStuckTicks) recent.push_back(source.executed);
    if (source.executed <= executed_ && executed_ >= parts_.chain.latest().base) ++count.not_ahead;
  }
  count.recent = recent.size();
  std::ranges::sort(recent);
  if (recent.size() >= quorums.quorum) count.quorum_at_most = recent[quorums.quorum - 1];
  count.contradict = std::ranges::count_if(sources_ | std::views::values, &Source::contradicts) > quorums.n / 2;
  return count;
}

}  // namespace breakwater
