#include "core/call.hpp"

#include <array>

#include "core/request.hpp"

namespace breakwater {

namespace {

constexpr std::uint8_t kCallHeader = 0x85;  // no UTF-8 text and no other command begins with it
constexpr std::array<std::string_view, 7> kCallStatuses = {
    "executed", "repeated", "results_dropped", "deadline_passed", "idempotency_key_reused", "idempotency_table_full",
    "busy"};

}  // namespace

Bytes encode(const CallHeader& header) {
  Writer out;
  out.reserve(1 + 2 + 8 + 4 + header.key.size());
  return out.u8(kCallHeader).u16(header.commands).u64(header.deadline.value).text(header.key).take();
}

std::optional<CallHeader> decode_call_header(ByteView command) {
  Reader in(command);
  if (in.u8() != kCallHeader) return std::nullopt;
  CallHeader header{in.u16(), AgreedTime(in.u64()), in.text(kMaxIdempotencyKeyBytes)};
  if (!in.finished() || header.commands == 0) return std::nullopt;
  return header;
}

std::string_view name_of(CallStatus status) { return kCallStatuses[static_cast<std::size_t>(status)]; }

Bytes encode(const CallResult& result) {
  Writer out;
  out.u8(static_cast<std::uint8_t>(result.status));
  if (result.status != CallStatus::repeated) return out.take();
  out.u64(result.slot.value).u32(static_cast<std::uint32_t>(result.results.size()));
  for (const Bytes& one : result.results) out.blob(one);
  return out.take();
}

std::optional<CallResult> decode_call_result(ByteView bytes) {
  Reader in(bytes);
  const std::uint8_t status = in.u8();
  if (status >= kCallStatuses.size()) return std::nullopt;
  CallResult result{static_cast<CallStatus>(status)};
  if (result.status == CallStatus::repeated) {
    result.slot = SequenceNumber(in.u64());
    result.results.resize(in.count(kMaxCommandsPerRequest, 4));
    for (Bytes& one : result.results) one = to_bytes(as_text(in.blob(in.remaining())));
  }
  if (!in.finished()) return std::nullopt;
  return result;
}

std::optional<CallHeader> call_at(std::span<const ByteView> commands) {
  std::optional<CallHeader> header = commands.empty() ? std::nullopt : decode_call_header(commands.front());
  if (header && header->commands >= commands.size()) header.reset();
  return header;
}

std::vector<CommandOutcome> outcomes_of(std::span<const ByteView> commands, const Results& all) {
  const std::vector<ByteView> results = all.views();
  if (commands.size() != results.size()) return {};
  std::vector<CommandOutcome> outcomes;
  outcomes.reserve(commands.size());
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const std::optional<CallHeader> header = call_at(commands.subspan(i));
    if (!header) {
      outcomes.push_back({commands[i], std::nullopt, CallStatus::executed, to_bytes(as_text(results[i]))});
      continue;
    }
    const std::optional<CallResult> call = decode_call_result(results[i]);
    const bool is_repeat = call && call->status == CallStatus::repeated;
    if (!call || (is_repeat && call->results.size() != header->commands)) return {};
    for (std::size_t k = 0; k < header->commands; ++k) {
      ++i;
      Bytes result = is_repeat ? call->results[k] : to_bytes(as_text(results[i]));
      outcomes.push_back({commands[i], header, call->status, std::move(result), call->slot});
    }
  }
  return outcomes;
}

std::vector<ByteView> without_call_headers(std::span<const ByteView> commands) {
  std::vector<ByteView> rest;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const std::optional<CallHeader> header = call_at(commands.subspan(i));
    if (!header) rest.push_back(commands[i]);
    for (std::size_t k = 0; header && k < header->commands; ++k) rest.push_back(commands[++i]);
  }
  return rest;
}

}  // namespace breakwater
