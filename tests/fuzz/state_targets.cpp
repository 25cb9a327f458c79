// Fuzz targets for commands, and for state leaves from a checkpoint or a donor. An accepted leaf must be returned byte
// for byte, because the root is computed over the returned bytes.
#include <algorithm>

#include "booking/state_events.hpp"
#include "core/assert.hpp"
#include "core/sessions/call.hpp"
#include "core/sessions/sessions.hpp"
#include "crypto/batch.hpp"
#include "replica/application.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/support/occupied_suites.hpp"

namespace breakwater::fuzz {

bool command(ByteView bytes) {
  const auto commands = decode_commands(bytes);
  if (commands) {
    std::vector<Bytes> copies;
    for (const ByteView one : *commands) copies.emplace_back(one.begin(), one.end());
    BW_ASSERT(std::ranges::equal(encode_commands(copies, nonce_of(bytes), client_key_of(bytes)), bytes));
  }
  const auto result = booking::decode_result(bytes);
  if (result) BW_ASSERT(std::ranges::equal(booking::encode(*result), bytes));
  const auto command = booking::decode_command(bytes);
  if (command) BW_ASSERT(std::ranges::equal(booking::encode(*command), bytes));
  booking::BookingMachine machine;
  const Bytes answer = machine.apply(bytes, {ClientId(0), ClientRole::operator_role, AgreedTime(1)}).result;
  const auto answered = booking::decode_result(answer);
  BW_ASSERT(answered.has_value() && (command || answered->reason == booking::Reason::malformed));
  return commands || result || command;
}

// The input is a header, the result of a header, or a request's body. A body executes twice, so that its calls repeat.
bool call(ByteView bytes) {
  const auto header = decode_call_header(bytes);
  if (header) BW_ASSERT(std::ranges::equal(encode(*header), bytes));
  const auto result = decode_call_result(bytes);
  if (result) BW_ASSERT(std::ranges::equal(encode(*result), bytes));
  const auto commands = decode_commands(bytes);
  if (!commands) return header || result;
  std::vector<Bytes> copies;
  for (const ByteView one : *commands) copies.emplace_back(one.begin(), one.end());
  static_cast<void>(outcomes_of(*commands, copies));  // as if a receipt gave arbitrary results

  booking::BookingMachine machine;
  Roster roster(Digest{});
  roster.add_client(ClientId(1), {{}, ClientRole::writer, "desk"});
  Application application(machine, roster, {});
  for (const std::uint64_t n : {1u, 2u}) {
    const auto request =
        std::make_shared<const Request>(make_request(ClientId(1), RequestNumber(n), encode_commands(copies), {}));
    const auto answers =
        application.apply({SequenceNumber(n), ViewNumber(0), make_batch(AgreedTime(9), {request}), false});
    const std::vector<CommandOutcome> outcomes = outcomes_of(*commands, answers.at(0).results.list());
    BW_ASSERT(outcomes.size() == without_call_headers(*commands).size());
  }
  return true;
}

// The input is one page of the call table.
bool call_leaf(ByteView bytes) {
  const Bytes key = Writer().u8('c').ordered_u64(0).take();
  CallTable table;
  if (!table.load_leaf(key, bytes)) return false;
  BW_ASSERT(std::ranges::equal(table.leaf(key).value(), bytes));
  BW_ASSERT(!table.load_leaf(key, bytes));
  table.begin_slot({}, {ClientId(), ClientRole::writer, AgreedTime(UINT64_MAX)});
  return true;
}

bool session_leaf(ByteView bytes) {
  const Bytes key = Writer().u8('s').u32(7).take();
  SessionTable sessions;
  if (!sessions.load_leaf(key, bytes)) return false;
  const auto leaf = sessions.leaf(key);
  BW_ASSERT(leaf.has_value() && std::ranges::equal(*leaf, bytes));
  for (const std::uint64_t number : {std::uint64_t{1}, ~std::uint64_t{0}}) {
    if (sessions.classify(ClientId(7), RequestNumber(number), {}) != SessionVerdict::fresh) continue;
    sessions.remember(ClientId(7), RequestNumber(number), {{}, SequenceNumber(1), {to_bytes("result")}});
  }
  return true;
}

// The input is a list of leaves. Each key and value is a blob, as Reader::blob reads it.
bool booking_leaf(ByteView bytes) {
  Reader in(bytes);
  booking::BookingMachine machine;
  std::vector<std::pair<ByteView, ByteView>> leaves;
  while (in.remaining() > 0) {
    const ByteView key = in.blob(in.remaining());
    const ByteView value = leaves.emplace_back(key, in.blob(in.remaining())).second;
    if (in.failed() || !machine.load_leaf(key, value)) return false;
  }
  if (!machine.finish_loading()) return false;
  for (const auto& [key, value] : leaves) BW_ASSERT(machine.leaf(key) == Bytes(value.begin(), value.end()));
  static_cast<void>(occupied_suites(machine));
  for (booking::StateEvents events(machine); events.next();) {
  }
  return true;
}

}  // namespace breakwater::fuzz
