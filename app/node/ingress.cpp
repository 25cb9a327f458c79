// The node's gate: what happens to each frame, from its arrival to the replica.
#include <algorithm>

#include "app/node/node.hpp"

namespace breakwater {

// Link faults spare the operator's queries and fault settings. Otherwise a cut could not be healed.
void Node::on_client_link(const FromClient& from, ByteView frame) {
  LinkFaults& links = parts_.host.links();
  const auto is_request = [&] {
    const auto decoded = decode_client_frame(frame);
    return decoded && std::holds_alternative<RequestPtr>(*decoded);
  };
  if (links.is_faulty(LinkFaults::Direction::from_clients) && (decode_hint_frame(frame) || is_request()))
    return links.hold(LinkFaults::Direction::from_clients, from, frame, parts_.clocks.steady());
  on_arrival(Principal::of(from.client), frame, from.route);
}

// Hints skip the admission queue. An echo must not measure a queue, and a request authenticator must arrive before its
// proposal is checked.
void Node::on_hint(const Principal& principal, const Hint& hint, const ClientRoute& route) {
  constexpr std::size_t kMinPenaltyBytes = 4096;
  const Echo* const echo = std::get_if<Echo>(&hint);
  if (principal.is_replica) {
    const ReplicaId peer(principal.id);
    if (parts_.host.links().is_cut(peer)) return;
    if (echo == nullptr || !timing_estimator_.take(peer, *echo, parts_.clocks.steady())) {
      transport().penalize(peer, kMinPenaltyBytes);
      return replica_.count_rejected(RejectReason::throttled);
    }
    if (echo->state && quorums_.has(peer)) states_.heard(peer, *echo->state, replica_.executed());
    if (!echo->is_answer)
      parts_.host.message_sender().send_frame(peer, encode_frame(Echo{echo->sent, true, states_.latest_root()}));
    return;
  }
  // The transport admits only the connections of the key that the host knows.
  const auto client = parts_.host.clients().find(ClientId(principal.id));
  if (client != parts_.host.clients().end()) {
    if (echo != nullptr) {
      parts_.host.message_sender().send_frame(route, encode_frame(Echo{echo->sent, true}));
    } else {
      const RequestAuth& request_auth = std::get<RequestAuth>(hint);
      parts_.host.routes().asked(client->first, request_auth.number, route);  // the client may have several processes
      if (replica_.add_request_auth(client->first, client->second.version, request_auth)) return;
    }
  }
  transport().penalize(ClientId(principal.id));
}

void Node::on_arrival(const Principal& principal, ByteView frame, ClientRoute route) {
  if (awaits_faults_ && principal.is_replica) return;
  if (const std::optional<Hint> hint = decode_hint_frame(frame)) return on_hint(principal, *hint, route);
  // The others cannot know that this member has not reached the reconfiguration yet, so their votes get no penalty.
  if (principal.is_replica && !votes() && !is_chain_frame(frame) && !is_transfer_frame(frame)) return;
  const std::uint64_t now = nanoseconds(parts_.clocks.steady().time_since_epoch());
  auto reason = admission_queue_.refusal(principal, frame.size(), now);
  if (reason && !principal.is_replica) transport().penalize(ClientId(principal.id));
  const std::size_t expected = admission_queue_.bytes_of(principal) + frame.size();
  if (!reason) {
    reason = admission_queue_.push(principal, {Bytes(frame.begin(), frame.end()), std::move(route)}, frame.size(), now);
  }
  // A full queue may have dropped the input of another sender instead.
  const std::size_t lost = expected - admission_queue_.bytes_of(principal);
  if (lost > 0 && principal.is_replica) transport().penalize(ReplicaId(principal.id), lost);
  if (reason) replica_.count_rejected(*reason);
}

void Node::on_replica_frame(ReplicaId from, ByteView frame) {
  if (parts_.host.links().is_cut(from)) {
    return replica_.count_rejected(RejectReason::partitioned);
  }
  last_heard_[from] = parts_.clocks.steady();
  const std::expected<MessagePtr, RejectReason> message = parts_.host.adapter().decode(frame, from);
  if (!message) return replica_.count_rejected(message.error());
  // A liar's own lies come back to it. They are not in its store, but that does not make the store an old copy.
  const bool is_own = (*message)->sender() == parts_.self;
  if (is_own && votes() && parts_.host.may_have_lied()) return replica_.count_rejected(RejectReason::from_self);
  if (bootstrap_) {
    if ((*message)->sender() == from) bootstrap_->heard(**message);
    return;
  }
  if (handle_chain_frame(from, **message)) return;
  parts_.metrics.note_vote(from, **message);  // the engine admits no vote that comes after the decision
  const std::expected<MessagePtr, RejectReason> admitted = replica_.admit(*message, from);
  if (!admitted) return replica_.count_rejected(admitted.error());
  if ((*message)->sender() == from) parts_.metrics.note_proposal(**message);
  submit(Principal::of(from), *admitted, frame.size());
}

bool Node::handle_chain_frame(ReplicaId from, const Message& message) {
  if (const auto* vote = chain_body<EndVote>(message)) was_submitted_ = parts_.reconfigurator.take(from, *vote);
  else if (const auto* answer = chain_body<ChainResponse>(message))
    was_submitted_ = parts_.reconfigurator.take(*answer);
  else return false;
  peer_was_heard_ |= was_submitted_;
  return true;
}

void Node::on_client_frame(const FromClient& from, ByteView frame) {
  if (const auto taken = chain_service_.take(from, frame); taken != ChainService::Taken::no) {
    was_submitted_ = taken == ChainService::Taken::useful;
    if (!was_submitted_) transport().penalize(from.client);
    return;
  }
  std::expected<ClientFrame, RejectReason> decoded =
      decode_client_frame(frame, [&](const RequestHead& request) { return refusal_of(from, request); });
  if (!decoded) {
    transport().penalize(from.client);
    if (decoded.error() == RejectReason::client_window_full)
      penalize(Principal::of(from.client), std::chrono::nanoseconds(kOverflowPenalty), frame.size());
    return replica_.count_rejected(decoded.error());
  }
  if (const auto* query = std::get_if<StatusQuery>(&*decoded)) {
    transport().penalize(from.client);
    return on_status_query(from, *query);
  }
  if (const auto* faults = std::get_if<SetLinkFaults>(&*decoded)) return on_set_link_faults(from, *faults);
  if (const auto* faults = std::get_if<SetFaults>(&*decoded)) return on_set_faults(from, *faults);
  submit(Principal::of(from.client), std::move(std::get<RequestPtr>(*decoded)), frame.size());
}

std::optional<RejectReason> Node::refusal_of(const FromClient& from, const RequestHead& request) {
  if (request.client != from.client) return RejectReason::sender_mismatch;
  // Record the route even if the request is already pending, because the client may have reconnected.
  parts_.host.routes().asked(from.client, request.number, from.route);
  if (bootstrap_ || awaits_faults_) return RejectReason::overloaded;  // the client asks again
  return replica_.admit(request);
}

// Threads check only requests and proposals, which have nearly all signatures. Any other message may come from several
// peers at once. If it waited for a thread, its copies would be admitted too, and correct peers would be charged.
void Node::submit(const Principal& principal, VerificationPool::Input input, std::size_t bytes) {
  was_submitted_ = true;
  const auto* message = std::get_if<MessagePtr>(&input);
  // A proposal takes only a free thread, so that a liar cannot pile up copies that were all admitted.
  const bool is_for_threads = message == nullptr ? pool_->has_threads()
                                                 : (*message)->name() == "pre-prepare" &&
                                                       pool_->pending() < parts_.host.latest().protocol.verify_threads;
  if (!is_for_threads) return on_checked({principal, pool_->check(principal, std::move(input)), bytes, {}});
  if (const auto reason = pool_->submit(principal, std::move(input), bytes)) replica_.count_rejected(*reason);
}

void Node::on_checked(VerificationPool::Done done) {
  // A liar's copy may overtake a correct primary's proposal, so the sender gets no penalty for the thread's time.
  // At most one copy for each thread is exempt in this way.
  const auto* message = std::get_if<Authenticated>(&done.result);
  const bool is_late = pool_->has_threads() && message != nullptr && message->good && !replica_.admit(**message->good);
  const bool is_about_slots =
      message != nullptr && message->good && (**message->good)->relayed_client_request() == nullptr;
  const bool was_useful = step(done.principal, std::move(done.result)) && !is_late;
  const Clock::duration cost = (is_late ? Clock::duration() : done.cost) + charge(done.principal);
  if (!was_useful) penalize(done.principal, cost, done.bytes);
  else if (is_about_slots) timing_estimator_.slot_cost().worked_on_slots(cost);
}

// Returns whether the input was useful (core/admission/penalty_meter.hpp).
bool Node::step(const Principal& principal, VerificationPool::Result result) {
  if (auto* message = std::get_if<Authenticated>(&result)) {
    if (message->dropped && proves_fault(*message->dropped)) on_fault(principal);
    peer_was_heard_ |= message->good && (**message->good)->relayed_client_request() == nullptr;
    return replica_.step(std::move(*message));
  }
  auto& request = std::get<VerificationPool::RequestResult>(result);
  if (request) {
    const Timing timing = timing_estimator_.timing(charged_to_);
    if (timing.is_high_latency())
      wake_at_ = std::min(wake_at_, charged_to_ + std::chrono::microseconds(timing.slot_gap));
    return replica_.request(std::move(*request));
  }
  if (proves_fault(request.error())) on_fault(principal);
  replica_.count_rejected(request.error());
  return false;
}

void Node::on_fault(const Principal& principal) {
  const std::size_t dropped =
      admission_queue_.fault(principal, nanoseconds(parts_.clocks.steady().time_since_epoch())) +
      pool_->drop(principal);
  count_throttled(dropped);
}

void Node::count_throttled(std::size_t dropped) {
  for (std::size_t i = 0; i < dropped; ++i) replica_.count_rejected(RejectReason::throttled);
}

bool Node::may_inject_faults(ClientId client) const {
  return parts_.cluster.fault_injection && parts_.host.has_role(client, ClientRole::operator_role);
}

// A status report confirms the change.
void Node::on_set_faults(const FromClient& from, const SetFaults& faults) {
  if (!may_inject_faults(from.client)) return replica_.count_rejected(RejectReason::not_permitted);
  if (const auto done = parts_.host.set_faults(faults); !done) return replica_.count_rejected(done.error());
  if (faults.scenario) awaits_faults_ = false;
  report_.reset();
  on_status_query(from, StatusQuery{false});
}

void Node::on_set_link_faults(const FromClient& from, const SetLinkFaults& faults) {
  if (!may_inject_faults(from.client)) return replica_.count_rejected(RejectReason::not_permitted);
  if (LinkFaults& links = parts_.host.links(); links.set(faults)) {
    parts_.log.warn("*** FAULT INJECTION: cut links to [{}], slow or lossy links to [{}]{} ***",
                    listed(links.peers(true)), listed(links.peers(false)),
                    faults.clients.value_or(LinkFault{}) != LinkFault{} ? ", faulty links to clients" : "");
  }
  report_.reset();
  on_status_query(from, StatusQuery{false});
}

void Node::on_status_query(const FromClient& from, const StatusQuery& query) {
  parts_.host.routes().wants_silence(from.client, from.route, query.silence, query.session);
  const bool is_rate_limited = query.with_state_digest && !parts_.host.has_role(from.client, ClientRole::operator_role);
  StatusReport& report = is_rate_limited ? recent_report_with_digest() : report_of_this_tick(query.with_state_digest);
  report.last_request = RequestNumber(
      std::max(replica_.last_position(from.client, query.session), parts_.host.latest().protocol.lowest_request));
  // Events show bookings, and a writer may not see those of the others.
  const bool may_watch = parts_.host.has_role(from.client, ClientRole::operator_role) ||
                         parts_.host.has_role(from.client, ClientRole::reader);
  report.events = query.events && may_watch ? trace_buffer_.read(*query.events, replica_.executed()) : "";
  transport().reply(from.route, encode_frame(report));
}

// A digest hashes all changed leaves. Clients other than operators get at most 5 % of a replica's time for it.
StatusReport& Node::recent_report_with_digest() {
  const Clock::time_point begun = parts_.clocks.steady();
  if (begun < next_digest_) return digest_report_;
  digest_report_ = report_of_this_tick(true);
  next_digest_ = begun + std::min<Clock::duration>(20 * (parts_.clocks.steady() - begun), std::chrono::seconds(1));
  return digest_report_;
}

StatusReport& Node::report_of_this_tick(bool with_state_digest) {
  if (report_ && (!with_state_digest || report_->state_digest != Digest{})) return *report_;
  report_ = make_status_report(sources_, engine_status(), with_state_digest);
  report_->unheard = unheard();
  states_.report(*report_);
  report_->counters.emplace_back("first_event", trace_buffer_.first());
  const Timing timing = timing_estimator_.timing(parts_.clocks.steady());
  report_->counters.emplace_back("quorum_round_trip_us", timing.round_trip);
  report_->counters.emplace_back("slot_gap_us", timing.slot_gap);
  return *report_;
}

}  // namespace breakwater
