#include "replica/call_table.hpp"

#include <algorithm>

#include "core/mutant.hpp"
#include "crypto/digest.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kFingerprintBytes = 16;

Applied turned_away(CallStatus status) { return {encode(CallResult{status})}; }

// Long results cost work each time that they are repeated. So the answer to a request stays bounded.
Applied repeat(ByteView result, const CommandContext& context) {
  constexpr std::size_t kFreeBytes = 1024, kBytesPerUnit = 32;
  static_assert(CallTable::kMaxResultBytes / kBytesPerUnit <= kMaxExtraWork);
  const std::uint64_t work = (std::max(result.size(), kFreeBytes) - kFreeBytes) / kBytesPerUnit;
  if (work > context.extra_work_left) return turned_away(CallStatus::busy);
  return {Bytes(result.begin(), result.end()), work};
}

}  // namespace

// A reader changes nothing, not even this table.
CallTable::Attempt::Attempt(const CallHeader& header, std::span<const ByteView> commands, const CommandContext& context)
    : deadline(header.deadline) {
  if (header.key.empty() || context.role == ClientRole::reader) return;
  key = hash("call-key", Writer().u32(context.client.value).bytes(), as_bytes(header.key));
  Writer all;
  for (const ByteView command : commands) all.blob(command);
  fingerprint = hash("call-commands", all.bytes());
}

std::optional<Applied> CallTable::admit(const Attempt& attempt, const CommandContext& context) {
  if (attempt.key) {
    records_.drop_expired_page(context.now);
    const std::optional<ByteView> first = records_.find(*attempt.key, context.now);
    if (first && !mutant(Mutant::call_forgotten)) {
      const bool is_same = as_text(*first).starts_with(as_text(attempt.fingerprint.view().first(kFingerprintBytes)));
      return is_same ? repeat(first->subspan(kFingerprintBytes), context) : turned_away(CallStatus::key_reused);
    }
    if (!records_.make_room(context.client, context.settings.get(kIdempotencyTableBytes), context.now) &&
        !mutant(Mutant::full_table_forgets))
      return turned_away(CallStatus::table_full);
  }
  if (attempt.deadline.value == 0 || context.now <= attempt.deadline || mutant(Mutant::deadline_ignored))
    return std::nullopt;
  // Another attempt may have a later deadline. It must not execute after this one was refused.
  if (attempt.key && !mutant(Mutant::refusal_forgotten)) remember(attempt, context, {CallStatus::deadline_passed});
  return turned_away(CallStatus::deadline_passed);
}

void CallTable::remember(const Attempt& attempt, const CommandContext& context, const CallResult& for_later_attempts) {
  if (mutant(Mutant::full_table_forgets) &&
      !records_.make_room(context.client, context.settings.get(kIdempotencyTableBytes), context.now))
    return;
  Bytes result = encode(for_later_attempts);
  if (result.size() > kMaxResultBytes) result = encode(CallResult{CallStatus::results_dropped});
  Writer record;
  record.reserve(kFingerprintBytes + result.size());
  record.raw(attempt.fingerprint.view().first(kFingerprintBytes)).raw(result);
  records_.add(context.client, *attempt.key, record.bytes(),
               context.now.plus(context.settings.get(kIdempotencyWindow) * 1'000'000));
}

}  // namespace breakwater
