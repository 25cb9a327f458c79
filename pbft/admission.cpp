// PBFT's admission control: cheap checks that refuse a message before any signature is checked. Each part has the rules
// for its own messages. step() repeats the checks, because the state may change while signatures are checked.
#include "core/mutant.hpp"
#include "pbft/engine.hpp"

namespace breakwater::pbft {

namespace {

// Compares the kind first, because this runs for every message and a failed cast costs hundreds of instructions.
template <class Class>
const Class* as(const Message& message, MessageKind kind) {
  return message.kind() == kind ? dynamic_cast<const Class*>(&message) : nullptr;
}

std::optional<StatementKind> statement_kind_of(MessageKind kind) {
  switch (kind) {
    case MessageKind::pre_prepare: return StatementKind::pre_prepare;
    case MessageKind::prepare: return StatementKind::prepare;
    case MessageKind::commit: return StatementKind::commit;
    case MessageKind::checkpoint: return StatementKind::checkpoint;
    case MessageKind::view_change:
    case MessageKind::view_change_header: return StatementKind::view_change;
    case MessageKind::new_view: return StatementKind::new_view;
    default: return std::nullopt;
  }
}

std::optional<RejectReason> refusal_of_header(const PbftMessage& m, const Config& config) {
  if (!config.quorums.has(m.sender())) return RejectReason::unknown_sender;
  const std::optional<StatementKind> kind = statement_kind_of(m.kind());
  if (!kind) return std::nullopt;

  const Statement& header = static_cast<const StatementMessage&>(m).header.statement;
  if (header.cluster != config.cluster) return RejectReason::wrong_cluster;
  if (!config.knows(header.signer)) return RejectReason::unknown_sender;
  if (header.kind != kind) return RejectReason::wrong_kind;
  return std::nullopt;
}

}  // namespace

std::optional<RejectReason> PbftEngine::admit(const RequestHead& request) const {
  return requests_.queue().refusal(request);
}

std::expected<MessagePtr, RejectReason> PbftEngine::admit(MessagePtr message, std::optional<ReplicaId> from) const {
  const bool is_direct = from == message->sender();
  message = part_to_verify(std::move(message));
  if (const std::optional<RejectReason> reason = refusal_of(*message)) return std::unexpected(*reason);

  const bool may_defer = is_direct && from == message->sender();  // part_to_verify() may have changed the sender
  const auto* const proposal = may_defer ? as<PrePrepare>(*message, MessageKind::pre_prepare) : nullptr;
  const MessagePtr lighter = proposal != nullptr ? deferred_.defer(*proposal) : nullptr;
  return lighter != nullptr ? lighter : message;
}

// Returns the part of a message that is worth a signature check. A Byzantine replica may send a view-change for every
// view, each with thousands of genuine old certificates. The header alone shows that a replica asks for a view. The
// body matters only if this replica is in that view or is changing to it. So this replica checks one body per signer
// and view, and only after f+1 others or its own timer brought it to that view.
MessagePtr PbftEngine::part_to_verify(MessagePtr message) const {
  if (const auto* body = as<BatchBody>(*message, MessageKind::batch_body)) {
    const MessagePtr proposal = catch_up_.as_proposal(*body);
    return proposal != nullptr ? proposal : message;
  }
  const auto* const proposal = as<PrePrepare>(*message, MessageKind::pre_prepare);
  if (proposal != nullptr && !proposal->deferred_signatures.empty())  // only in a simulation, where nothing is encoded
    return std::make_shared<PrePrepare>(proposal->header, proposal->batch);

  const auto* const m = as<ViewChange>(*message, MessageKind::view_change);
  if (m == nullptr || mutant(Mutant::bodies_unasked)) return message;
  const bool is_resignation = m->sender() == view_.primary() && m->view() > view_.number() && !view_.is_changing();
  const bool hands_over_here = is_resignation && mode_.may_sign() && config_.primary_of(m->view()) == config_.self;
  if ((m->view() == view_.number() || hands_over_here) && !fault_detector_.has_sent_bad_body(m->sender()))
    return message;
  return std::make_shared<ViewChangeHeader>(m->header);
}

std::optional<RejectReason> PbftEngine::refusal_of(const Message& message) const {
  const auto* const m = dynamic_cast<const PbftMessage*>(&message);
  if (m == nullptr) return RejectReason::unexpected_message;
  if (m->sender() == config_.self) return rollback_.refusal(*m);
  if (const auto reason = refusal_of_header(*m, config_)) return reason;

  using enum MessageKind;
  switch (m->kind()) {
    case pre_prepare: {
      const auto& proposal = static_cast<const PrePrepare&>(*m);
      if (deferred_.is_recheck(proposal)) return std::nullopt;
      if (const auto reason = normal_case_.refusal(proposal)) return reason;
      return early_.refusal(proposal);
    }
    case prepare: return normal_case_.refusal(static_cast<const Prepare&>(*m));
    case commit: return normal_case_.refusal(static_cast<const Commit&>(*m));
    case checkpoint: return checkpoints_.refusal(static_cast<const Checkpoint&>(*m));
    case stable_checkpoint: return checkpoints_.refusal(static_cast<const StableCheckpoint&>(*m));
    case view_change:
    case view_change_header:
      return view_change_protocol_.refusal_of_view_change(static_cast<const StatementMessage&>(*m));
    case new_view: {
      const auto& proposed = static_cast<const NewView&>(*m);
      if (const auto reason = view_change_protocol_.refusal(proposed)) return reason;
      // Even a signer of invalid bodies may send a valid new-view. Check it only once a peer has entered its view.
      const bool is_doubted =
          fault_detector_.has_sent_bad_body(m->sender()) && !peers_.has_any_entered(proposed.view());
      return is_doubted ? std::optional(RejectReason::known_evidence) : std::nullopt;
    }
    case MessageKind::status: return std::nullopt;
    case relayed_request: return admit(*static_cast<const RelayedRequest&>(*m).request);
    case batch_body: return catch_up_.refusal(static_cast<const BatchBody&>(*m));
    case decided_slot: return catch_up_.refusal(static_cast<const DecidedSlot&>(*m));
    case proof: return fault_detector_.refusal(static_cast<const Proof&>(*m));
    default: return RejectReason::unexpected_message;
  }
}

// Whether a message that was just handled would now be refused, so that its sender cannot repeat it at no cost.
bool PbftEngine::is_single_use(const Message& message) const {
  if (!refusal_of(message)) return false;
  const auto* const proposal = as<PrePrepare>(message, MessageKind::pre_prepare);
  if (proposal != nullptr && deferred_.was_last_recheck(*proposal)) return false;
  // A Byzantine replica can make any number of different valid messages of these kinds.
  const MessageKind kind = message.kind();
  return kind != MessageKind::checkpoint && kind != MessageKind::view_change_header && kind != MessageKind::proof;
}

}  // namespace breakwater::pbft
