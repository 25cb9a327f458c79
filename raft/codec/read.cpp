// Reads frames between Raft replicas. FlatBuffers' verifier runs before any field is read, and each function checks
// sizes before it copies or decodes. Members are trusted to follow the protocol, but their input is still bounded.
#include "net/codec/frame.hpp"
#include "raft/codec/codec.hpp"
#include "schema/raft_generated.h"

namespace breakwater {

namespace {

using Decoded = std::expected<raft::RaftMessagePtr, RejectReason>;

// The most FlatBuffers tables in a frame: the envelope, the message, and the entries of an append.
constexpr std::uint32_t kMaxTables = 8 + raft::kMaxEntriesPerAppend;
constexpr std::size_t kMaxEntryBytes = 8 + kMaxBatchBytes;
constexpr std::size_t kMaxArchivedBytes = 8 + kMaxEntryBytes;
// The limit in raft/messages.hpp counts only the batches. Each entry also has a term.
constexpr std::size_t kMaxEntriesBytes = raft::kMaxAppendBytes + 8 * raft::kMaxEntriesPerAppend;

Decoded read(const wire::raft::RequestVote& in) {
  return std::make_shared<raft::RequestVote>(ReplicaId(in.from()), ViewNumber(in.term()), in.pre_vote(),
                                             SequenceNumber(in.last_index()), ViewNumber(in.last_term()),
                                             in.is_transfer());
}

Decoded read(const wire::raft::RequestVoteResult& in) {
  return std::make_shared<raft::RequestVoteResult>(ReplicaId(in.from()), ViewNumber(in.term()), in.pre_vote(),
                                                   in.granted(), AgreedTime(in.clock()));
}

// In a small frame, many entries may point to the same bytes. So the limit counts those bytes once for each entry.
Decoded read(const wire::raft::AppendEntries& in) {
  const std::size_t count = wire::size_of(in.entries());
  if (count > raft::kMaxEntriesPerAppend) return std::unexpected(RejectReason::oversized);
  std::vector<raft::Entry> entries;
  std::size_t total = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const ByteView bytes = wire::view_of(in.entries()->Get(static_cast<flatbuffers::uoffset_t>(i))->bytes());
    total += bytes.size();
    if (bytes.size() > kMaxEntryBytes || total > kMaxEntriesBytes) return std::unexpected(RejectReason::oversized);
    std::optional<raft::Entry> entry = raft::decode_entry(bytes);
    if (!entry) return std::unexpected(RejectReason::malformed);
    entries.push_back(std::move(*entry));
  }
  auto append = std::make_shared<raft::AppendEntries>(
      ReplicaId(in.from()), ViewNumber(in.term()), SequenceNumber(in.previous_index()), ViewNumber(in.previous_term()),
      SequenceNumber(in.leader_commit()), in.round(), AgreedTime(in.clock()), std::move(entries));
  append->acknowledged = SequenceNumber(in.acknowledged());
  return append;
}

Decoded read(const wire::raft::AppendEntriesResult& in) {
  auto result = std::make_shared<raft::AppendEntriesResult>(
      ReplicaId(in.from()), ViewNumber(in.term()), in.success(), SequenceNumber(in.index()),
      SequenceNumber(in.committed()), SequenceNumber(in.previous_index()), in.round(), AgreedTime(in.clock()));
  result->is_fetching = in.is_fetching();
  return result;
}

Decoded read(const wire::raft::InstallSnapshot& in) {
  const ByteView slot = wire::view_of(in.slot());
  if (slot.size() > kMaxArchivedBytes) return std::unexpected(RejectReason::oversized);
  return std::make_shared<raft::InstallSnapshot>(ReplicaId(in.from()), ViewNumber(in.term()),
                                                 SequenceNumber(in.sequence()), Bytes(slot.begin(), slot.end()),
                                                 wire::from_wire(*in.root()));
}

Decoded read(const wire::raft::InstallSnapshotResult& in) {
  return std::make_shared<raft::InstallSnapshotResult>(ReplicaId(in.from()), ViewNumber(in.term()),
                                                       SequenceNumber(in.sequence()));
}

Decoded read(const wire::raft::TimeoutNow& in) {
  return std::make_shared<raft::TimeoutNow>(ReplicaId(in.from()), ViewNumber(in.term()));
}

Decoded read(const wire::raft::RelayedRequest& in) {
  auto request = wire::from_wire(*in.request());
  if (!request) return std::unexpected(request.error());
  return std::make_shared<raft::RelayedRequest>(ReplicaId(in.from()), ViewNumber(in.term()), std::move(*request));
}

Decoded read(const wire::raft::ReadIndex& in) {
  return std::make_shared<raft::ReadIndex>(ReplicaId(in.from()), ViewNumber(in.term()),
                                           RequestKey{ClientId(in.client()), RequestNumber(in.number())},
                                           wire::from_wire(*in.digest()), SequenceNumber(in.index()));
}

Decoded read(const wire::raft::CommittedSlot& in) {
  const ByteView bytes = wire::view_of(in.archived());
  if (bytes.size() > kMaxArchivedBytes) return std::unexpected(RejectReason::oversized);
  std::optional<raft::ArchivedEntry> slot = raft::decode_archived(bytes);
  if (!slot) return std::unexpected(RejectReason::malformed);
  return std::make_shared<raft::CommittedSlot>(ReplicaId(in.from()), std::move(*slot));
}

Decoded read_message(const wire::raft::Envelope& in) {
  using Kind = wire::raft::Message;
  switch (in.message_type()) {
    case Kind::RequestVote: return read(*in.message_as_RequestVote());
    case Kind::RequestVoteResult: return read(*in.message_as_RequestVoteResult());
    case Kind::AppendEntries: return read(*in.message_as_AppendEntries());
    case Kind::AppendEntriesResult: return read(*in.message_as_AppendEntriesResult());
    case Kind::InstallSnapshot: return read(*in.message_as_InstallSnapshot());
    case Kind::InstallSnapshotResult: return read(*in.message_as_InstallSnapshotResult());
    case Kind::CommittedSlot: return read(*in.message_as_CommittedSlot());
    case Kind::TimeoutNow: return read(*in.message_as_TimeoutNow());
    case Kind::RelayedRequest: return read(*in.message_as_RelayedRequest());
    case Kind::ReadIndex: return read(*in.message_as_ReadIndex());
    case Kind::NONE: break;
  }
  return std::unexpected(RejectReason::unexpected_message);
}

}  // namespace

Decoded decode_raft_frame(ByteView frame) {
  return wire::read_frame<wire::raft::Envelope>(frame, wire::raft::EnvelopeIdentifier(), kMaxTables, read_message);
}

}  // namespace breakwater
