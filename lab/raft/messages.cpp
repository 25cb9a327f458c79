// What the lab knows about Raft's messages: their mutable fields, sizes, hashes and votes.
#include "raft/messages.hpp"
#include "lab/adversary/mutation.hpp"
#include "lab/lab_descriptor.hpp"

namespace breakwater::adversary {

namespace {

// Lets a Byzantine replica change the fields of an append. "index" is that of the first entry.
void offer_fields(raft::AppendEntries& m, Mutation& mutation) {
  m.acknowledged = {};  // or the follower would conclude that its sound store is an old copy, and stop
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

MessagePtr mutate_raft(const MessagePtr& message, Mutation& mutation, const EngineFactory*) {
  return mutate_as<raft::AppendEntries, raft::AppendEntriesResult, raft::RequestVote, raft::RequestVoteResult,
                   raft::InstallSnapshot, raft::InstallSnapshotResult, raft::CommittedSlot>(message, mutation);
}

std::optional<VoteKey> raft_vote(const Message& message) {
  if (const auto* vote = dynamic_cast<const raft::RequestVoteResult*>(&message)) {
    if (!vote->granted) return std::nullopt;
    return VoteKey{vote->kind(), vote->term.value, vote->pre_vote ? 1 : 0, Digest{}};
  }
  const auto* result = dynamic_cast<const raft::AppendEntriesResult*>(&message);
  if (result == nullptr || !result->success) return std::nullopt;
  return VoteKey{result->kind(), result->term.value, result->index.value, Digest{}};
}

}  // namespace

MessageModel raft_messages() {
  using enum MessageKind;
  // clang-format off
  std::vector<MessageType> types = {
      {.kind = append_entries, .can_equivocate = true, .needs_election = true,
       .fields = {"term", "index", "previous_index", "previous_term", "commit_index", "entries", "time", "requests"}},
      {.kind = append_entries_result, .fields = {"term", "index", "commit_index", "success"}},
      {.kind = pre_vote, .has_slot = false, .fields = {"term", "last_index", "last_term"}},
      {.kind = request_vote, .has_slot = false, .fields = {"term", "last_index", "last_term"}},
      {.kind = request_vote_result, .has_slot = false, .can_equivocate = true, .fields = {"term", "granted"}},
      {.kind = install_snapshot, .needs_election = true, .fields = {"term", "index", "digest"}},
      {.kind = install_snapshot_result, .fields = {"term", "index"}},
      {.kind = committed_slot},
      {.kind = timeout_now, .has_slot = false},
      {.kind = relayed_request, .has_slot = false},
      {.kind = read_index, .has_slot = false},
      {.kind = state_request, .has_view = false},
      {.kind = state_answer, .has_view = false},
  };
  // clang-format on
  return {.types = std::move(types), .mutate = mutate_raft, .vote = raft_vote};
}

}  // namespace breakwater::adversary
