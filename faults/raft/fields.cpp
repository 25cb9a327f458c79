// The fields of Raft's messages that a liar can mutate.
#include "faults/adversary/mutation.hpp"
#include "raft/messages.hpp"

namespace breakwater::adversary {

namespace {

// "index" is that of the first entry.
void offer_fields(raft::AppendEntries& m, Mutation& mutation) {
  m.acknowledged = {};  // or the follower would take its sound store for an old copy, and stop
  std::uint64_t first = m.previous_index.value + 1;
  mutation.apply("index", first);
  m.previous_index.value = first - 1;
  mutation.apply("previous_index", m.previous_index.value);
  mutation.apply("previous_term", m.previous_term.value);
  mutation.apply("commit_index", m.leader_commit.value);
  mutation.apply("entries", m.entries);
  if (!m.entries.empty()) mutation.apply("entry_term", m.entries.back().term.value);
  for (raft::Entry& entry : m.entries) mutation.apply(entry.batch);
}
void offer_fields(raft::AppendEntriesResult& m, Mutation& mutation) {
  mutation.apply("index", m.index.value);
  mutation.apply("commit_index", m.committed.value);
  mutation.apply("answered_index", m.previous_index.value);
  mutation.apply("success", m.success);
}
void offer_fields(raft::RequestVote& m, Mutation& mutation) {
  mutation.apply("pre_vote", m.pre_vote);
  mutation.apply("last_index", m.last_index.value);
  mutation.apply("last_term", m.last_term.value);
}
void offer_fields(raft::RequestVoteResult& m, Mutation& mutation) {
  mutation.apply("pre_vote", m.pre_vote);
  mutation.apply("granted", m.granted);
}
void offer_fields(raft::InstallSnapshot& m, Mutation& mutation) {
  mutation.apply("index", m.sequence.value);
  mutation.apply("digest", m.root);
}
void offer_fields(raft::InstallSnapshotResult& m, Mutation& mutation) { mutation.apply("index", m.sequence.value); }
void offer_fields(raft::CommittedSlot& m, Mutation& mutation) {
  mutation.apply("index", m.archived.sequence.value);
  mutation.apply("entry_term", m.archived.entry.term.value);
  mutation.apply(m.archived.entry.batch);
}

template <class M, class... Others>
MessagePtr mutate_as(const MessagePtr& message, Mutation& mutation) {
  if (const auto* m = dynamic_cast<const M*>(message.get())) {
    auto changed = std::make_shared<M>(*m);
    if (m->kind() != MessageKind::committed_slot) mutation.apply("term", changed->term.value);
    offer_fields(*changed, mutation);
    return changed;
  }
  if constexpr (sizeof...(Others) > 0) return mutate_as<Others...>(message, mutation);
  else return message;
}

}  // namespace

MessagePtr mutate_raft(const MessagePtr& message, Mutation& mutation) {
  return mutate_as<raft::AppendEntries, raft::AppendEntriesResult, raft::RequestVote, raft::RequestVoteResult,
                   raft::InstallSnapshot, raft::InstallSnapshotResult, raft::CommittedSlot>(message, mutation);
}

}  // namespace breakwater::adversary
