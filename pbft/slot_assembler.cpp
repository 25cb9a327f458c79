#include "pbft/slot_assembler.hpp"

#include "pbft/limits.hpp"

namespace breakwater::pbft {

std::expected<MessagePtr, RejectReason> PbftSlotAssembler::admit(MessagePtr message) const {
  const auto* const m = dynamic_cast<const StatementMessage*>(message.get());
  if (m == nullptr) return std::unexpected(RejectReason::unexpected_message);
  const auto* const proposal = dynamic_cast<const PrePrepare*>(m);
  const Statement& statement = m->header.statement;
  if (statement.kind != (proposal != nullptr ? StatementKind::pre_prepare : StatementKind::commit))
    return std::unexpected(RejectReason::wrong_kind);
  if (statement.cluster != config_.cluster) return std::unexpected(RejectReason::wrong_cluster);
  if (!config_.knows(statement.signer)) return std::unexpected(RejectReason::unknown_sender);
  if (const auto slot = slots_.find(m->sequence()); slot != slots_.end()) {
    const Slot::Votes& held = proposal != nullptr ? slot->second.proposals : slot->second.commits;
    if (held.contains(m->sender()) && held.at(m->sender()).statement.view >= m->view())
      return std::unexpected(RejectReason::duplicate);
  }
  if (proposal == nullptr) return message;
  if (proposal->batch == nullptr) return std::unexpected(RejectReason::empty_batch);
  if (bytes_from(m->sender()) + proposal->batch->encoded.size() > kMaxBytesAhead)
    return std::unexpected(RejectReason::overloaded);
  // The commits vouch for the batch, so its clients' signatures need no check.
  auto unchecked = std::make_shared<PrePrepare>(*proposal);
  unchecked->deferred_signatures.assign(proposal->batch->requests.size(), true);
  return unchecked;
}

bool PbftSlotAssembler::add(const Message& message) {
  const auto& m = static_cast<const StatementMessage&>(message);
  Parts& slot = slots_[m.sequence()];
  const auto* const proposal = dynamic_cast<const PrePrepare*>(&m);
  if (proposal != nullptr) slot.batches[m.sender()] = proposal->batch;
  return (proposal != nullptr ? slot.proposals : slot.commits).insert_or_assign(m.sender(), m.header).second;
}

std::optional<Bytes> PbftSlotAssembler::assemble(SequenceNumber n) const {
  if (!slots_.contains(n)) return std::nullopt;
  const Parts& slot = slots_.at(n);
  for (const auto& [signer, commit] : slot.commits) {
    const std::optional<Certificate> commits = commit_certificate(slot.commits, commit.statement, config_);
    if (!commits) continue;
    if (commit.statement.digest == kNullDigest) return encode_archived(*commits, nullptr);
    for (const auto& [proposer, batch] : slot.batches) {
      if (batch->digest == commit.statement.digest) return encode_archived(*commits, batch);
    }
  }
  return std::nullopt;
}

std::size_t PbftSlotAssembler::bytes_from(ReplicaId sender) const {
  std::size_t bytes = 0;
  for (const auto& [n, slot] : slots_) {
    if (slot.batches.contains(sender)) bytes += slot.batches.at(sender)->encoded.size();
  }
  return bytes;
}

std::vector<ResourceUsage> PbftSlotAssembler::held() const {
  std::size_t bytes = 0;
  for (const ReplicaId id : config_.quorums.ids()) bytes = std::max(bytes, bytes_from(id));
  return {{"pushed slots", slots_.size(), kMaxPushedSlots}, {"bytes that one member pushed", bytes, kMaxBytesAhead}};
}

}  // namespace breakwater::pbft
