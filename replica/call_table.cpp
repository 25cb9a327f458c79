// The idempotency table: keeps the first outcome of each call that has a key, and gives it to all later attempts.
#include "replica/call_table.hpp"

#include <algorithm>
#include <utility>

#include "core/mutant.hpp"
#include "core/protocol_rules.hpp"
#include "crypto/hash/digest.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kFingerprintBytes = 16;
constexpr std::string_view kWindowsKey = "w";
constexpr std::uint64_t kWorkPerRewrittenPage = 256;

Applied refusal(CallStatus status) { return {encode(CallResult{status})}; }

std::uint64_t capacity_of(const CommandContext& context) { return context.settings.get(kIdempotencyTableBytes); }

bool is_late(AgreedTime deadline, AgreedTime now) { return deadline != AgreedTime() && deadline < now; }

bool is_too_far(AgreedTime deadline, const CommandContext& context) {
  return deadline > context.now.plus(idempotency_window_us(context.settings));
}

// Whether the deadline is so far ahead that even the longest idempotency window would not reach it.
bool is_beyond_any_window(AgreedTime deadline, AgreedTime now) {
  return deadline > now.plus(kLongestIdempotencyWindow * 1'000'000);
}

Digest key_with_deadline(const CallTable::Attempt& attempt) {
  return hash("call-deadline", Writer().fixed(attempt.key.value()).u64(attempt.deadline.value).bytes());
}

}  // namespace

// A reader's call gets no key, because a reader must not change any state, not even this table.
CallTable::Attempt::Attempt(const CallHeader& header, std::span<const ByteView> of_call, const CommandContext& context)
    : commands(of_call), deadline(header.deadline) {
  if (header.key.empty() || context.role == ClientRole::reader) return;
  key = hash("call-key", Writer().u32(context.client.value).bytes(), as_bytes(header.key));
  Writer all;
  for (const ByteView command : commands) all.blob(command);
  fingerprint = hash("call-commands", all.bytes());
}

void CallTable::begin_slot(AgreedTime before, const CommandContext& context) {
  bool has_dropped = records_.drop_expired_page(context.now);
  if (!rules_of(context).keys_outlast_deadlines) return;
  // Expired records must not make usage() report a full table.
  while (has_dropped && records_.demand() >= capacity_of(context))
    has_dropped = records_.drop_expired_page(context.now);
  reserve_.drop_expired_page(context.now);
  far_deadlines_.drop_expired_page(context.now);
  if (windows_.note(idempotency_window_us(context.settings), before, context.now)) are_windows_changed_ = true;
}

std::optional<Applied> CallTable::admit(const Attempt& attempt, const StateMachine& service,
                                        const CommandContext& context) {
  if (attempt.key) {
    records_.drop_expired_page(context.now);
    // If both tables have the key, then renew() has copied the record from the reserve, with a later expiry.
    auto first = records_.find(*attempt.key, context.now);
    if (!first) first = reserve_.find(*attempt.key, context.now);
    if (first && !mutant(Mutant::call_forgotten)) return repeat(*first, attempt, context);
    if (attempt.deadline != AgreedTime() && rules_of(context).keys_outlast_deadlines) {
      if (was_too_far(attempt, context.now)) return refusal(CallStatus::deadline_too_far);
      if (is_too_far(attempt.deadline, context)) return refuse_as_too_far(attempt, context);
      if (may_have_forgotten(attempt.deadline, context)) return refusal(CallStatus::too_old);
    }
    if (!make_room(attempt, service, context) && !mutant(Mutant::full_table_forgets))
      return refusal(CallStatus::table_full);
  }
  if (!is_late(attempt.deadline, context.now) || mutant(Mutant::deadline_ignored)) return std::nullopt;
  // Another attempt may have a later deadline. It must not execute after this one was refused.
  if (attempt.key && !mutant(Mutant::refusal_forgotten))
    remember(attempt, context, encode(CallResult{CallStatus::deadline_passed}));
  return refusal(CallStatus::deadline_passed);
}

Applied CallTable::repeat(const ExpiringTable::Entry& first, const Attempt& attempt, const CommandContext& context) {
  if (!as_text(first.value).starts_with(as_text(attempt.fingerprint.view().first(kFingerprintBytes))))
    return refusal(CallStatus::key_reused);
  // Repeating a long result is charged as work, so that the size of the answer to a request stays bounded.
  constexpr std::size_t kFreeBytes = 1024, kBytesPerUnit = 32;
  static_assert(kMaxResultBytes / kBytesPerUnit + kWorkPerRewrittenPage <= kMaxExtraWork);
  const ByteView result = first.value.subspan(kFingerprintBytes);
  const std::uint64_t work = (std::max(result.size(), kFreeBytes) - kFreeBytes) / kBytesPerUnit;
  if (work > context.extra_work_left) return refusal(CallStatus::busy);
  Applied answer{Bytes(result.begin(), result.end()), work};
  if (attempt.deadline == AgreedTime() || !rules_of(context).keys_outlast_deadlines) return answer;
  // The stored refusal may be of a later attempt; an earlier attempt may have executed, and its record expired.
  if (may_have_forgotten(attempt.deadline, context) && answer.result == refusal(CallStatus::deadline_passed).result)
    return refusal(CallStatus::too_old);
  if (!rules_of(context).always_renews_keys) return renew_if_room(std::move(answer), first, attempt, context);
  return renew(std::move(answer), first, attempt, context);
}

// This attempt may have a later deadline than the first. The record must last for an idempotency window beyond that
// deadline, or a copy of this attempt would get deadline_passed. Refusing the attempt would not prevent that.
Applied CallTable::renew(Applied answer, const ExpiringTable::Entry& first, const Attempt& attempt,
                         const CommandContext& context) {
  if (is_beyond_any_window(attempt.deadline, context.now)) return refusal(CallStatus::deadline_too_far);
  if (is_too_far(attempt.deadline, context)) {
    windows_.note_deadline(attempt.deadline);
    are_windows_changed_ = true;
  }

  const AgreedTime expiry = attempt.deadline.plus(idempotency_window_us(context.settings));
  if (expiry <= first.expiry) return answer;
  if (records_.make_room(capacity_of(context), context)) {
    records_.add(*attempt.key, Bytes(first.value.begin(), first.value.end()), expiry, context);
    return answer;
  }

  answer.extra_work += kWorkPerRewrittenPage;
  if (answer.extra_work > context.extra_work_left) return refusal(CallStatus::busy);
  (records_.find(*attempt.key, context.now) ? records_ : reserve_).postpone(*attempt.key, expiry, context);
  return answer;
}

Applied CallTable::renew_if_room(Applied answer, const ExpiringTable::Entry& first, const Attempt& attempt,
                                 const CommandContext& context) {
  // This attempt may have a later deadline than the first. If a copy of it could outlive the record, then the record
  // must last longer, or the attempt is refused.
  const bool outlives_record = attempt.deadline > first.expiry;
  if (outlives_record && is_too_far(attempt.deadline, context)) return refusal(CallStatus::deadline_too_far);
  // Repeats must not push the end of a record ever further ahead.
  if (attempt.deadline > context.now.plus(2 * idempotency_window_us(context.settings))) return answer;
  const AgreedTime expiry = attempt.deadline.plus(idempotency_window_us(context.settings));
  if (expiry <= first.expiry) return answer;
  if (!records_.make_room(capacity_of(context), context))
    return outlives_record ? refusal(CallStatus::table_full) : answer;
  records_.add(*attempt.key, Bytes(first.value.begin(), first.value.end()), expiry, context);
  return answer;
}

bool CallTable::was_too_far(const Attempt& attempt, AgreedTime now) const {
  return !far_deadlines_.is_empty() && far_deadlines_.find(key_with_deadline(attempt), now).has_value();
}

// Remembers the refusal, because a copy of this attempt must not execute once its deadline is near enough. Such records
// may last for days. So they have a small table of their own, where they take no room from other calls.
Applied CallTable::refuse_as_too_far(const Attempt& attempt, const CommandContext& context) {
  constexpr std::uint64_t kShareOfCapacity = 16;
  const bool is_kept =
      rules_of(context).remembers_far_deadlines && !is_beyond_any_window(attempt.deadline, context.now);
  if (is_kept && far_deadlines_.make_room(capacity_of(context) / kShareOfCapacity, context))
    far_deadlines_.add(key_with_deadline(attempt), {}, attempt.deadline, context);
  return refusal(CallStatus::deadline_too_far);
}

// No call has executed with a deadline before the group's first slot, but a repeat of a call may have such a deadline.
bool CallTable::may_have_forgotten(AgreedTime deadline, const CommandContext& context) const {
  if (rules_of(context).doubts_early_deadlines) deadline = std::max(deadline, windows_.first_slot());
  return windows_.may_have_forgotten(deadline, context.now);
}

bool CallTable::make_room(const Attempt& attempt, const StateMachine& service, const CommandContext& context) {
  const std::uint64_t capacity = capacity_of(context);
  if (records_.make_room(capacity, context)) return true;
  if (!rules_of(context).has_reserve || is_late(attempt.deadline, context.now)) return false;
  FollowUp least = FollowUp::finishes;
  for (const ByteView command : attempt.commands) {
    least = std::min(least, service.follow_up(command, context));
    if (least == FollowUp::none) return false;
  }
  return reserve_.make_room(least == FollowUp::finishes ? capacity : capacity / 2, context);
}

void CallTable::remember(const Attempt& attempt, const CommandContext& context, ByteView result) {
  const bool is_full = !records_.has_room(capacity_of(context), context);
  if (is_full && mutant(Mutant::full_table_forgets)) return;
  Writer record;
  record.raw(attempt.fingerprint.view().first(kFingerprintBytes));
  if (result.size() > kMaxResultBytes) record.raw(encode(CallResult{CallStatus::results_dropped}));
  else record.raw(result);
  const AgreedTime from =
      rules_of(context).keys_outlast_deadlines ? std::max(context.now, attempt.deadline) : context.now;
  const AgreedTime expiry = from.plus(idempotency_window_us(context.settings));
  (is_full ? reserve_ : records_).add(*attempt.key, record.bytes(), expiry, context);
}

// The other records keep their expiry, because it must outlast a deadline that the record does not name.
void CallTable::set_time_back(AgreedTime from, const CommandContext& context) {
  for (ExpiringTable* table : {&records_, &reserve_, &far_deadlines_})
    table->keep_unexpired(from, AgreedTime(UINT64_MAX), context);
  windows_.set_time_back(context.now);
  are_windows_changed_ = true;
}

// It adds the record even to a full table: a refused new call does less harm than an old one that executes twice.
void CallTable::keep_refusing(const Attempt& attempt, AgreedTime from, const CommandContext& context) {
  const AgreedTime expiry = attempt.deadline.plus(idempotency_window_us(context.settings));
  if (!attempt.key || !is_late(attempt.deadline, from) || expiry < context.now) return;
  auto known = records_.find(*attempt.key, context.now);
  if (!known) known = reserve_.find(*attempt.key, context.now);
  if (known && known->expiry >= expiry) return;

  Writer record;
  if (known) record.raw(known->value);
  else record.raw(attempt.fingerprint.view().first(kFingerprintBytes)).raw(encode(CallResult{CallStatus::too_old}));
  records_.add(*attempt.key, record.bytes(), expiry, context);
}

double CallTable::usage(const ServiceSettings& settings, AgreedTime now) const {
  return records_.usage(settings.get(kIdempotencyTableBytes), now);
}

bool CallTable::owns(ByteView key) const {
  return records_.owns(key) || reserve_.owns(key) || far_deadlines_.owns(key) || as_text(key) == kWindowsKey;
}

std::vector<Bytes> CallTable::take_changed() {
  std::vector<Bytes> keys = records_.take_changed();
  for (Bytes& key : reserve_.take_changed()) keys.push_back(std::move(key));
  for (Bytes& key : far_deadlines_.take_changed()) keys.push_back(std::move(key));
  if (std::exchange(are_windows_changed_, false)) keys.push_back(to_bytes(kWindowsKey));
  return keys;
}

std::optional<Bytes> CallTable::leaf(ByteView key) const {
  if (as_text(key) == kWindowsKey) return windows_.encoded();
  if (far_deadlines_.owns(key)) return far_deadlines_.leaf(key);
  return (reserve_.owns(key) ? reserve_ : records_).leaf(key);
}

bool CallTable::load_leaf(ByteView key, ByteView value) {
  if (as_text(key) == kWindowsKey) return windows_.load(value);
  if (far_deadlines_.owns(key)) return far_deadlines_.load_leaf(key, value);
  return (reserve_.owns(key) ? reserve_ : records_).load_leaf(key, value);
}

}  // namespace breakwater
