#include "audit/models/calls.hpp"

#include <fmt/format.h>

namespace breakwater::audit {

namespace {

Digest digest_of_parts(const auto& parts) {
  Writer out;
  for (const auto& part : parts) out.blob(part);
  return hash("audited call", out.bytes());
}

}  // namespace

void CallModel::at_slot(SequenceNumber sequence, AgreedTime now, const ServiceSettings& settings,
                        std::uint32_t version) {
  rules_ = {version};
  refused_deadlines_.erase(refused_deadlines_.begin(), refused_deadlines_.lower_bound({now.value, {}}));
  sequence_ = sequence;
  now_ = now;
  window_us_ = settings.get(kIdempotencyWindow) * 1'000'000;
  while (!by_allowed_us_.empty() && by_allowed_us_.begin()->first < now.value) forget(by_allowed_us_.begin()->second);
}

void CallModel::keep(const CallId& id, const Attempt& outcome) {
  forget(id);
  calls_.emplace(id, outcome);
  by_allowed_us_.emplace(outcome.allowed_us, id);
}

void CallModel::forget(const CallId& id) {
  const auto known = calls_.extract(id);
  if (!known) return;
  by_allowed_us_.erase({known.mapped().allowed_us, known.key()});
}

// Takes over what the first state knows of this call. Returns false if the attempt cannot be judged, because a restore
// has barred the call without knowing its outcome.
bool CallModel::inherit(const CallId& id, const CallHeader& header, CallStatus status) {
  if (status == CallStatus::deadline_too_far && earlier_->was_too_far(id.first, header))
    refused_deadlines_.emplace(header.deadline.value, id);
  const auto outcome = calls_.contains(id) ? std::nullopt : earlier_->find(id.first, header);
  if (!outcome) return true;

  const auto& [fingerprint, result, expiry] = *outcome;
  if (result.status == CallStatus::too_old) return status != CallStatus::too_old && status != CallStatus::key_reused;
  const bool ran = result.status != CallStatus::deadline_passed;
  const std::optional<Digest> results = ran ? std::optional(digest_of_parts(result.results)) : std::nullopt;
  if (now_ <= expiry) keep(id, {fingerprint, results, result.slot, expiry.value, expiry.value});
  return true;
}

std::vector<CallViolation> CallModel::note(const Application::Answer& answer, ClientRole role) {
  std::vector<CallViolation> violations;
  const auto decoded = decode_commands(answer.request->body);
  if (answer.verdict != SessionVerdict::fresh || !decoded || decoded->size() != answer.results.size()) return {};
  const ClientId client = answer.request->client;
  const std::span<const ByteView> commands = *decoded;
  const std::vector<Bytes> results = answer.results.list();
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const std::optional<CallHeader> header = call_at(commands.subspan(i));
    if (!header) continue;
    const auto report = [&](std::string_view what) {
      const std::string call = header->key.empty() ? "a call" : fmt::format("the call {:?}", header->key);
      violations.push_back({sequence_, client, fmt::format("{} {}", call, what)});
    };
    const std::optional<CallResult> result = decode_call_result(results[i]);
    const std::size_t first = i + 1;
    i += header->commands;
    if (!result) continue;
    const bool ran = result->status == CallStatus::executed;
    if (ran && header->deadline != AgreedTime() && header->deadline < now_) report("executed after its deadline");
    if (header->key.empty() || role == ClientRole::reader || result->status == CallStatus::busy) continue;
    if (earlier_ != nullptr && !inherit({client, header->key}, *header, result->status)) continue;
    const std::span<const Bytes> own_results = std::span(results).subspan(first, header->commands);
    const Attempt attempt{fingerprint_of(commands.subspan(first, header->commands)),
                          ran ? std::optional(digest_of_parts(own_results)) : std::nullopt, sequence_};
    if (const auto wrong = note_attempt({client, header->key}, attempt, header->deadline, *result)) report(*wrong);
  }
  return violations;
}

std::optional<std::string> CallModel::note_attempt(const CallId& id, Attempt attempt, AgreedTime deadline,
                                                   const CallResult& result) {
  using enum CallStatus;
  const std::uint64_t deadline_us = rules_.keys_outlast_deadlines ? deadline.value : 0;
  const auto known = calls_.find(id);
  const std::uint64_t promised_us = known == calls_.end() ? 0 : known->second.promised_us;
  const bool is_promised = known != calls_.end() && now_.value <= promised_us;
  const bool is_far = deadline_us > now_.value + window_us_;
  if (rules_.always_renews_keys && result.status == deadline_too_far) {
    if (deadline_us > now_.value + kLongestIdempotencyWindow * 1'000'000) return std::nullopt;
    if (is_far) refused_deadlines_.emplace(deadline_us, id);
    if (!is_promised && refused_deadlines_.contains({deadline_us, id})) return std::nullopt;
  }
  if (result.status == table_full || result.status == deadline_too_far || result.status == too_old) {
    if (is_promised && (rules_.always_renews_keys || deadline_us <= promised_us) &&
        (result.status != too_old || known->second.results))
      return compare(known->second, attempt, result);
    const bool is_late = deadline_us > 0 && deadline_us < now_.value;
    if (result.status == table_full || (result.status == too_old ? is_late : is_far)) return std::nullopt;
    return fmt::format("got '{}', which does not fit its deadline", name_of(result.status));
  }
  const std::uint64_t end_us = std::max(now_.value, is_far ? 0 : deadline_us) + window_us_;
  if (known != calls_.end() && (is_promised || result.status != executed)) {
    // A repeat with a later deadline renews the record. Version 6 needs room for that, which the answer does not show.
    const std::uint64_t renewed_us =
        rules_.always_renews_keys && deadline_us > 0 ? deadline_us + window_us_ : deadline_us;
    Attempt first = known->second;
    if (is_promised && result.status != key_reused) first.promised_us = std::max(promised_us, renewed_us);
    if (deadline_us > 0) first.allowed_us = std::max(first.allowed_us, end_us + (is_far ? 2 * window_us_ : 0));
    if (result.status != key_reused) first.allowed_us = std::max(first.allowed_us, renewed_us);
    keep(id, first);
    return is_promised ? compare(first, attempt, result) : std::nullopt;
  }
  if (result.status != executed && result.status != deadline_passed)
    return fmt::format("got '{}' without an earlier attempt", name_of(result.status));
  if (is_far) return "was accepted with a deadline beyond the window";
  attempt.promised_us = attempt.allowed_us = end_us;
  keep(id, attempt);
  return std::nullopt;
}

std::optional<std::string> CallModel::compare(const Attempt& first, const Attempt& attempt, const CallResult& result) {
  if (first.results && attempt.results) return fmt::format("executed in slot {} and again", first.sequence.value);
  bool is_same = false;
  if (attempt.commands != first.commands) is_same = result.status == CallStatus::key_reused;
  else if (!first.results) is_same = result.status == CallStatus::deadline_passed;
  else if (result.status == CallStatus::repeated)
    is_same = result.slot == first.sequence && digest_of_parts(result.results) == *first.results;
  else is_same = result.status == CallStatus::results_dropped;
  if (is_same) return std::nullopt;
  return fmt::format("got '{}', which contradicts its outcome in slot {}", name_of(result.status),
                     first.sequence.value);
}

}  // namespace breakwater::audit
