#include "audit/models/earlier_calls.hpp"

#include <algorithm>

namespace breakwater::audit {

namespace {

// The keys and fingerprints are derived here once more, so that a mistake in replica/call_table.cpp shows.
constexpr std::size_t kStoredFingerprintBytes = 16;

Digest fingerprint_in(ByteView bytes) {
  Digest fingerprint{};
  std::ranges::copy(bytes.first(kStoredFingerprintBytes), fingerprint.bytes.begin());
  return fingerprint;
}

Digest record_key(ClientId client, const CallHeader& call) {
  return hash("call-key", Writer().u32(client.value).bytes(), as_bytes(call.key));
}

}  // namespace

Digest fingerprint_of(std::span<const ByteView> commands) {
  Writer all;
  for (const ByteView command : commands) all.blob(command);
  return fingerprint_in(hash("call-commands", all.bytes()).view());
}

bool EarlierCalls::load_leaf(ByteView key, ByteView value) {
  for (ExpiringTable* table : {&records_, &reserve_, &far_deadlines_}) {
    if (table->owns(key)) return table->load_leaf(key, value);
  }
  return true;
}

std::optional<EarlierCalls::Outcome> EarlierCalls::find(ClientId client, const CallHeader& call) const {
  if (records_.is_empty() && reserve_.is_empty()) return std::nullopt;
  const Digest key = record_key(client, call);
  auto record = records_.find(key, AgreedTime());
  const auto reserved = reserve_.find(key, AgreedTime());
  if (!record || (reserved && reserved->expiry > record->expiry)) record = reserved;
  if (!record || record->value.size() < kStoredFingerprintBytes) return std::nullopt;

  std::optional<CallResult> result = decode_call_result(record->value.subspan(kStoredFingerprintBytes));
  if (!result) return std::nullopt;
  return Outcome{fingerprint_in(record->value), std::move(*result), record->expiry};
}

bool EarlierCalls::was_too_far(ClientId client, const CallHeader& call) const {
  const Digest key = hash("call-deadline", Writer().fixed(record_key(client, call)).u64(call.deadline.value).bytes());
  return far_deadlines_.find(key, AgreedTime()).has_value();
}

}  // namespace breakwater::audit
