#include "core/sessions/call.hpp"

#include <array>

namespace breakwater {

namespace {

constexpr std::uint8_t kCallHeader = 0x85;  // no UTF-8 text and no other command begins with it
constexpr std::array<std::string_view, 9> kCallStatuses = {"executed",
                                                           "repeated",
                                                           "results_dropped",
                                                           "deadline_passed",
                                                           "idempotency_key_reused",
                                                           "idempotency_table_full",
                                                           "busy",
                                                           "deadline_too_far",
                                                           "call_too_old"};

}  // namespace

Bytes encode(const CallHeader& header) {
  return Writer().u8(kCallHeader).u16(header.commands).u64(header.deadline.value).text(header.key).take();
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
  if (result.status != CallStatus::repeated) return {static_cast<std::uint8_t>(result.status)};
  Writer out, blobs;
  for (const Bytes& one : result.results) blobs.blob(one);
  write_repeated(out, result.slot, result.results.size(), blobs.bytes());
  return out.take();
}

void write_repeated(Writer& out, SequenceNumber slot, std::size_t count, ByteView blobs) {
  out.u8(static_cast<std::uint8_t>(CallStatus::repeated))
      .u64(slot.value)
      .u32(static_cast<std::uint32_t>(count))
      .raw(blobs);
}

std::optional<CallResult> decode_call_result(ByteView bytes) {
  Reader in(bytes);
  const std::uint8_t status = in.u8();
  if (status >= kCallStatuses.size()) return std::nullopt;
  CallResult result{static_cast<CallStatus>(status)};
  if (result.status == CallStatus::repeated) {
    result.slot = SequenceNumber(in.u64());
    const std::optional<Results> results = Results::decode(in.raw(in.remaining()));
    if (!results) return std::nullopt;
    result.results = results->list();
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
  std::vector<Bytes> results = all.list();
  if (commands.size() != results.size()) return {};
  std::vector<CommandOutcome> outcomes;
  outcomes.reserve(commands.size());
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const std::optional<CallHeader> header = call_at(commands.subspan(i));
    if (!header) {
      outcomes.push_back({commands[i], std::nullopt, CallStatus::executed, std::move(results[i])});
      continue;
    }
    std::optional<CallResult> call = decode_call_result(results[i]);
    const bool is_repeat = call && call->status == CallStatus::repeated;
    if (!call || (is_repeat && call->results.size() != header->commands)) return {};
    for (std::size_t k = 0; k < header->commands; ++k) {
      ++i;
      Bytes& result = is_repeat ? call->results[k] : results[i];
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
