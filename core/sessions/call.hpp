// Calls: groups of commands in a request that execute at most once, under an idempotency key. A caller that retries
// makes a new request with a new number, so a call needs an identity of its own. The rules: replica/call_table.hpp.
//
// A call header is a pseudo-command that precedes the commands of its call. It gets a result like any other command. If
// the call's commands do not run in this slot, their results are empty.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/bytes.hpp"
#include "core/ids.hpp"
#include "core/results.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxIdempotencyKeyBytes = 255;

// Layout: 0x85 | commands u16 | deadline u64 | key as a blob.
struct CallHeader {
  std::uint16_t commands = 1;  // how many commands follow the header; at least one
  AgreedTime deadline = {};    // zero if there is none
  std::string key = {};        // the idempotency key; empty if there is none
  bool operator==(const CallHeader&) const = default;
};
Bytes encode(const CallHeader& header);
std::optional<CallHeader> decode_call_header(ByteView command);

enum class CallStatus : std::uint8_t {
  executed,          // executed in this slot; the commands have their results
  repeated,          // an earlier attempt executed
  results_dropped,   // an earlier attempt executed, but its results were too long to keep
  deadline_passed,   // the first attempt came too late, so no attempt with this key executes
  key_reused,        // the key belongs to other commands
  table_full,        // this attempt did nothing, and is not remembered
  busy,              // like table_full, but because the client has used up its work for this slot
  deadline_too_far,  // this attempt did nothing, because the key would have to be kept for too long
  too_old,           // this attempt did nothing, and the table no longer knows whether an earlier one executed
};
std::string_view name_of(CallStatus status);

// The result of a header. Layout: status u8, and for `repeated`: slot u64 | count u32 | each result as a blob.
struct CallResult {
  CallStatus status = CallStatus::executed;
  SequenceNumber slot = {};         // the slot of the attempt that executed
  std::vector<Bytes> results = {};  // the results of that attempt
  bool operator==(const CallResult&) const = default;
};
Bytes encode(const CallResult& result);
// Encodes a CallResult with the status `repeated`. `blobs` holds `count` results, each already encoded as a blob.
void write_repeated(Writer& out, SequenceNumber slot, std::size_t count, ByteView blobs);
std::optional<CallResult> decode_call_result(ByteView bytes);

// Returns the header at the start of `commands`, if all the commands of its call follow. Anything else is an ordinary
// command, and so is a header inside a call.
std::optional<CallHeader> call_at(std::span<const ByteView> commands);

// A command of a request, with its outcome.
struct CommandOutcome {
  ByteView command;
  std::optional<CallHeader> call;  // the header of the command's call, if it has one
  CallStatus status;               // `executed` if the command ran in this request's slot, with or without a header
  Bytes result;                    // for `repeated`, the result of the first attempt; empty for the other statuses
  SequenceNumber first_slot = {};  // for `repeated`, the slot of the first attempt
};
// Pairs the commands of a request with its results, and leaves out the headers. It is for everything that reads the log
// or a receipt. Returns no outcomes if the results do not fit the commands.
std::vector<CommandOutcome> outcomes_of(std::span<const ByteView> commands, const Results& results);
// The commands without the headers, for a request that has no results yet.
std::vector<ByteView> without_call_headers(std::span<const ByteView> commands);

}  // namespace breakwater
