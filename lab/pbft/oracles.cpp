#include "lab/pbft/oracles.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pbft/messages.hpp"

namespace breakwater::sim {

PbftOracles::PbftOracles(const Cluster& world, const ChainEntry& chain_entry)
    : cluster_(chain_entry.name), world_(world) {
  for (const auto& [id, member] : chain_entry.configuration.replicas) members_.insert(id);
  quorum_ = (members_.size() + (members_.size() - 1) / 3 + 2) / 2;
}

void PbftOracles::sent_message(ReplicaId id, std::optional<ReplicaId>, const Message& message) {
  const auto* statement = dynamic_cast<const pbft::StatementMessage*>(&message);
  if (statement == nullptr || statement->sender() != id) return;
  has_signed(id, statement->header.statement);
  if (message.kind() == MessageKind::view_change) {
    for (const pbft::PreparedCertificate& prepared : static_cast<const pbft::ViewChange&>(message).body.prepared) {
      const std::size_t prepares = prepared.prepares.entries.size();
      if (prepares + 1 >= quorum_ || prepared.prepares.statement.cluster != cluster_) continue;
      violated("certificate-soundness",
               fmt::format("{} prepared {} by {} prepares", text_of(id), text_of(prepared.sequence()), prepares));
    }
  }
  const auto* new_view = dynamic_cast<const pbft::NewView*>(statement);
  if (new_view == nullptr) return;
  for (const SignedStatement& s : new_view->body.pre_prepares) has_signed(id, s.statement);
}

// A correct replica never contradicts itself, even across restarts. After asking for a view, it votes in no lower view.
void PbftOracles::has_signed(ReplicaId id, const Statement& s) {
  const bool is_vote =
      s.kind == StatementKind::pre_prepare || s.kind == StatementKind::prepare || s.kind == StatementKind::commit;
  const bool per_slot = is_vote || s.kind == StatementKind::checkpoint || s.kind == StatementKind::reply;
  const std::string what =
      fmt::format("{} signed a {} for view {}, {}", text_of(id), name_of(s.kind), s.view.value, text_of(s.sequence));
  ViewNumber& asked_for = asked_for_[s.signer];
  if (is_vote && s.view < asked_for) {
    violated("no-contradiction", fmt::format("{} after it had asked for view {}", what, asked_for.value));
  }
  if (s.kind == StatementKind::view_change) asked_for = std::max(asked_for, s.view);
  const SequenceNumber slot = per_slot ? s.sequence : SequenceNumber(0);
  if (differs_from_first(signed_digests_, {s.signer, s.kind, s.view, slot}, s.digest))
    violated("no-contradiction", what + ", and a different one earlier");
  if (s.kind == StatementKind::prepare || s.kind == StatementKind::commit) {
    const StatementKind other_phase = s.kind == StatementKind::prepare ? StatementKind::commit : StatementKind::prepare;
    const auto other = signed_digests_.find({s.signer, other_phase, s.view, s.sequence});
    if (other != signed_digests_.end() && other->second != s.digest) {
      violated("no-contradiction", what + ", and a vote of the other phase for another digest");
    }
  }
  if (s.kind == StatementKind::checkpoint && differs_from_first(checkpoints_, s.sequence, s.digest)) {
    violated("checkpoint-digests",
             fmt::format("{} disagrees with others on the state after {}", text_of(id), text_of(s.sequence)));
  }
}

void PbftOracles::executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) {
  Oracles::executed(id, slot, answers);
  constexpr std::uint64_t kSkewUs = 5'000'000;
  if (slot.batch != nullptr && latest_clock_ != AgreedTime(0) && slot.batch->time > latest_clock_.plus(kSkewUs)) {
    violated("agreed-time", fmt::format("the time of {} is far ahead of every correct clock", text_of(slot.sequence)));
  }
}

void PbftOracles::check_certificate(ReplicaId id, const Certificate& commits) {
  const Statement& statement = commits.statement;
  std::set<ReplicaId> signers;
  for (const Certificate::Entry& entry : commits.entries) {
    const SignedStatement vote = commits.signed_by(entry);
    if (members_.contains(entry.signer) && world_.group().crypto().verifies(vote)) signers.insert(entry.signer);
  }
  if (statement.kind != StatementKind::commit || statement.cluster != cluster_ || signers.size() < quorum_) {
    violated("certificate-soundness", fmt::format("{} decided {} by {} good commits of distinct replicas", text_of(id),
                                                  text_of(statement.sequence), signers.size()));
  }
}

void PbftOracles::wrote(ReplicaId id, const Record& record) {
  if (record.table != Table::archive || !record.value) return;
  const auto slot = pbft::decode_archived(*record.value);
  if (!slot) return violated("certificate-soundness", text_of(id) + " archived a slot that does not decode");
  check_certificate(id, slot->commits);
  agree(id, slot->commits.statement.sequence, slot->commits.statement.digest);
  kept(slot->commits.statement.sequence, slot->commits.statement.digest);
  const Digest batch = slot->batch == nullptr ? kNullDigest : slot->batch->digest;
  if (batch != slot->commits.statement.digest) {
    violated("certificate-soundness", text_of(id) + " archived a batch that does not match its certificate");
  }
}

void PbftOracles::convicted(ReplicaId id, const Conviction& conviction) {
  if (world_.options().is_byzantine(conviction.accused.value)) return;
  violated("no-innocent-convicted", fmt::format("{} holds evidence that {}", text_of(id), conviction.why));
}

}  // namespace breakwater::sim
