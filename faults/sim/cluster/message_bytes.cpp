#include "faults/sim/cluster/message_bytes.hpp"

#include "core/engine/transfer_messages.hpp"
#include "crypto/batch.hpp"
#include "pbft/messages.hpp"
#include "raft/messages.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater::sim {

namespace {

constexpr std::size_t kFixedBytes = 250;   // frame, statement, signature
constexpr std::size_t kElementBytes = 28;  // of a table in a list

std::size_t bytes_of(const BatchPtr& batch) { return batch == nullptr ? 0 : batch->encoded.size(); }

std::size_t variable_bytes(const pbft::PbftMessage& message) {
  using pbft::MessageKind;
  switch (message.kind()) {
    case MessageKind::pre_prepare: return bytes_of(static_cast<const pbft::PrePrepare&>(message).batch);
    case MessageKind::view_change: return static_cast<const pbft::ViewChange&>(message).encoded_body.size();
    case MessageKind::new_view: return static_cast<const pbft::NewView&>(message).encoded_body.size();
    case MessageKind::batch_body: return bytes_of(static_cast<const pbft::BatchBody&>(message).batch);
    case MessageKind::proof: return static_cast<const pbft::Proof&>(message).body.size();
    case MessageKind::decided_slot: {
      const auto& decided = static_cast<const pbft::DecidedSlot&>(message);
      return bytes_of(decided.batch) + decided.commits.entries.size() * Signature::kSize;
    }
    case MessageKind::stable_checkpoint:
      return static_cast<const pbft::StableCheckpoint&>(message).votes.entries.size() * Signature::kSize;
    case MessageKind::status: {
      const auto& status = static_cast<const pbft::Status&>(message);
      return status.slots.size() * 16 + status.wanted_batches.size() * 32;
    }
    default: break;
  }
  return 0;
}

std::size_t variable_bytes(const StateAnswer& answer) {
  std::size_t bytes = 0;
  for (const StateAnswer::Given& given : answer.given) {
    bytes += kElementBytes + given.digests.size() * 32;
    for (const StateAnswer::Leaf& leaf : given.leaves) bytes += kElementBytes + leaf.key.size() + leaf.value.size();
  }
  return bytes;
}

std::size_t variable_bytes(const raft::AppendEntries& append) {
  std::size_t bytes = 0;
  for (const raft::Entry& entry : append.entries) bytes += bytes_of(entry.batch);
  return bytes;
}

}  // namespace

std::size_t message_bytes(const Message& message) {
  if (const RequestPtr request = message.relayed_client_request()) return kFixedBytes + request->body.size();
  if (const auto* m = dynamic_cast<const pbft::PbftMessage*>(&message)) return kFixedBytes + variable_bytes(*m);
  if (const auto* m = dynamic_cast<const StateAnswer*>(&message)) return kFixedBytes + variable_bytes(*m);
  if (const auto* m = dynamic_cast<const raft::AppendEntries*>(&message)) return kFixedBytes + variable_bytes(*m);
  if (const auto* m = dynamic_cast<const raft::CommittedSlot*>(&message))
    return kFixedBytes + bytes_of(m->archived.entry.batch);
  if (const auto* m = dynamic_cast<const raft::InstallSnapshot*>(&message)) return kFixedBytes + m->slot.size();
  if (const auto* m = dynamic_cast<const ChainMessage*>(&message)) return kFixedBytes + encode(m->body).size();
  return kFixedBytes;
}

}  // namespace breakwater::sim
