#include "faults/adversary/rule.hpp"

#include <algorithm>

#include "core/engine/transfer_messages.hpp"
#include "pbft/messages.hpp"
#include "raft/messages.hpp"

namespace breakwater::adversary {

namespace {

Range only_slot(SequenceNumber n) { return {n.value, n.value}; }

bool is_about(const Rule& rule, const Subject& subject) {
  if (rule.view && !(subject.view && rule.view->contains(*subject.view))) return false;
  return !rule.slot ||
         (subject.slots && rule.slot->first <= subject.slots->last && subject.slots->first <= rule.slot->last);
}

Subject pbft_subject(const pbft::PbftMessage& m) {
  const auto* statement = dynamic_cast<const pbft::StatementMessage*>(&m);
  switch (m.kind()) {
    case MessageKind::pre_prepare:
    case MessageKind::prepare:
    case MessageKind::commit: return {statement->view().value, only_slot(statement->sequence())};
    case MessageKind::checkpoint: return {{}, only_slot(statement->sequence())};
    case MessageKind::view_change:
    case MessageKind::view_change_header:
    case MessageKind::new_view: return {statement->view().value, {}};
    case MessageKind::status: return {static_cast<const pbft::Status&>(m).view.value, {}};
    case MessageKind::decided_slot: {
      const Statement& commit = static_cast<const pbft::DecidedSlot&>(m).commits.statement;
      return {commit.view.value, only_slot(commit.sequence)};
    }
    case MessageKind::stable_checkpoint:
      return {{}, only_slot(static_cast<const pbft::StableCheckpoint&>(m).votes.statement.sequence)};
    case MessageKind::proof: {
      const Statement& lie = static_cast<const pbft::Proof&>(m).first.statement;
      return {lie.view.value, only_slot(lie.sequence)};
    }
    default: break;
  }
  return {};
}

Subject raft_subject(const raft::RaftMessage& m) {
  const std::uint64_t term = m.term.value;
  switch (m.kind()) {
    case MessageKind::append_entries: {
      const auto& append = static_cast<const raft::AppendEntries&>(m);
      if (append.entries.empty()) break;
      return {term, Range{append.previous_index.value + 1, append.previous_index.value + append.entries.size()}};
    }
    case MessageKind::append_entries_result: {  // the answer to a heartbeat accepts the latest entry again
      const auto& result = static_cast<const raft::AppendEntriesResult&>(m);
      if (!result.success) break;
      return {term, Range{std::min(result.previous_index.value + 1, result.index.value), result.index.value}};
    }
    case MessageKind::install_snapshot: return {term, only_slot(static_cast<const raft::InstallSnapshot&>(m).sequence)};
    case MessageKind::install_snapshot_result:
      return {term, only_slot(static_cast<const raft::InstallSnapshotResult&>(m).sequence)};
    case MessageKind::committed_slot: {
      const raft::ArchivedEntry& archived = static_cast<const raft::CommittedSlot&>(m).archived;
      return {archived.entry.term.value, only_slot(archived.sequence)};
    }
    default: break;
  }
  return {term, {}};
}

}  // namespace

Subject subject_of(const Message& message) {
  if (const auto* m = dynamic_cast<const pbft::PbftMessage*>(&message)) return pbft_subject(*m);
  if (const auto* m = dynamic_cast<const raft::RaftMessage*>(&message)) return raft_subject(*m);
  if (const auto* m = dynamic_cast<const TransferMessage*>(&message)) return {{}, only_slot(m->checkpoint)};
  return {};
}

bool Rule::is_from(ReplicaId sender, const Subject& subject) const {
  return !has_from() || from.contains(sender) || (from_roles.primary && subject.primary == sender);
}

bool Rule::is_to(ReplicaId receiver, const Subject& subject) const {
  return !has_to() || to.contains(receiver) || (to_roles.primary && subject.primary == receiver);
}

bool Rule::matches(ReplicaId sender, MessageKind message, const Subject& subject) const {
  return is_about(*this, subject) && is_from(sender, subject) && (!has_message() || messages.contains(message));
}

bool Rule::matches(ReplicaId replica, ClientMessage message, const Subject& subject) const {
  const bool is_named = client_messages.contains(message);
  if (!is_about(*this, subject) || (has_message() && !is_named)) return false;
  if (message == ClientMessage::request) return (has_from() ? from_roles.clients : is_named) && is_to(replica, subject);
  return (has_to() ? to_roles.clients : is_named) && is_from(replica, subject);
}

std::span<const MessageType> message_types(ProtocolKind protocol) {
  // Kind, has a view, has a slot, can equivocate, fields. The files fields.cpp say what each field is.
  static const MessageType pbft_types[] = {
      {MessageKind::pre_prepare, true, true, true, {"view", "slot", "digest", "time", "requests"}},
      {MessageKind::prepare, true, true, true, {"view", "slot", "digest"}},
      {MessageKind::commit, true, true, true, {"view", "slot", "digest"}},
      {MessageKind::checkpoint, false, true, true, {"slot", "digest"}},
      {MessageKind::view_change, true, false, true, {"view", "checkpoint", "prepared"}},
      {MessageKind::new_view, true, false, true, {"view", "checkpoint", "digest", "pre_prepares", "view_changes"}},
      {MessageKind::view_change_header, true, false, false, {}},
      {MessageKind::status, true, false, false, {"view", "checkpoint", "decided"}},
      {MessageKind::relayed_request, false, false, false, {}},
      {MessageKind::batch_body, false, false, false, {}},
      {MessageKind::decided_slot, true, true, false, {}},
      {MessageKind::stable_checkpoint, false, true, false, {}},
      {MessageKind::proof, true, true, false, {}},
      {MessageKind::state_request, false, true, false, {}},
      {MessageKind::state_answer, false, true, false, {}},
  };
  static const MessageType raft_types[] = {
      {MessageKind::append_entries,
       true,
       true,
       true,
       {"term", "index", "previous_index", "previous_term", "commit_index", "entries", "time", "requests"}},
      {MessageKind::append_entries_result, true, true, false, {"term", "index", "commit_index", "success"}},
      {MessageKind::pre_vote, true, false, false, {"term", "last_index", "last_term"}},
      {MessageKind::request_vote, true, false, false, {"term", "last_index", "last_term"}},
      {MessageKind::request_vote_result, true, false, true, {"term", "granted"}},
      {MessageKind::install_snapshot, true, true, false, {"term", "index", "digest"}},
      {MessageKind::install_snapshot_result, true, true, false, {"term", "index"}},
      {MessageKind::committed_slot, true, true, false, {}},
      {MessageKind::timeout_now, true, false, false, {}},
      {MessageKind::relayed_request, true, false, false, {}},
      {MessageKind::read_index, true, false, false, {}},
      {MessageKind::state_request, false, true, false, {}},
      {MessageKind::state_answer, false, true, false, {}},
  };
  if (protocol == ProtocolKind::pbft) return pbft_types;
  return raft_types;
}

bool MessageType::has_field(std::string_view name) const { return std::ranges::count(mutable_fields, name) > 0; }

}  // namespace breakwater::adversary
