// The canonical layouts that digests and signatures cover. A body that decodes must encode to the same bytes. Otherwise
// two bodies would have one meaning.
#include <algorithm>

#include "core/assert.hpp"
#include "crypto/batch.hpp"
#include "crypto/receipt.hpp"
#include "pbft/evidence/evidence.hpp"
#include "pbft/validation.hpp"
#include "raft/entry.hpp"
#include "tests/fuzz/targets.hpp"

namespace breakwater::fuzz {

using namespace pbft;

namespace {

bool same(ByteView written, ByteView bytes) { return std::ranges::equal(written, bytes); }

// The group against which bodies are validated. Signatures count as valid: the rules must handle any content.
const Config& group() {
  static const Config kGroup = [] {
    Config config;
    config.cluster.bytes.fill(0xc1);
    return config;
  }();
  return kGroup;
}

class AcceptAllChecker final : public SignatureChecker {
 public:
  bool verifies(const SignedStatement&) const override { return true; }
};

SignedStatement header_of(StatementKind kind, const Digest& digest) {
  const Signatory signer{SignerRole::replica, 1};
  return {{kind, group().cluster, signer, ViewNumber(5), SequenceNumber(128), digest}, {}};
}

}  // namespace

bool batch(ByteView bytes) {
  const BatchPtr batch = decode_batch(bytes);
  if (batch == nullptr) return false;
  BW_ASSERT(same(batch->encoded, bytes));
  const BatchPtr again = make_batch(batch->time, batch->requests);
  BW_ASSERT(same(again->encoded, bytes) && again->digest == batch->digest);
  return true;
}

bool view_change_body(ByteView bytes) {
  auto body = decode_view_change_body(bytes);
  if (!body) return false;
  BW_ASSERT(same(encode_body(*body), bytes));
  const SignedStatement header = header_of(StatementKind::view_change, view_change_body_digest(bytes));
  const ViewChange message(header, std::move(*body), Bytes(bytes.begin(), bytes.end()));
  BW_ASSERT(message.digests_match());
  static_cast<void>(is_valid(message, group()));
  return true;
}

bool new_view_body(ByteView bytes) {
  auto body = decode_new_view_body(bytes);
  if (!body) return false;
  BW_ASSERT(same(encode_body(*body), bytes));
  const SignedStatement header = header_of(StatementKind::new_view, new_view_body_digest(bytes));
  const NewView message(header, std::move(*body), Bytes(bytes.begin(), bytes.end()));
  BW_ASSERT(message.digests_match());
  static_cast<void>(is_valid(message, group()));
  return true;
}

bool certificate(ByteView bytes) {
  Reader in(bytes);
  const Certificate certificate = decode_certificate(in);
  if (!in.finished()) return false;
  Writer out;
  encode(out, certificate);
  BW_ASSERT(same(out.bytes(), bytes));
  static_cast<void>(is_commit_certificate(certificate, group()));
  static_cast<void>(is_stable_certificate(certificate, group()));
  return true;
}

bool archived_slot(ByteView bytes) {
  const auto slot = decode_archived(bytes);
  if (!slot) return false;
  BW_ASSERT(same(encode_archived(slot->commits, slot->batch), bytes));
  return true;
}

// A Raft entry, as the journal and the archive store it.
bool raft_entry(ByteView bytes) {
  const auto entry = raft::decode_entry(bytes);
  if (entry) BW_ASSERT(same(raft::encode_entry(*entry), bytes));
  const auto slot = raft::decode_archived(bytes);
  if (slot) BW_ASSERT(same(raft::encode_archived(*slot), bytes));
  return entry || slot;
}

bool evidence(ByteView bytes) {
  const auto evidence = decode_evidence(bytes);
  if (!evidence) return false;
  BW_ASSERT(same(encode(*evidence), bytes));
  static_cast<void>(evidence_key(*evidence));
  static_cast<void>(verify(*evidence, AcceptAllChecker(), group()));
  return true;
}

bool receipt(ByteView bytes) {
  const auto receipt = decode_receipt(bytes);
  if (!receipt) return false;
  BW_ASSERT(same(encode(*receipt), bytes));
  Roster roster(receipt->replies.statement.cluster);
  for (std::uint32_t id = 0; id < 4; ++id) roster.add_replica(ReplicaId(id), {});
  static_cast<void>(breakwater::verify(*receipt, roster, AcceptAllChecker()));
  return true;
}

bool statement(ByteView bytes) {
  const auto statement = Statement::decode(bytes);
  if (statement) {
    const auto written = statement->encode();
    BW_ASSERT(std::ranges::equal(written, bytes));
  }
  Reader in(bytes);
  const SignedStatement signed_statement = decode_signed_statement(in);
  if (!in.finished()) return statement.has_value();
  Writer out;
  encode(out, signed_statement);
  BW_ASSERT(same(out.bytes(), bytes));
  return true;
}

}  // namespace breakwater::fuzz
