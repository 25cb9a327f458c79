// Fuzz targets for wire frames. A frame that decodes must encode, and decode again to the same bytes.
#include <algorithm>

#include "core/assert.hpp"
#include "net/codec/client.hpp"
#include "net/codec/hint.hpp"
#include "net/codec/transfer.hpp"
#include "pbft/codec/codec.hpp"
#include "raft/codec/codec.hpp"
#include "replica/reconfig/codec/codec.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/support/chain_samples.hpp"

namespace breakwater::fuzz {

// Returns the message if it decodes.
template <auto decode>
auto round_trip(ByteView bytes) {
  const auto message = decode(bytes);
  if (!message) return typename decltype(message)::value_type{};
  const Bytes written = encode_frame(**message);
  const auto again = decode(written);
  BW_ASSERT(again.has_value() && encode_frame(**again) == written);
  return *message;
}

bool replica_frame(ByteView bytes) {
  const auto message = round_trip<[](ByteView frame) { return decode_pbft_frame(frame); }>(bytes);
  if (message) static_cast<void>(message->digests_match());
  return message != nullptr;
}

bool raft_frame(ByteView bytes) { return round_trip<decode_raft_frame>(bytes) != nullptr; }

bool transfer_frame(ByteView bytes) { return round_trip<decode_transfer_frame>(bytes) != nullptr; }

bool chain_frame(ByteView bytes) {
  const auto body = decode_chain_frame(bytes);
  if (!body) return false;
  const auto again = decode_chain_frame(encode_chain_frame(*body));
  BW_ASSERT(again.has_value() && encode(*again) == encode(*body));
  if (const auto* answer = std::get_if<ChainResponse>(&*body)) {
    static_cast<void>(samples::first_chain().follow(answer->reconfigurations));
  }
  return true;
}

bool hint_frame(ByteView bytes) {
  const std::optional<Hint> hint = decode_hint_frame(bytes);
  if (!hint) return false;
  const auto encoded = [](const Hint& one) { return std::visit([](const auto& it) { return encode_frame(it); }, one); };
  const std::optional<Hint> again = decode_hint_frame(encoded(*hint));
  BW_ASSERT(again.has_value() && encoded(*again) == encoded(*hint));
  return true;
}

bool client_frame(ByteView bytes) {
  const auto frame = decode_client_frame(bytes);
  if (!frame) return false;
  if (const auto* request = std::get_if<RequestPtr>(&*frame)) {
    const auto again = decode_client_frame(encode_frame(**request));
    BW_ASSERT(again.has_value() && *std::get<RequestPtr>(*again) == **request);
  } else if (const auto* faults = std::get_if<SetLinkFaults>(&*frame)) {
    const auto again = decode_client_frame(encode_frame(*faults));
    BW_ASSERT(again.has_value() && std::get<SetLinkFaults>(*again).links == faults->links);
  } else if (const auto* others = std::get_if<SetFaults>(&*frame)) {
    const auto again = decode_client_frame(encode_frame(*others));
    BW_ASSERT(again.has_value() && std::get<SetFaults>(*again) == *others);
  } else {
    BW_ASSERT(decode_client_frame(encode_frame(std::get<StatusQuery>(*frame))).has_value());
  }
  return true;
}

bool answer_frame(ByteView bytes) {
  const auto answer = decode_answer_frame(bytes);
  if (!answer) return false;
  const auto write = [](const ReplicaAnswer& a) {
    return std::visit([](const auto& v) { return encode_frame(v); }, a);
  };
  const Bytes written = write(*answer);
  const auto again = decode_answer_frame(written);
  BW_ASSERT(again.has_value() && write(*again) == written);
  return true;
}

}  // namespace breakwater::fuzz
