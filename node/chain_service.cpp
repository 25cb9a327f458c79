#include "node/chain_service.hpp"

#include "net/codec/transfer.hpp"
#include "replica/reconfig/codec/codec.hpp"
#include "replica/replica.hpp"

namespace breakwater {

bool ChainService::take(const FromClient& from, ByteView frame) {
  if (is_chain_frame(frame)) {
    const auto body = decode_chain_frame(frame);
    body ? take(from, *body) : refuse(body.error());
  } else if (is_transfer_frame(frame)) {
    take_state_request(from, frame);
  } else if (from.client > kLastClient) {
    refuse(RejectReason::not_permitted);
  } else if (parts_.reconfigurator.member_role() == MemberRole::leaves) {
    const Chain& chain = parts_.reconfigurator.chain();
    take(from, ChainRequest{chain.entry_with_key(parts_.host.address()->transport_key)->name});
  } else {
    return false;
  }
  return true;
}

void ChainService::take_state_request(const FromClient& from, ByteView frame) {
  const auto message = decode_transfer_frame(frame);
  if (!message) return refuse(message.error());
  const auto* const request = dynamic_cast<const StateRequest*>(message->get());
  if (request == nullptr) return refuse(RejectReason::unexpected_message);
  if (!request->wants.empty()) count_newcomer_request(from.client);
  take_from_learner(from, [&](ReplicaId as) {
    auto renamed = std::make_shared<StateRequest>(as, request->id, request->checkpoint, request->part, request->wants);
    renamed->window = request->window;
    return renamed;
  });
}

void ChainService::take(const FromClient& from, const ChainMessage::Body& body) {
  if (const auto* request = std::get_if<CatchUpRequest>(&body)) {
    if (request->window > 0 && request->after.plus(kUsualLagSlots) < parts_.reconfigurator.participant().executed())
      count_newcomer_request(from.client);
    return take_from_learner(from, [&](ReplicaId as) { return std::make_shared<ChainMessage>(as, body); });
  }
  ChainMessage::Body answer;
  if (const auto* about_chain = std::get_if<ChainRequest>(&body)) {
    answer = parts_.reconfigurator.answer(*about_chain);
  } else if (const auto* question = std::get_if<GroupQuery>(&body); question != nullptr && from.client <= kLastClient) {
    const bool is_operator = parts_.host.has_role(from.client, ClientRole::operator_role);
    auto report = parts_.reconfigurator.answer(is_operator ? *question : GroupQuery{question->with_clients});
    if (!report) return;
    if (is_operator && question->with_next_keys) note_refused_keys(*report);
    report->catch_up_requests = catch_up_requests_;
    answer = std::move(*report);
  } else {
    return refuse(RejectReason::not_permitted);
  }
  parts_.host.message_sender().send_frame(from.route, encode_chain_frame(answer));
}

// Gives a learner's request to the replica. Other clients may not: the log shows all bookings, and is costly to send.
void ChainService::take_from_learner(const FromClient& from, const std::function<MessagePtr(ReplicaId as)>& message) {
  if (!is_learner_only(from.client) && !parts_.host.has_role(from.client, ClientRole::reader) &&
      !parts_.host.has_role(from.client, ClientRole::operator_role))
    return refuse(RejectReason::not_permitted);
  const ReplicaId as = parts_.host.message_sender().learner_at(from);
  Participant& replica = parts_.reconfigurator.participant();
  const auto admitted = replica.admit(message(as));
  if (!admitted) return refuse(admitted.error());
  replica.step(ChannelAuthenticator().authenticate(*admitted, as));
}

// Counts the catch-up requests of a replica that is about to join. It has no port yet, so only these show its progress.
void ChainService::count_newcomer_request(ClientId learner) {
  if (learner >= kFirstNewcomer && learner < kFirstNewcomer.plus(Quorums::kIdLimit))
    ++catch_up_requests_[ReplicaId(learner.value - kFirstNewcomer.value)];
}

// Logs why this replica offers no next keys, once for each reason, because an operator asks many times for one change.
void ChainService::note_refused_keys(const GroupReport& report) {
  const std::string why = report.next_keys ? "" : report.why_not_ready;
  if (std::exchange(why_no_keys_, why) != why && !why.empty())
    parts_.log.warn("this replica gives no keys for the next configuration: {}", why);
}

void ChainService::refuse(RejectReason reason) { parts_.reconfigurator.participant().count_rejected(reason); }

// A change may replace every member that this replica knows. Then only those that the approved plan adds can tell it
// that the change has happened. They get no more trust than anybody else: only an end certificate counts.
void ChainService::ask_planned_members(Clock::time_point now) {
  const Chain& chain = parts_.reconfigurator.chain();
  const Replica* const replica = parts_.reconfigurator.replica();
  const PlannedChange* const plan = replica == nullptr ? nullptr : replica->group().plan();
  if (plan == nullptr || plan->ends != chain.latest().name) return planned_discovery_.stop();

  Configuration added = plan->next;
  for (const auto& [id, known] : chain.latest().configuration.replicas) {
    std::erase_if(added.replicas, [&](const auto& planned) {
      return !known.is_vacant() && planned.second.host == known.host && planned.second.client_port == known.client_port;
    });
  }
  if (added.replicas.empty()) return planned_discovery_.stop();
  if (!planned_discovery_.is_running() || added != planned_) planned_discovery_.start(chain, planned_ = added, now);
}

void ChainService::tick() {
  const Clock::time_point now = parts_.clocks.steady();
  Reconfigurator& reconfigurator = parts_.reconfigurator;
  const std::size_t reached =
      parts_.host.transport().open_links().count() + (reconfigurator.member_role() == MemberRole::votes ? 1 : 0);
  // Keep asking at the end of the latest known configuration. A liar may have sent its end vote to one member only,
  // which has moved on. A learner may have missed the announcement, and its links to members that leave stay open.
  const bool waits_at_reconfiguration = reconfigurator.replica() != nullptr &&
                                        reconfigurator.replica()->group().end() &&
                                        reconfigurator.chain_entry().name == reconfigurator.chain().latest().name;
  if (reached >= parts_.host.latest().quorums().live_quorum() && !waits_at_reconfiguration) reset_discovery();
  if (!any_discovery_.is_running() && now - reached_quorum_at_ >= Discovery::kAfter)
    any_discovery_.start(reconfigurator.chain(), now);
  if (any_discovery_.is_running()) ask_planned_members(now);
  if (!member_discovery_.is_running() && reconfigurator.member_role() == MemberRole::leaves)
    member_discovery_.start(reconfigurator.chain(), now);

  using enum ReplicaLinks::Outcome;
  for (Discovery* const discovery : {&any_discovery_, &planned_discovery_}) {
    discovery->poll(now, {}, [&](ReplicaId, const ChainResponse& answer) {
      return reconfigurator.take(answer) ? progress : no_progress;
    });
  }
  member_discovery_.poll(now, {}, [&](ReplicaId from, const ChainResponse& answer) {
    return reconfigurator.take(answer, from) ? progress : no_progress;
  });
}

}  // namespace breakwater
