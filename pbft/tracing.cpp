// Explains the messages of PBFT to the dashboard and to scenarios. See EngineDescriptor::scope_of and trace_of.
#include "replica/tracing.hpp"
#include "pbft/descriptor.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft {

namespace {

TracedBatch batch_in(const Message& m, std::uint64_t) {
  if (m.kind() == MessageKind::decided_slot) return {static_cast<const DecidedSlot&>(m).commits.statement.digest};
  return {static_cast<const StatementMessage&>(m).digest(),
          m.kind() == MessageKind::pre_prepare ? static_cast<const PrePrepare&>(m).batch : nullptr};
}

auto last_of(const auto& slots) {
  return std::span(slots).last(std::min(slots.size(), MessageTrace::kMaxCarriedSlots));
}

}  // namespace

std::optional<MessageScope> message_scope(const Message& m) {
  if (dynamic_cast<const PbftMessage*>(&m) == nullptr) return std::nullopt;
  const auto* statement = dynamic_cast<const StatementMessage*>(&m);
  switch (m.kind()) {
    case MessageKind::pre_prepare:
    case MessageKind::prepare:
    case MessageKind::commit: return MessageScope{statement->view().value, only_slot(statement->sequence())};
    case MessageKind::checkpoint: return MessageScope{{}, only_slot(statement->sequence())};
    case MessageKind::view_change:
    case MessageKind::view_change_header:
    case MessageKind::new_view: return MessageScope{statement->view().value, {}};
    case MessageKind::status: return MessageScope{static_cast<const Status&>(m).view.value, {}};
    case MessageKind::decided_slot: {
      const Statement& commit = static_cast<const DecidedSlot&>(m).commits.statement;
      return MessageScope{commit.view.value, only_slot(commit.sequence)};
    }
    case MessageKind::stable_checkpoint:
      return MessageScope{{}, only_slot(static_cast<const StableCheckpoint&>(m).votes.statement.sequence)};
    case MessageKind::proof: {
      const Statement& lie = static_cast<const Proof&>(m).first.statement;
      return MessageScope{lie.view.value, only_slot(lie.sequence)};
    }
    default: return MessageScope{};
  }
}

std::optional<MessageTrace> message_trace(const Message& m) {
  if (dynamic_cast<const PbftMessage*>(&m) == nullptr) return std::nullopt;
  switch (m.kind()) {
    case MessageKind::pre_prepare: return MessageTrace{.batch_at = batch_in};
    case MessageKind::prepare: return MessageTrace{.batch_at = batch_in, .vote = "prepare"};
    case MessageKind::commit: return MessageTrace{.batch_at = batch_in, .vote = "commit", .quorum = "prepared"};
    case MessageKind::proof: return MessageTrace{.lie = &static_cast<const Proof&>(m).second.statement};
    case MessageKind::view_change_header: return MessageTrace{.is_about_view_change = true};
    case MessageKind::view_change: {
      MessageTrace trace{.is_about_view_change = true};
      for (const auto& p : last_of(static_cast<const ViewChange&>(m).body.prepared))
        trace.carried.emplace_back(p.sequence(), p.digest());
      return trace;
    }
    case MessageKind::new_view: {
      MessageTrace trace{.quorum = "view-change", .is_about_view_change = true};
      const NewView::Body& body = static_cast<const NewView&>(m).body;
      for (const auto& view_change : body.view_changes) trace.signers.push_back(view_change->sender().value);
      for (const auto& p : last_of(body.pre_prepares))
        trace.carried.emplace_back(p.statement.sequence, p.statement.digest);
      return trace;
    }
    case MessageKind::decided_slot: {
      MessageTrace trace{.batch_at = batch_in};
      for (const auto& e : static_cast<const DecidedSlot&>(m).commits.entries) trace.signers.push_back(e.signer.value);
      return trace;
    }
    default: return MessageTrace{};
  }
}

}  // namespace breakwater::pbft
