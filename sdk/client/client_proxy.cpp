#include "sdk/client/client_proxy.hpp"

#include <algorithm>

#include "core/timing.hpp"
#include "crypto/batch.hpp"
#include "sdk/client/receipts.hpp"

namespace breakwater {

namespace {
constexpr auto kFirstPause = std::chrono::milliseconds(250);
// After this many times the usual latency, assume that a replica that should order or answer may have stopped.
constexpr int kUsualLatencies = 3;
constexpr auto kShortestPause = std::chrono::milliseconds(50);
// Slow answers mean a busy group. Sending each request to all replicas would slow it further.
constexpr auto kBusyPause = std::chrono::milliseconds(500);
constexpr auto kMuchLater = std::chrono::milliseconds(10);  // late: twice the first reply's latency plus this
constexpr auto kLongestPause = std::chrono::milliseconds(4000);
constexpr auto kLeaderSearchPause = std::chrono::milliseconds(100);  // between two searches for the leader
constexpr auto kReceiptPause = std::chrono::milliseconds(100);  // before replicas are asked again for signed replies

constexpr auto kBetweenEchoes = std::chrono::milliseconds(500);
constexpr int kRoundTripsOfRequest = 3;  // PBFT needs two and a half

std::uint64_t microseconds_of(ClientProxy::Clock::time_point time) {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count());
}

// True if two replies to one request say the same.
bool agree(const Reply& a, const Reply& b) {
  return a.status == b.status && a.request == b.request && a.sequence == b.sequence && a.results == b.results;
}
}  // namespace

ClientProxy::ClientProxy(ClientIdentity identity, std::unique_ptr<RoutingPolicy> routing_policy,
                         ClientTransport& transport, Signer& signer)
    : identity_(identity),
      routing_policy_(std::move(routing_policy)),
      quorums_(routing_policy_->quorums()),
      repliers_(quorums_),
      transport_(transport),
      signer_(signer) {}

void ClientProxy::want_receipts(const Roster& roster, const SignatureChecker& checker, Clock::duration timeout,
                                std::optional<Signers> signers) {
  if (!signers) signers = {SequenceNumber(0), quorums_.weak};
  receipts_wanted_.erase(signers->base);
  receipts_wanted_.emplace(signers->base, ReceiptsWanted{roster, checker, timeout, signers->needed});
}

const ClientProxy::ReceiptsWanted* ClientProxy::receipt_for(const Reply& agreed) const {
  const auto later = receipts_wanted_.lower_bound(std::max(agreed.sequence, SequenceNumber(1)));
  if (later == receipts_wanted_.begin()) return nullptr;
  const ReceiptsWanted& wanted = std::prev(later)->second;
  return wanted.signers > 0 ? &wanted : nullptr;
}

// Replies of two configurations must never be counted together: each may have its own liars.
void ClientProxy::follow(std::unique_ptr<RoutingPolicy> routing_policy, Clock::time_point now) {
  routing_policy_ = std::move(routing_policy);
  quorums_ = routing_policy_->quorums();
  repliers_ = ReplierSelector(quorums_);
  routes_ = {};
  claimed_views_.clear();
  round_trips_ = {};
  next_echo_ = {};
  announce();
  for (auto& [number, pending] : pending_) {
    sign_and_encode(pending);
    pending.replies.clear();
    pending.route = Route::all;
    pending.pause = kShortestPause / 2;
    broadcast_request(pending, now);
  }
}

void ClientProxy::sign_and_encode(Pending& pending) {
  if (routing_policy_->signs_requests()) {
    pending.request.signature = signer_.sign(request_statement(identity_.cluster, pending.request));
  }
  pending.frame = encode_frame(pending.request);
}

// Returns the highest number that a weak quorum claims or exceeds, or 0 if fewer replicas have made a claim.
template <class Number>
Number ClientProxy::weak_quorum_value(const std::map<ReplicaId, Number>& claimed) const {
  if (claimed.size() < quorums_.weak) return Number(0);
  std::vector<Number> claims;
  claims.reserve(claimed.size());
  for (const auto& [replica, claim] : claimed) claims.push_back(claim);
  std::ranges::sort(claims, std::greater{});
  return claims[quorums_.weak - 1];
}

ViewNumber ClientProxy::current_view() const { return weak_quorum_value(claimed_views_); }

void ClientProxy::announce() {
  last_requests_.clear();
  announce_again();
}

void ClientProxy::announce_again() { send_to_all(encode_frame(StatusQuery{false, false, {}, session_})); }

std::optional<RequestNumber> ClientProxy::spent() const {
  if (last_requests_.size() < quorums_.quorum) return std::nullopt;
  return weak_quorum_value(last_requests_);
}

void ClientProxy::submit(RequestNumber number, const std::vector<Bytes>& commands, Clock::time_point now,
                         Clock::duration timeout, Done done) {
  Pending pending;
  pending.request =
      make_request(identity_.id, number, encode_commands(commands, identity_.nonce, identity_.version), {});
  sign_and_encode(pending);
  pending.done = std::move(done);
  pending.started = now;
  pending.deadline = now + timeout;
  pending.pause = first_pause();
  pending.next_send = now + pending.pause;
  pending.route = routes_.next(quorums_.weak > 1, now);
  measure_round_trip(now);
  queue_request_auth(pending.request, now);
  if (pending.route == Route::all) send_to_all(pending.frame);
  else send_to_leader(pending.frame);
  if (pending.route == Route::helped) send_to_helpers(number, pending.frame);
  note_due(pending);
  pending_.emplace(number, std::move(pending));
}

// A message with one authenticator costs nearly as much as the check that it saves. Over a long distance, they wait a
// quarter of a round trip to go out together, because the proposal takes another half to reach the backups.
void ClientProxy::queue_request_auth(const Request& request, Clock::time_point now) {
  if (!sends_hints_ || !routing_policy_->sends_request_auths()) return;
  if (request_auths_.empty()) request_auths_due_ = now + network_delay_ / (4 * kRoundTripsOfRequest);
  request_auths_.push_back(encode_frame(request_auth_of(request)));
  if (now >= request_auths_due_) send_request_auths();
}

// Only the backups that have returned an echo get them.
void ClientProxy::send_request_auths() {
  const std::optional<ReplicaId> primary = routing_policy_->presumed_leader(current_view());
  for (const ReplicaId id : quorums_.ids()) {
    if (id == primary || !round_trips_.has_answered(id)) continue;
    for (const Bytes& frame : request_auths_) transport_.send(id, frame);
  }
  request_auths_.clear();
}

void ClientProxy::measure_round_trip(Clock::time_point now) {
  if (!sends_hints_ || now < next_echo_) return;
  next_echo_ = now + kBetweenEchoes;
  send_to_all(encode_frame(Echo{microseconds_of(now)}));
}

ClientProxy::Clock::duration ClientProxy::first_pause() const {
  if (usual_latency_ == Clock::duration::zero()) return kFirstPause + network_delay_;
  const auto pause = std::clamp<Clock::duration>(kUsualLatencies * usual_latency_, kShortestPause + network_delay_,
                                                 kFirstPause + network_delay_);
  // Only the time in queues varies, so the distance does not count twice.
  return std::max(pause, std::min<Clock::duration>(2 * usual_latency_ - network_delay_, kBusyPause + network_delay_));
}

void ClientProxy::receive(Clock::time_point now) {
  transport_.poll(std::chrono::milliseconds(0), [&](ReplicaId from, ByteView frame) {
    if (is_chain_frame(frame)) return handle_chain_frame(from, frame);
    if (const std::optional<Hint> hint = decode_hint_frame(frame)) {
      if (const Echo* echo = std::get_if<Echo>(&*hint)) on_echo(from, *echo, now);
      return;
    }
    auto answer = decode_answer_frame(frame);
    if (!answer) return;  // ignore a malformed answer
    if (Reply* reply = std::get_if<Reply>(&*answer)) {
      on_reply(from, std::move(*reply), now);
    } else if (const auto* report = std::get_if<StatusReport>(&*answer); report != nullptr && report->replica == from) {
      claimed_views_[from] = report->view;
      last_requests_[from] = report->last_request;
      if (routing_policy_->heard(from, *report)) redirect();
    }
  });
}

void ClientProxy::on_echo(ReplicaId from, const Echo& echo, Clock::time_point now) {
  round_trips_.returned(from, echo.sent, microseconds_of(now));
  const Timing timing{.round_trip = round_trips_.to_quorum(quorums_, quorums_.n, microseconds_of(now))};
  network_delay_ = std::chrono::microseconds(timing.is_high_latency() ? kRoundTripsOfRequest * timing.round_trip : 0);
}

void ClientProxy::handle_chain_frame(ReplicaId from, ByteView frame) {
  const auto body = decode_chain_frame(frame);
  if (!body) return;
  if (const auto* reconfigurations = std::get_if<ChainResponse>(&*body);
      reconfigurations != nullptr && on_reconfigurations)
    on_reconfigurations(*reconfigurations);
  if (const auto* report = std::get_if<GroupReport>(&*body); report != nullptr && on_report) on_report(from, *report);
}

void ClientProxy::on_reply(ReplicaId from, Reply reply, Clock::time_point now) {
  // The connection says who answers; a replica speaks for itself only.
  if (reply.replica != from || reply.client != identity_.id) return;
  claimed_views_[from] = reply.view;
  repliers_.heard(from);
  if (routing_policy_->heard(from, reply)) redirect();
  const auto it = pending_.find(reply.number);
  if (it == pending_.end()) return;
  Pending& pending = it->second;
  const bool is_outcome = reply.status != ReplyStatus::overloaded && reply.status != ReplyStatus::redirected;
  if (reply.request != pending.request.digest || !is_outcome) return;
  const auto previous = pending.replies.find(from);
  // A restarted replica may repeat its reply without the proof. Keep the earlier reply, which has the proof.
  const bool adds_nothing = previous != pending.replies.end() && agree(previous->second, reply) &&
                            previous->second.signed_reply && !reply.signed_reply;
  if (adds_nothing) return;
  if (!pending.first_reply) pending.first_reply = now;
  const Reply last = pending.replies.insert_or_assign(from, std::move(reply)).first->second;
  if (conclude(pending, last, now)) {
    pending_.erase(it);
  } else if (!pending.outcome && repliers_.has_choice() && pending.replies.size() >= quorums_.weak) {
    broadcast_request(pending, now);  // the chosen replicas have answered, but they disagree
  }
}

// Returns true if the request is finished and its outcome was reported.
bool ClientProxy::conclude(Pending& pending, const Reply& last, Clock::time_point now) {
  if (pending.outcome ? !agree(last, pending.agreed) : !is_agreed(pending, last, now)) return false;
  if (receipt_for(pending.agreed) != nullptr && pending.outcome->status == ReplyStatus::executed) {
    try_make_receipt(pending);
    if (!pending.outcome->receipt) return false;
  }
  pending.done(*pending.outcome);
  return true;
}

// True if a weak quorum of distinct replicas say the same. At least one of them is correct.
bool ClientProxy::is_agreed(Pending& pending, const Reply& last, Clock::time_point now) {
  Outcome outcome;
  for (const auto& [replica, reply] : pending.replies) {
    if (agree(reply, last)) outcome.replicas.push_back(replica);
  }
  if (outcome.replicas.size() < quorums_.replies_needed()) return false;
  outcome.number = pending.request.number;
  outcome.status = last.status;
  outcome.view = current_view();
  outcome.sequence = last.sequence;
  outcome.results = last.results;
  outcome.latency = std::chrono::duration_cast<std::chrono::microseconds>(now - pending.started);
  learn_from(pending, now);
  pending.outcome = std::move(outcome);
  pending.agreed = last;
  evaluate_repliers(pending, now);
  if (const ReceiptsWanted* const wanted = receipt_for(last)) {
    pending.deadline = std::min(pending.deadline, now + wanted->timeout);
    pending.pause = kReceiptPause;
    pending.next_send = now + pending.pause;
    note_due(pending);
  }
  return true;
}

// Sending to all replicas helped if the answer then took about its usual time. If the answer came much sooner, it was
// already on its way and the group is just busy.
void ClientProxy::learn_from(const Pending& pending, Clock::time_point now) {
  const Clock::duration took = now - pending.broadcast_at.value_or(pending.started);
  const bool has_helped = pending.broadcast_at && took >= usual_latency_ / 2;
  using enum RouteMonitor::Help;
  routes_.record_outcome(pending.route,
                         has_helped             ? needed
                         : pending.broadcast_at ? unclear
                                                : none,
                         now - pending.started);
  if (pending.route == Route::alone && !pending.broadcast_at) last_served_ = {pending.request.number, now};
  const bool waited_for_one = now - *pending.first_reply > *pending.first_reply - pending.started + kMuchLater;
  // Ignore a latency that our own pause, a new view or a liar caused. One below the usual latency always counts.
  if (has_helped || (waited_for_one && took > usual_latency_)) return;
  const int weight = took > usual_latency_ ? 8 : 32;  // answers come in bursts, some for requests that were just sent
  usual_latency_ += usual_latency_ == Clock::duration::zero() ? took : (took - usual_latency_) / weight;
}

// One of the agreeing replicas is correct, so a replica that answered differently is wrong.
void ClientProxy::evaluate_repliers(const Pending& pending, Clock::time_point now) {
  for (const auto& [replica, reply] : pending.replies) {
    if (!agree(reply, pending.agreed)) repliers_.suspect(replica);
  }
  // Over distance, the fastest replies come from whichever replicas are near. Waiting for chosen ones can cost more
  // than a round trip, so all answer.
  if (network_delay_ > Clock::duration::zero()) {
    if (!repliers_.has_choice()) return;
    repliers_.want_all();
    return announce_repliers();
  }
  const bool wants_all = repliers_.completed(pending.agreed.replica, {pending.started, *pending.first_reply, now});
  if (repliers_.agreed(routing_policy_->presumed_leader(current_view())) || wants_all) announce_repliers();
}

// Called when an outcome or a receipt is late, or when the answers disagree.
void ClientProxy::broadcast_request(Pending& pending, Clock::time_point now) {
  if (!pending.outcome && repliers_.has_choice()) {
    for (const ReplicaId replica : quorums_.ids()) {
      if (repliers_.is_wanted(replica) && !pending.replies.contains(replica)) repliers_.suspect(replica);
    }
    repliers_.want_all();
    announce_repliers();
    pending.pause = kFirstPause / 2;
  }
  if (!pending.outcome && !pending.broadcast_at) pending.broadcast_at = now;
  send_to_all(pending.frame);
  pending.pause = std::max(network_delay_, std::min<Clock::duration>(pending.pause * 2, kLongestPause));
  pending.next_send = now + pending.pause;
  note_due(pending);
}

// Lower request numbers are ordered first. While their answers keep coming, this request is not late, and sending it to
// all replicas would only slow the group. A liar can gain at most kBusyPause from this.
void ClientProxy::defer_retry_on_progress(Pending& pending) const {
  const auto& [number, at] = last_served_;
  if (pending.broadcast_at) return;
  pending.next_send =
      std::max(pending.next_send, pending.started + network_delay_);  // the distance may have been unknown
  if (pending.first_reply || number > pending.request.number) return;
  pending.next_send =
      std::max(pending.next_send, std::min(at + pending.pause, pending.started + kBusyPause + network_delay_));
}

// Records the earliest time at which drive() has work to do.
void ClientProxy::note_due(const Pending& pending) {
  next_due_ = std::min({next_due_, pending.next_send, pending.deadline});
}

void ClientProxy::announce_repliers() {
  for (const ReplicaId id : quorums_.ids()) {
    transport_.send(id, encode_frame(StatusQuery{false, !repliers_.is_wanted(id), {}, session_}));
  }
}

void ClientProxy::try_make_receipt(Pending& pending) const {
  std::vector<Reply> agreeing;
  for (const auto& [replica, reply] : pending.replies) {
    if (agree(reply, pending.agreed)) agreeing.push_back(reply);
  }
  pending.outcome->replicas.clear();
  for (const Reply& reply : agreeing) pending.outcome->replicas.push_back(reply.replica);
  const ReceiptsWanted& wanted = *receipt_for(pending.agreed);
  const std::vector<Reply> proved = with_good_proof(agreeing, wanted.roster, wanted.checker);
  pending.outcome->signed_replies = proved.size();
  pending.outcome->receipt = make_receipt(pending.request, proved, wanted.signers, wanted.roster);
}

void ClientProxy::drive(Clock::time_point now) {
  if (!request_auths_.empty() && now >= request_auths_due_) send_request_auths();
  if (!pending_.empty() && routing_policy_->is_searching_leader() && now >= next_leader_search_) {
    send_to_all(encode_frame(StatusQuery{false, false, {}, session_}));
    next_leader_search_ = now + kLeaderSearchPause;
  }
  if (now < next_due_) return;
  next_due_ = Clock::time_point::max();
  std::vector<RequestNumber> given_up;
  for (auto& [number, pending] : pending_) {
    defer_retry_on_progress(pending);
    if (now >= pending.deadline) {
      given_up.push_back(number);
    } else if (now >= pending.next_send) {
      broadcast_request(pending, now);
    } else {
      note_due(pending);
    }
  }
  for (const RequestNumber number : given_up) {
    const auto node = pending_.extract(number);
    if (node.mapped().outcome) {  // the outcome is known, but no receipt came
      node.mapped().done(*node.mapped().outcome);
      continue;
    }
    routes_.record_outcome(node.mapped().route, RouteMonitor::Help::needed, now - node.mapped().started);
    Outcome unknown;
    unknown.number = number;
    unknown.view = current_view();
    unknown.latency = std::chrono::duration_cast<std::chrono::microseconds>(now - node.mapped().started);
    node.mapped().done(unknown);
  }
}

void ClientProxy::send_to_leader(const Bytes& frame) {
  const std::optional<ReplicaId> choice = routing_policy_->presumed_leader(current_view());
  if (!choice) return send_to_all(frame);
  transport_.send(*choice, frame);
}

// One of f+1 replicas is correct, and orders or relays the request. The backups take turns, because each checks what it
// gets and relays only so much in a tick.
void ClientProxy::send_to_helpers(RequestNumber number, const Bytes& frame) {
  std::vector<ReplicaId> backups = quorums_.ids();
  std::erase(backups, routing_policy_->presumed_leader(current_view()));
  for (std::uint32_t i = 0; i < quorums_.f; ++i) transport_.send(backups[(number.value + i) % backups.size()], frame);
}

void ClientProxy::redirect() {
  for (const auto& [number, pending] : pending_) send_to_leader(pending.frame);
}

void ClientProxy::send_to_all(const Bytes& frame) {
  for (const ReplicaId id : quorums_.ids()) transport_.send(id, frame);
}

}  // namespace breakwater
