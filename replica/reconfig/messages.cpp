#include "replica/reconfig/messages.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kMaxRecordBytes = 2 * kMaxBatchBytes;
constexpr std::size_t kMaxAnswerBytes = 63 * 1024;  // the reconfigurations in one answer; a peer may have 64 KiB unread
constexpr std::size_t kMaxReasonBytes = 1024;

Bytes read_record(Reader& in) {
  const ByteView record = in.blob(kMaxRecordBytes);
  return {record.begin(), record.end()};
}

void write(Writer& out, const EndVote& m) { out.u64(m.slot.value).fixed(m.next).fixed(m.signature); }
void write(Writer& out, const ChainRequest& m) { out.fixed(m.known); }
void write(Writer& out, const ChainResponse& m) { encode(out.u32(m.votes_in), std::span(m.reconfigurations)); }
void write(Writer& out, const CatchUpRequest& m) {
  out.u64(m.after.value).u32(m.window).u8(m.with_checkpoint).u64(m.number).u8(m.subscribes);
}

void write(Writer& out, const GroupQuery& m) {
  out.u8(m.with_clients).u8(m.with_next_keys);
  if (m.challenge) out.fixed(*m.challenge);
}

void write(Writer& out, const CatchUpResponse& m) {
  out.u64(m.executed.value).u8(m.leads).u8(m.checkpoint.has_value());
  if (m.checkpoint) out.u64(m.checkpoint->sequence.value).blob(m.checkpoint->slot).fixed(m.checkpoint->root);
  out.u64(m.after.value).u64(m.number).u8(m.slots.has_value());
  if (m.slots) {
    out.u32(static_cast<std::uint32_t>(m.slots->size()));
    for (const Bytes& record : *m.slots) out.blob(record);
  }
  if (const auto& digest = m.history_digest) out.u64(digest->slot.value).fixed(digest->batch).fixed(digest->history);
}

void write(Writer& out, const GroupReport& m) {
  encode(out.fixed(m.latest).u8(m.votes).u32(m.latest_protocol_version).u64(m.executed.value), m.pending_changes);
  out.u32(static_cast<std::uint32_t>(m.clients.size()));
  for (const auto& [id, client] : m.clients) encode(out.u32(id.value), client);
  out.u8(m.next_keys.has_value());
  if (m.next_keys) encode(out, *m.next_keys);
  out.u8(m.ready.has_value());
  if (m.ready)
    out.fixed(m.ready->plan).u64(m.ready->readiness_check.value).fixed(m.ready->root).fixed(m.ready->signature);
  out.text(std::string_view(m.why_not_ready).substr(0, kMaxReasonBytes))
      .u32(static_cast<std::uint32_t>(m.catch_up_requests.size()));
  for (const auto& [id, count] : m.catch_up_requests) out.u32(id.value).u64(count);
  if (m.possession) out.fixed(m.possession->by_key).fixed(m.possession->by_transport_key);
}

ChainResponse read_chain_response(Reader& in) {
  const std::uint32_t votes_in = in.u32();
  return {decode_reconfigurations(in, kMaxReconfigurationsPerAnswer), votes_in};
}

CatchUpResponse read_catch_up_response(Reader& in) {
  CatchUpResponse m{SequenceNumber(in.u64()), in.flag()};
  if (in.flag()) m.checkpoint = Snapshot{SequenceNumber(in.u64()), read_record(in), in.fixed<Digest>()};
  m.after = SequenceNumber(in.u64());
  m.number = in.u64();
  if (in.flag()) {
    m.slots.emplace();
    for (std::uint32_t left = in.count(kMaxSlotsPerAnswer, 4); left > 0; --left) m.slots->push_back(read_record(in));
  }
  if (in.remaining() > 0) m.history_digest = {SequenceNumber(in.u64()), in.fixed<Digest>(), in.fixed<Digest>()};
  return m;
}

GroupReport read_group_report(Reader& in) {
  GroupReport m;
  m.latest = in.fixed<Digest>();
  m.votes = in.flag();
  m.latest_protocol_version = in.u32();
  m.executed = SequenceNumber(in.u64());
  m.pending_changes = decode_pending_changes(in);
  for (std::uint32_t left = in.count(UINT32_MAX, 2 * PublicKey::kSize); left > 0 && !in.failed(); --left) {
    const ClientId id(in.u32());
    m.clients.emplace(id, decode_client(in));
  }
  if (in.flag()) m.next_keys = decode_public_keys(in);
  if (in.flag()) m.ready = {in.fixed<Digest>(), SequenceNumber(in.u64()), in.fixed<Digest>(), in.fixed<Signature>()};
  m.why_not_ready = in.text(kMaxReasonBytes);
  for (std::uint32_t left = in.count(Quorums::kIdLimit, 12); left > 0; --left) {
    const ReplicaId id(in.u32());
    if (!m.catch_up_requests.empty() && id <= m.catch_up_requests.rbegin()->first) in.fail();
    m.catch_up_requests[id] = in.u64();
  }
  if (in.remaining() > 0) m.possession = {in.fixed<Signature>(), in.fixed<Signature>()};
  return m;
}

std::optional<ChainMessage::Body> read_body(Reader& in) {
  switch (in.u8()) {
    case 0: return EndVote{SequenceNumber(in.u64()), in.fixed<Digest>(), in.fixed<Signature>()};
    case 1: return ChainRequest{in.fixed<Digest>()};
    case 2: return read_chain_response(in);
    case 3: return CatchUpRequest{SequenceNumber(in.u64()), in.u32(), in.flag(), in.u64(), in.flag()};
    case 4: return read_catch_up_response(in);
    case 5:
      return GroupQuery{in.flag(), in.flag(), in.remaining() > 0 ? std::optional(in.fixed<Digest>()) : std::nullopt};
    case 6: return read_group_report(in);
    default: return std::nullopt;
  }
}

}  // namespace

Bytes encode(const ChainMessage::Body& body) {
  Writer out;
  out.u8(static_cast<std::uint8_t>(body.index()));
  std::visit([&](const auto& m) { write(out, m); }, body);
  return out.take();
}

std::optional<ChainMessage::Body> decode_chain_body(ByteView bytes) {
  Reader in(bytes);
  std::optional<ChainMessage::Body> body = read_body(in);
  if (!in.finished()) return std::nullopt;
  return body;
}

ChainResponse answer_from(const Chain& chain, const Digest& known) {
  ChainResponse answer;
  Writer size;
  for (const Reconfiguration& reconfiguration : chain.after(known)) {
    encode(size, reconfiguration);
    const bool is_full =
        answer.reconfigurations.size() == kMaxReconfigurationsPerAnswer || size.bytes().size() > kMaxAnswerBytes;
    if (is_full && !answer.reconfigurations.empty()) break;
    answer.reconfigurations.push_back(reconfiguration);
  }
  return answer;
}

}  // namespace breakwater
