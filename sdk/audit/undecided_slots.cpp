#include "sdk/audit/undecided_slots.hpp"

#include <algorithm>

#include "pbft/journal_records.hpp"
#include "pbft/validation.hpp"
#include "raft/entry.hpp"

namespace breakwater::audit {

std::expected<std::vector<Bytes>, StoreError> read_undecided(const Store& store, SequenceNumber after) {
  std::vector<Bytes> records;
  std::map<Digest, Bytes> bodies;  // the journal has a slot's bodies before its certificate
  const auto scanned = store.scan(Table::journal, {}, [&](ByteView key, ByteView value) {
    Reader name(key);
    const bool is_raft_entry = name.u8() == 'e';
    const SequenceNumber n(name.ordered_u64());
    if (name.failed() || n <= after) return true;
    if (is_raft_entry) {
      if (const auto entry = raft::decode_entry(value)) records.push_back(raft::encode_archived({n, *entry}));
    } else if (const auto entry = pbft::journal::read(key, value)) {
      if (const auto* body = std::get_if<pbft::journal::Body>(&*entry))
        bodies[body->batch->digest] = body->batch->encoded;
      if (const auto* prepared = std::get_if<pbft::journal::Prepared>(&*entry)) {
        Writer out;
        encode(out, prepared->certificate);
        records.push_back(out.blob(bodies[prepared->certificate.digest()]).take());
      }
    }
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return records;
}

std::optional<DecidedSlot> verified_undecided(ByteView record, const Period& period) {
  if (!period.signatures) return period.replay.decode(record);
  const SignedGroup& group = *period.signatures;
  Reader in(record);
  const pbft::PreparedCertificate prepared = pbft::decode_prepared_certificate(in);
  const ByteView body = in.blob(kMaxBatchBytes);
  if (!in.finished() || !pbft::is_valid(prepared, group.config)) return std::nullopt;
  DecidedSlot slot{
      prepared.sequence(), prepared.view(), prepared.digest(), body.empty() ? nullptr : decode_batch(body), {}};
  const auto is_signed = [&](const auto& entry) { return group.checker.verifies(prepared.prepares.signed_by(entry)); };
  if (slot.batch_digest() != slot.digest || !group.checker.verifies(prepared.pre_prepare) ||
      !std::ranges::all_of(prepared.prepares.entries, is_signed))
    return std::nullopt;
  return slot;
}

}  // namespace breakwater::audit
