// Decodes the frames that PBFT replicas exchange. FlatBuffers' verifier runs before any field is read. Each function
// checks sizes before it copies, and kinds before it decodes a body.
#include "net/codec/frame.hpp"
#include "pbft/codec/codec.hpp"
#include "pbft/limits.hpp"
#include "pbft/state/removed_rules.hpp"
#include "schema/pbft_generated.h"

namespace breakwater {

namespace {

using Decoded = std::expected<pbft::PbftMessagePtr, RejectReason>;

constexpr std::uint32_t kMaxTables = 8;  // envelope, message, request
constexpr std::uint8_t kKnownSlotBits = pbft::Status::kHasPrePrepare | pbft::Status::kPrepared | pbft::Status::kDecided;
// The largest archive record: a certificate with kMaxSigners signatures, then the batch's length and the batch.
constexpr std::size_t kMaxArchivedBytes =
    Statement::kBytes + 4 + kMaxSigners * (4 + 4 + Signature::kSize) + 4 + kMaxBatchBytes;

// Reads the statement of a message that its sender signed. The signer must be a replica, and the kind must match.
std::expected<SignedStatement, RejectReason> read_header(const wire::SignedStatement& in, StatementKind kind) {
  std::expected<SignedStatement, RejectReason> header = wire::from_wire(in);
  if (!header) return header;
  if (header->statement.kind != kind) return std::unexpected(RejectReason::wrong_kind);
  if (header->statement.signer.role != SignerRole::replica) return std::unexpected(RejectReason::sender_mismatch);
  return header;
}

std::expected<BatchPtr, RejectReason> read_batch(ByteView bytes) {
  if (bytes.size() > kMaxBatchBytes) return std::unexpected(RejectReason::oversized);
  BatchPtr batch = decode_batch(bytes);
  if (batch == nullptr) return std::unexpected(RejectReason::malformed);
  return batch;
}

Decoded read(const wire::pbft::PrePrepare& in) {
  const auto header = read_header(*in.header(), StatementKind::pre_prepare);
  if (!header) return std::unexpected(header.error());
  if (in.batch() == nullptr) return std::make_shared<pbft::PrePrepare>(*header, nullptr);
  auto batch = read_batch(wire::view_of(in.batch()));
  if (!batch) return std::unexpected(batch.error());
  return std::make_shared<pbft::PrePrepare>(*header, std::move(*batch));
}

Decoded read(const wire::pbft::Prepare& in) {
  const auto header = read_header(*in.header(), StatementKind::prepare);
  if (!header) return std::unexpected(header.error());
  const auto primary = wire::from_wire(*in.primary());
  if (!primary) return std::unexpected(primary.error());
  if (primary->role != SignerRole::replica) return std::unexpected(RejectReason::malformed);
  return std::make_shared<pbft::Prepare>(*header, *primary, wire::from_wire(*in.primary_signature()));
}

// Reads a message that consists only of its statement.
template <class Vote>
Decoded read_vote(const wire::SignedStatement& in, StatementKind kind) {
  const auto header = read_header(in, kind);
  if (!header) return std::unexpected(header.error());
  return std::make_shared<Vote>(*header);
}

Decoded read(const wire::pbft::ViewChange& in, const pbft::BodyLimits& limits) {
  const auto header = read_header(*in.header(), StatementKind::view_change);
  if (!header) return std::unexpected(header.error());
  const ByteView bytes = wire::view_of(in.body());
  if (bytes.size() > limits.view_change) return std::unexpected(RejectReason::oversized);
  auto body = pbft::decode_view_change_body(bytes);
  if (!body) return std::unexpected(RejectReason::malformed);
  return std::make_shared<pbft::ViewChange>(*header, std::move(*body), Bytes(bytes.begin(), bytes.end()));
}

Decoded read(const wire::pbft::NewView& in, const pbft::BodyLimits& limits) {
  const auto header = read_header(*in.header(), StatementKind::new_view);
  if (!header) return std::unexpected(header.error());
  const ByteView bytes = wire::view_of(in.body());
  if (bytes.size() > limits.new_view) return std::unexpected(RejectReason::oversized);
  auto body = pbft::decode_new_view_body(bytes);
  if (!body) return std::unexpected(RejectReason::malformed);
  return std::make_shared<pbft::NewView>(*header, std::move(*body), Bytes(bytes.begin(), bytes.end()));
}

Decoded read(const wire::pbft::Status& in) {
  const std::size_t slots = wire::size_of(in.slots());
  const std::size_t view_changes = wire::size_of(in.view_changes());
  const std::size_t wanted = wire::size_of(in.wanted_batches());
  if (slots > pbft::kMaxLogWindow || view_changes > kMaxSigners || wanted > pbft::kMaxLogWindow) {
    return std::unexpected(RejectReason::oversized);
  }
  auto status = std::make_shared<pbft::Status>(ReplicaId(in.from()));
  status->view = ViewNumber(in.view());
  status->view_changing = in.view_changing();
  status->fetching = in.fetching();
  status->suspects_primary = in.suspects_primary();
  status->declines_lead = in.declines_lead();
  status->clock = AgreedTime(in.clock());
  status->stable_checkpoint = SequenceNumber(in.stable_checkpoint());
  status->decided = SequenceNumber(in.decided());
  status->number = in.number();
  status->echo = in.echo();
  status->window = in.window();
  for (std::size_t i = 0; i < slots; ++i) {
    const auto slot = wire::element(*in.slots(), i);
    if ((slot.has() & ~kKnownSlotBits) != 0) return std::unexpected(RejectReason::malformed);
    status->slots.push_back({SequenceNumber(slot.sequence()), slot.has()});
  }
  for (std::size_t i = 0; i < view_changes; ++i) {
    status->view_changes.emplace_back(in.view_changes()->Get(static_cast<flatbuffers::uoffset_t>(i)));
  }
  status->wanted_batches = wire::digests_of(in.wanted_batches());
  return status;
}

Decoded read(const wire::pbft::RelayedRequest& in) {
  auto request = wire::from_wire(*in.request());
  if (!request) return std::unexpected(request.error());
  return std::make_shared<pbft::RelayedRequest>(ReplicaId(in.from()), std::move(*request));
}

Decoded read(const wire::pbft::BatchBody& in) {
  auto batch = read_batch(wire::view_of(in.batch()));
  if (!batch) return std::unexpected(batch.error());
  return std::make_shared<pbft::BatchBody>(ReplicaId(in.from()), std::move(*batch));
}

Decoded read(const wire::pbft::DecidedSlot& in) {
  const ByteView bytes = wire::view_of(in.archived());
  if (bytes.size() > kMaxArchivedBytes) return std::unexpected(RejectReason::oversized);
  auto slot = pbft::decode_archived(bytes);
  if (!slot) return std::unexpected(RejectReason::malformed);
  const StatementKind deciding = pbft::has_commit_phase() ? StatementKind::commit : StatementKind::prepare;
  if (slot->commits.statement.kind != deciding) return std::unexpected(RejectReason::wrong_kind);
  return std::make_shared<pbft::DecidedSlot>(ReplicaId(in.from()), std::move(slot->commits), std::move(slot->batch));
}

Decoded read(const wire::pbft::StableCheckpoint& in) {
  Reader bytes(wire::view_of(in.certificate()));
  Certificate votes = decode_certificate(bytes);
  if (!bytes.finished()) return std::unexpected(RejectReason::malformed);
  if (votes.statement.kind != StatementKind::checkpoint) return std::unexpected(RejectReason::wrong_kind);
  return std::make_shared<pbft::StableCheckpoint>(ReplicaId(in.from()), std::move(votes));
}

Decoded read(const wire::pbft::Proof& in, const pbft::BodyLimits& limits) {
  const auto first = wire::from_wire(*in.first());
  const auto second = wire::from_wire(*in.second());
  if (!first || !second) return std::unexpected(RejectReason::malformed);
  const ByteView body = wire::view_of(in.body());
  if (body.size() > std::min(limits.new_view, pbft::kMaxProofBodyBytes))
    return std::unexpected(RejectReason::oversized);
  return std::make_shared<pbft::Proof>(ReplicaId(in.from()), *first, *second, Bytes(body.begin(), body.end()));
}

Decoded read_message(const wire::pbft::Envelope& in, const pbft::BodyLimits& limits) {
  using Kind = wire::pbft::Message;
  switch (in.message_type()) {
    case Kind::PrePrepare: return read(*in.message_as_PrePrepare());
    case Kind::Prepare: return read(*in.message_as_Prepare());
    case Kind::Commit: return read_vote<pbft::Commit>(*in.message_as_Commit()->header(), StatementKind::commit);
    case Kind::Checkpoint:
      return read_vote<pbft::Checkpoint>(*in.message_as_Checkpoint()->header(), StatementKind::checkpoint);
    case Kind::ViewChange: return read(*in.message_as_ViewChange(), limits);
    case Kind::NewView: return read(*in.message_as_NewView(), limits);
    case Kind::Status: return read(*in.message_as_Status());
    case Kind::RelayedRequest: return read(*in.message_as_RelayedRequest());
    case Kind::BatchBody: return read(*in.message_as_BatchBody());
    case Kind::DecidedSlot: return read(*in.message_as_DecidedSlot());
    case Kind::StableCheckpoint: return read(*in.message_as_StableCheckpoint());
    case Kind::Proof: return read(*in.message_as_Proof(), limits);
    case Kind::ViewChangeHeader:
      return read_vote<pbft::ViewChangeHeader>(*in.message_as_ViewChangeHeader()->header(), StatementKind::view_change);
    case Kind::NONE: break;
  }
  return std::unexpected(RejectReason::unexpected_message);
}

}  // namespace

Decoded decode_pbft_frame(ByteView frame, const pbft::BodyLimits& limits) {
  return wire::read_frame<wire::pbft::Envelope>(frame, wire::pbft::EnvelopeIdentifier(), kMaxTables,
                                                [&](const auto& in) { return read_message(in, limits); });
}

}  // namespace breakwater
