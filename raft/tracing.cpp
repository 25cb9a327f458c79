// Explains the messages of Raft to the dashboard and to scenarios. See EngineDescriptor::scope_of and trace_of.
#include "replica/tracing.hpp"
#include "raft/descriptor.hpp"
#include "raft/messages.hpp"

namespace breakwater::raft {

namespace {

TracedBatch appended_batch(const Message& message, std::uint64_t slot) {
  const auto& append = static_cast<const AppendEntries&>(message);
  const Entry& entry = append.entries.at(slot - append.previous_index.value - 1);
  return {digest_of(entry), entry.batch};
}

TracedBatch committed_batch(const Message& message, std::uint64_t) {
  return {digest_of(static_cast<const CommittedSlot&>(message).archived.entry)};
}

std::string_view answer_in(const RequestVoteResult& result) {
  if (result.pre_vote) return result.granted ? "pre-vote granted" : "pre-vote denied";
  return result.granted ? "granted" : "denied";
}

}  // namespace

std::optional<MessageScope> message_scope(const Message& m) {
  if (dynamic_cast<const RaftMessage*>(&m) == nullptr) return std::nullopt;
  const std::uint64_t term = static_cast<const RaftMessage&>(m).term.value;
  switch (m.kind()) {
    case MessageKind::append_entries: {
      const auto& append = static_cast<const AppendEntries&>(m);
      if (append.entries.empty()) break;
      return MessageScope{
          term, SlotRange{append.previous_index.value + 1, append.previous_index.value + append.entries.size()}};
    }
    case MessageKind::append_entries_result: {  // the answer to a heartbeat accepts the latest entry again
      const auto& result = static_cast<const AppendEntriesResult&>(m);
      if (!result.success) break;
      return MessageScope{term,
                          SlotRange{std::min(result.previous_index.value + 1, result.index.value), result.index.value}};
    }
    case MessageKind::install_snapshot:
      return MessageScope{term, only_slot(static_cast<const InstallSnapshot&>(m).sequence)};
    case MessageKind::install_snapshot_result:
      return MessageScope{term, only_slot(static_cast<const InstallSnapshotResult&>(m).sequence)};
    case MessageKind::committed_slot: {
      const ArchivedEntry& archived = static_cast<const CommittedSlot&>(m).archived;
      return MessageScope{archived.entry.term.value, only_slot(archived.sequence)};
    }
    default: break;
  }
  return MessageScope{term, {}};
}

std::optional<MessageTrace> message_trace(const Message& m) {
  if (dynamic_cast<const RaftMessage*>(&m) == nullptr) return std::nullopt;
  switch (m.kind()) {
    case MessageKind::append_entries: return MessageTrace{.batch_at = appended_batch, .is_from_elected_leader = true};
    case MessageKind::append_entries_result: {
      const auto& result = static_cast<const AppendEntriesResult&>(m);
      return MessageTrace{.vote = result.success && result.previous_index < result.index ? "store" : "",
                          .detail = result.success ? "stored" : "not stored"};
    }
    case MessageKind::committed_slot: return MessageTrace{.batch_at = committed_batch};
    case MessageKind::pre_vote:
    case MessageKind::request_vote: return MessageTrace{.is_about_view_change = true};
    case MessageKind::request_vote_result:
      return MessageTrace{.detail = answer_in(static_cast<const RequestVoteResult&>(m)), .is_about_view_change = true};
    default: return MessageTrace{};
  }
}

}  // namespace breakwater::raft
