// Writes frames between Raft replicas. Each FlatBuffers offset is created in its own statement. Otherwise the bytes
// would depend on the order in which arguments are evaluated.
#include "core/assert.hpp"
#include "net/codec/frame.hpp"
#include "raft/codec/codec.hpp"
#include "schema/raft_generated.h"

namespace breakwater {

namespace {

using flatbuffers::FlatBufferBuilder;
using wire::put_bytes;

constexpr wire::Seal<wire::raft::MessageTraits> seal;

Bytes write(const raft::RequestVote& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  return seal(builder, wire::raft::CreateRequestVote(builder, m.sender().value, m.term.value, m.pre_vote,
                                                     m.last_index.value, m.last_term.value, m.is_transfer));
}

Bytes write(const raft::RequestVoteResult& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  return seal(builder, wire::raft::CreateRequestVoteResult(builder, m.sender().value, m.term.value, m.pre_vote,
                                                           m.granted, m.clock.value));
}

Bytes write(const raft::AppendEntries& m) {
  std::size_t size = wire::kTableOverheadBytes;
  for (const raft::Entry& entry : m.entries) {
    size += wire::kElementOverheadBytes + (entry.batch == nullptr ? 0 : entry.batch->encoded.size());
  }
  FlatBufferBuilder builder(size);
  std::vector<flatbuffers::Offset<wire::raft::Entry>> entries;
  for (const raft::Entry& entry : m.entries) {
    const auto bytes = put_bytes(builder, raft::encode_entry(entry));
    entries.push_back(wire::raft::CreateEntry(builder, bytes));
  }
  const auto entries_at = builder.CreateVector(entries);
  return seal(builder, wire::raft::CreateAppendEntries(builder, m.sender().value, m.term.value, m.previous_index.value,
                                                       m.previous_term.value, m.leader_commit.value, m.round,
                                                       entries_at, m.clock.value, m.acknowledged.value));
}

Bytes write(const raft::AppendEntriesResult& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  return seal(builder, wire::raft::CreateAppendEntriesResult(builder, m.sender().value, m.term.value, m.success,
                                                             m.index.value, m.committed.value, m.previous_index.value,
                                                             m.round, m.clock.value, m.is_fetching));
}

Bytes write(const raft::InstallSnapshot& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes + m.slot.size());
  const auto slot = put_bytes(builder, m.slot);
  const auto root = wire::to_wire(m.root);
  return seal(builder, wire::raft::CreateInstallSnapshot(builder, m.sender().value, m.term.value, m.sequence.value,
                                                         slot, &root));
}

Bytes write(const raft::InstallSnapshotResult& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  return seal(builder,
              wire::raft::CreateInstallSnapshotResult(builder, m.sender().value, m.term.value, m.sequence.value));
}

Bytes write(const raft::TimeoutNow& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  return seal(builder, wire::raft::CreateTimeoutNow(builder, m.sender().value, m.term.value));
}

Bytes write(const raft::RelayedRequest& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes + m.request->body.size());
  const auto request = wire::to_wire(builder, *m.request);
  return seal(builder, wire::raft::CreateRelayedRequest(builder, m.sender().value, m.term.value, request));
}

Bytes write(const raft::ReadIndex& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  const wire::Digest32 digest = wire::to_wire(m.digest);
  return seal(builder, wire::raft::CreateReadIndex(builder, m.sender().value, m.term.value, m.request.first.value,
                                                   m.request.second.value, &digest, m.index.value));
}

Bytes write(const raft::CommittedSlot& m) {
  const Bytes archived = raft::encode_archived(m.archived);
  FlatBufferBuilder builder(wire::kTableOverheadBytes + archived.size());
  const auto bytes = put_bytes(builder, archived);
  return seal(builder, wire::raft::CreateCommittedSlot(builder, m.sender().value, bytes));
}

}  // namespace

Bytes encode_frame(const raft::RaftMessage& message) {
  using raft::MessageKind;
  switch (message.kind()) {
    case MessageKind::pre_vote:
    case MessageKind::request_vote: return write(static_cast<const raft::RequestVote&>(message));
    case MessageKind::request_vote_result: return write(static_cast<const raft::RequestVoteResult&>(message));
    case MessageKind::append_entries: return write(static_cast<const raft::AppendEntries&>(message));
    case MessageKind::append_entries_result: return write(static_cast<const raft::AppendEntriesResult&>(message));
    case MessageKind::install_snapshot: return write(static_cast<const raft::InstallSnapshot&>(message));
    case MessageKind::install_snapshot_result: return write(static_cast<const raft::InstallSnapshotResult&>(message));
    case MessageKind::committed_slot: return write(static_cast<const raft::CommittedSlot&>(message));
    case MessageKind::timeout_now: return write(static_cast<const raft::TimeoutNow&>(message));
    case MessageKind::relayed_request: return write(static_cast<const raft::RelayedRequest&>(message));
    case MessageKind::read_index: return write(static_cast<const raft::ReadIndex&>(message));
    default: break;
  }
  BW_ASSERT(false);
  return {};
}

}  // namespace breakwater
