#include "pbft/journal_records.hpp"

#include "pbft/limits.hpp"

namespace breakwater::pbft::journal {

namespace {

Writer slot_key(SequenceNumber n, char kind) {
  return Writer().u8('s').ordered_u64(n.value).u8(static_cast<std::uint8_t>(kind));
}

template <class M>
void encode_optional(Writer& out, const std::shared_ptr<const M>& message) {
  out.u8(message != nullptr ? 1 : 0);
  if (message == nullptr) return;
  encode(out, message->header);
  out.blob(message->encoded_body);
}

template <class M, class Decode>
std::shared_ptr<const M> decode_optional(Reader& in, Decode decode_body) {
  if (in.u8() == 0) return nullptr;
  const SignedStatement header = decode_signed_statement(in);
  const ByteView encoded = in.blob(kMaxProofBodyBytes);
  if (in.failed()) return nullptr;
  auto body = decode_body(encoded);
  if (!body) {
    in.fail();
    return nullptr;
  }
  return std::make_shared<M>(header, std::move(*body), Bytes(encoded.begin(), encoded.end()));
}

// Each of these writes the value, and returns the key.
Bytes put(Writer& out, const View& entry) {
  out.u64(entry.view.value).u8(entry.is_changing ? 1 : 0);
  encode_optional(out, entry.own_view_change);
  encode_optional(out, entry.new_view);
  return to_bytes("V");
}

Bytes put(Writer& out, const Stable& entry) {
  encode(out, entry.votes);
  return stable_key();
}

Bytes put(Writer& out, const OwnCheckpoint& entry) {
  encode(out, entry.vote);
  return checkpoint_key(entry.vote.statement.sequence);
}

Bytes put(Writer& out, const Accepted& entry) {
  encode(out, entry.pre_prepare);
  out.u8(entry.own_prepare ? 1 : 0);
  if (entry.own_prepare) encode(out, *entry.own_prepare);
  return accepted_key(entry.pre_prepare.statement.sequence);
}

Bytes put(Writer& out, const Body& entry) {
  out.raw(entry.batch->encoded);
  return body_key(entry.sequence, entry.batch->digest);
}

Bytes put(Writer& out, const Prepared& entry) {
  encode(out, entry.certificate);
  encode(out, entry.own_commit);
  return prepared_key(entry.certificate.sequence());
}

std::optional<Entry> get(Reader key, Reader& in) {
  const std::uint8_t first = key.u8();
  if (first == 'V') {
    return View{ViewNumber(in.u64()), in.u8() != 0, decode_optional<ViewChange>(in, decode_view_change_body),
                decode_optional<NewView>(in, decode_new_view_body)};
  }
  if (first == 'S') return Stable{decode_certificate(in)};
  const SequenceNumber n(key.ordered_u64());
  if (first == 'k' && !key.failed()) return OwnCheckpoint{decode_signed_statement(in)};
  const int kind = first == 's' ? key.u8() : 0;
  if (kind == 'a') {
    return Accepted{decode_signed_statement(in),
                    in.u8() != 0 ? std::optional(decode_signed_statement(in)) : std::nullopt};
  }
  if (kind == 'c') return Prepared{decode_prepared_certificate(in), decode_signed_statement(in)};
  if (BatchPtr batch = kind == 'b' ? decode_batch(in.raw(in.remaining())) : nullptr) return Body{n, std::move(batch)};
  return std::nullopt;
}

}  // namespace

Bytes stable_key() { return to_bytes("S"); }
Bytes checkpoint_key(SequenceNumber n) { return Writer().u8('k').ordered_u64(n.value).take(); }
Bytes accepted_key(SequenceNumber n) { return slot_key(n, 'a').take(); }
Bytes body_key(SequenceNumber n, const Digest& digest) { return slot_key(n, 'b').fixed(digest).take(); }
Bytes prepared_key(SequenceNumber n) { return slot_key(n, 'c').take(); }

SequenceNumber slot_of_key(ByteView key) {
  Reader in(key);
  const std::uint8_t kind = in.u8();
  return SequenceNumber(kind == 's' || kind == 'k' ? in.ordered_u64() : 0);
}

Record record_of(const Entry& entry) {
  Writer out;
  Bytes key = std::visit([&](const auto& kind) { return put(out, kind); }, entry);
  return {Table::journal, std::move(key), out.take()};
}

std::optional<Entry> read(ByteView key, ByteView value) {
  Reader in(value);
  std::optional<Entry> entry = get(Reader(key), in);
  if (!in.finished()) entry.reset();
  return entry;
}

}  // namespace breakwater::pbft::journal
