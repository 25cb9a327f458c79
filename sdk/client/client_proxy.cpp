// The client's side of the protocol: sends requests, resends them, and accepts a result when enough replicas agree.
#include "sdk/client/client_proxy.hpp"

#include <algorithm>

#include "core/sessions/sessions.hpp"
#include "crypto/batch.hpp"
#include "replica/reconfig/codec/codec.hpp"

namespace breakwater {

namespace {
using Outcome = ReplicaLinks::Outcome;

constexpr auto kLeaderSearchPause = std::chrono::milliseconds(100);  // between two searches for the leader

bool agree(const Reply& a, const Reply& b) {
  return a.status == b.status && a.request == b.request && a.sequence == b.sequence && a.results == b.results;
}

MerklePath path_of(const Reply& reply) { return {reply.path_index, reply.path_leaves, reply.path}; }

// The path must lead from the reply's content to the root. The replica that the reply names must have signed that root.
bool has_good_proof(const Reply& reply, const Roster& roster, const SignatureChecker& checker) {
  if (!reply.signed_reply || reply.status != ReplyStatus::executed) return false;
  const Digest leaf = result_leaf(reply.client, reply.number, reply.request, reply.results);
  if (!merkle_path_leads_to(leaf, path_of(reply), reply.root)) return false;
  const Signatory signer{SignerRole::replica, reply.replica.value};
  return checker.verifies({reply_statement(roster.cluster(), signer, reply.sequence, reply.root), reply.signature});
}

// Returns the receipt with the `signers` lowest-numbered replicas that signed the same root, or nothing if no root has
// enough. The replies in `proved` must have good proofs, agree with each other, and be sorted by replica.
std::optional<Receipt> make_receipt(const Request& request, const std::vector<Reply>& proved, std::size_t signers,
                                    const Roster& roster) {
  std::map<Digest, std::vector<const Reply*>> by_root;
  for (const Reply& reply : proved) by_root[reply.root].push_back(&reply);
  for (const auto& [root, replies] : by_root) {
    if (replies.size() < signers) continue;
    const Reply& one = *replies.front();
    const Statement statement = without_signer(reply_statement(roster.cluster(), {}, one.sequence, root));
    Receipt receipt{request.client, request.number, request.body, one.results.list(), path_of(one), {statement, {}}};
    for (std::size_t i = 0; i < signers; ++i) {
      receipt.replies.entries.push_back({replies[i]->replica, replies[i]->signature});
    }
    return receipt;
  }
  return std::nullopt;
}
}  // namespace

ClientProxy::ClientProxy(ClientIdentity identity, std::unique_ptr<RoutingPolicy> routing_policy, ReplicaLinks& links,
                         Signer& signer)
    : identity_(identity),
      routing_policy_(std::move(routing_policy)),
      quorums_(routing_policy_->quorums()),
      links_(links),
      signer_(signer) {}

void ClientProxy::want_receipts(const Roster& roster, const SignatureChecker& checker, Clock::duration timeout,
                                SequenceNumber base, std::size_t signers) {
  receipts_wanted_.erase(base);
  receipts_wanted_.emplace(base, ReceiptsWanted{roster, checker, timeout, signers});
}

const ClientProxy::ReceiptsWanted* ClientProxy::receipt_for(const Reply& agreed) const {
  const auto later = receipts_wanted_.lower_bound(std::max(agreed.sequence, SequenceNumber(1)));
  if (later == receipts_wanted_.begin()) return nullptr;
  const ReceiptsWanted& wanted = std::prev(later)->second;
  return wanted.signers > 0 ? &wanted : nullptr;
}

// Replies from two configurations must never be counted together, because each may have f Byzantine members.
void ClientProxy::follow(std::unique_ptr<RoutingPolicy> routing_policy, Clock::time_point now) {
  routing_policy_ = std::move(routing_policy);
  quorums_ = routing_policy_->quorums();
  claimed_views_.clear();
  highest_view_ = {};
  auth_sender_.reset();
  announce();
  for (auto& [number, pending] : pending_) {
    sign_and_encode(pending);
    pending.replies.clear();
    pending.proved.reset();
    broadcast(pending);
  }
  timer_.forget_leader(now);
  if (!pending_.empty()) timer_.retry_early(now);  // the members switch at slightly different times
}

void ClientProxy::sign_and_encode(Pending& pending) {
  if (routing_policy_->signs_requests) {
    pending.request.signature = signer_.sign(request_statement(identity_.cluster, pending.request));
  }
  pending.frame = encode_frame(pending.request);
  if (on_request) on_request(pending.request);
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
  claimed_times_.clear();
  announce_again();
}

void ClientProxy::announce_again() {
  is_announced_ = true;
  send_to_all(encode_frame(StatusQuery{false, {}, session_}));
}

std::optional<RequestNumber> ClientProxy::spent(bool has_waited) const {
  const bool trusts_one = has_waited && quorums_.weak == 1;
  if (last_requests_.size() < (trusts_one ? 1 : quorums_.quorum)) return std::nullopt;
  return weak_quorum_value(last_requests_);
}

// The median of a quorum lies between the times of two correct replicas. Of two middle times, this takes the earlier
// one, because a deadline that is too early only costs a second attempt.
AgreedTime ClientProxy::group_time() const {
  std::vector<AgreedTime> times;
  times.reserve(claimed_times_.size());
  for (const auto& [replica, time] : claimed_times_) times.push_back(time);
  std::ranges::sort(times);
  return times[(times.size() - 1) / 2];
}

void ClientProxy::submit(RequestNumber number, const std::vector<Bytes>& commands, Clock::time_point now,
                         Clock::duration timeout, Done done) {
  Pending pending;
  Bytes body = encode_commands(commands, identity_.nonce, identity_.key, take_acknowledgements(number));
  pending.request = make_request(identity_.id, number, std::move(body), {});
  sign_and_encode(pending);
  pending.done = std::move(done);
  pending.started = now;
  pending.deadline = now + timeout;
  next_deadline_ = std::min(next_deadline_, pending.deadline);
  timer_.start(now);
  send_first_time(pending, now);
  pending_.emplace(number, std::move(pending));
}

// Encodes the answered requests as distances below `next`. Skips those too far below it, or in another session.
Bytes ClientProxy::take_acknowledgements(RequestNumber next) {
  Bytes distances;
  for (const RequestNumber number : std::exchange(to_acknowledge_, {})) {
    if (number < next && next.value - number.value <= UINT8_MAX)
      distances.push_back(static_cast<std::uint8_t>(next.value - number.value));
  }
  return distances;
}

void ClientProxy::enable_request_auths(const std::function<std::uint64_t()>& random) {
  if (routing_policy_->sends_request_auths()) auth_sender_.emplace(links_, quorums_, random);
}

void ClientProxy::send_first_time(Pending& pending, Clock::time_point now) {
  const bool goes_to_all = timer_.wants_broadcast(now);
  if (auth_sender_) auth_sender_->send(pending.request, quorums_.in_turn(current_view().value), goes_to_all, now);
  if (goes_to_all) broadcast(pending);
  else send_to_leader(pending);
}

void ClientProxy::receive(Clock::time_point now) {
  links_.poll(now, {}, [this, now](ReplicaId from, ByteView frame) { return on_frame(from, frame, now); });
}

Outcome ClientProxy::on_frame(ReplicaId from, ByteView frame, Clock::time_point now) {
  if (is_chain_frame(frame)) return handle_chain_frame(from, frame);
  auto answer = decode_answer_frame(frame);
  if (!answer) return Outcome::no_progress;
  if (Reply* reply = std::get_if<Reply>(&*answer)) return on_reply(from, std::move(*reply), now);

  if (const auto* report = std::get_if<StatusReport>(&*answer); report != nullptr && report->replica == from) {
    note_view(from, report->view, now);
    last_requests_[from] = report->last_request;
    claimed_times_[from] = AgreedTime((report->clock_ms + report->agreed_time_ahead_ms) * 1000);
    if (routing_policy_->heard(from, *report)) redirect();
  }
  return Outcome::no_progress;
}

void ClientProxy::note_view(ReplicaId from, ViewNumber view, Clock::time_point now) {
  ViewNumber& claimed = claimed_views_[from];
  if (view == claimed) return;
  claimed = view;
  if (current_view() <= highest_view_) return;  // a replica that flips views must not restart the timer
  highest_view_ = current_view();
  timer_.forget_leader(now);
}

Outcome ClientProxy::handle_chain_frame(ReplicaId from, ByteView frame) {
  const auto body = decode_chain_frame(frame);
  if (!body) return Outcome::no_progress;
  if (const auto* report = std::get_if<GroupReport>(&*body); report != nullptr && on_report) on_report(from, *report);
  const auto* chain = std::get_if<ChainResponse>(&*body);
  return chain != nullptr && on_reconfigurations ? on_reconfigurations(*chain) : Outcome::no_progress;
}

Outcome ClientProxy::on_reply(ReplicaId from, Reply reply, Clock::time_point now) {
  // The connection authenticates the sender, so ignore a reply that names another replica.
  if (reply.replica != from || reply.client != identity_.id) return Outcome::no_progress;
  note_view(from, reply.view, now);
  if (routing_policy_->heard(from, reply)) redirect();
  const auto it = pending_.find(reply.number);
  if (it == pending_.end()) return Outcome::no_progress;
  if (on_any_reply) on_any_reply(reply);
  Pending& pending = it->second;
  const bool is_outcome = reply.status != ReplyStatus::overloaded && reply.status != ReplyStatus::redirected;
  if (reply.request != pending.request.digest || !is_outcome) return Outcome::no_progress;
  const auto previous = pending.replies.find(from);
  // A restarted replica may repeat its reply without the proof. Keep the earlier reply, which has the proof.
  const bool adds_nothing = previous != pending.replies.end() && agree(previous->second, reply) &&
                            previous->second.signed_reply && !reply.signed_reply;
  if (adds_nothing) return Outcome::no_progress;

  // The proof is checked now and only once, so that its sender pays for the check.
  const ReceiptsWanted* const wanted = receipt_for(reply);
  pending.proved.set(from.value, wanted != nullptr && has_good_proof(reply, wanted->roster, wanted->checker));
  const Reply last = pending.replies.insert_or_assign(from, std::move(reply)).first->second;

  if (!is_complete(pending, last, now)) return Outcome::no_progress;
  if (auth_sender_) auth_sender_->note_slot(slot_size_of(pending), now);
  finish(pending, std::move(*pending.outcome), last.results, now);
  return Outcome::progress;
}

// Returns the smallest number of requests that the agreeing replicas report for the slot. No liar can inflate it.
std::size_t ClientProxy::slot_size_of(const Pending& pending) {
  std::uint32_t requests = UINT32_MAX;
  for (const ReplicaId id : pending.outcome->replicas)
    requests = std::min(requests, pending.replies.at(id).path_leaves);
  return requests;
}

void ClientProxy::on_execution(const OwnExecution& execution, Clock::time_point now) {
  const auto it = pending_.find(execution.number);
  if (it == pending_.end() || !receipts_wanted_.empty()) return;
  const Pending& pending = it->second;
  if (execution.client != identity_.id || execution.request_digest != pending.request.digest) return;
  const auto latency = std::chrono::duration_cast<std::chrono::microseconds>(now - pending.started);
  const auto& [client, number, digest, slot, results] = execution;
  finish(pending, {number, ReplyStatus::executed, current_view(), slot, results.list(), {}, latency}, results, now);
}

// Reports the outcome, and forgets the request.
void ClientProxy::finish(const Pending& pending, RequestOutcome outcome, const Results& results,
                         Clock::time_point now) {
  const RequestNumber number = outcome.number;
  if (SessionTable::are_long(results)) to_acknowledge_.insert(number);
  if (number == first_outstanding()) timer_.stop(now, pending.was_broadcast);
  std::size_t result_bytes = 0;
  for (const Bytes& result : outcome.results) result_bytes += sizeof(std::uint32_t) + result.size();
  refund_replies(result_bytes);

  pending.done(std::move(outcome));
  pending_.erase(number);
  if (!pending_.empty()) timer_.start(now);
}

// Call when a request has ended. Each replica gets back the tokens for its reply, which may yet come, and for one copy.
void ClientProxy::refund_replies(std::size_t result_bytes) {
  constexpr std::size_t kMostBytesBesideResults = 1024;
  const InputWork reply{kMostBytesBesideResults + result_bytes, receipts_wanted_.empty() ? 0U : 1U};
  links_.refund(2 * reply.price());
}

// True if the request has its outcome now, and its receipt if one is wanted.
bool ClientProxy::is_complete(Pending& pending, const Reply& last, Clock::time_point now) {
  if (pending.outcome ? !agree(last, pending.agreed) : !is_agreed(pending, last, now)) return false;
  const ReceiptsWanted* const wanted = receipt_for(pending.agreed);
  if (wanted == nullptr || pending.outcome->status != ReplyStatus::executed) return true;
  std::vector<Reply> proved;
  pending.outcome->replicas.clear();
  for (const auto& [replica, reply] : pending.replies) {
    if (!agree(reply, pending.agreed)) continue;
    pending.outcome->replicas.push_back(replica);
    if (pending.proved[replica.value]) proved.push_back(reply);
  }
  pending.outcome->signed_replies = proved.size();
  pending.outcome->receipt = make_receipt(pending.request, proved, wanted->signers, wanted->roster);
  return pending.outcome->receipt.has_value();
}

// True if a weak quorum of distinct replicas say the same. At least one of them is correct.
bool ClientProxy::is_agreed(Pending& pending, const Reply& last, Clock::time_point now) {
  RequestOutcome outcome;
  for (const auto& [replica, reply] : pending.replies) {
    if (agree(reply, last)) outcome.replicas.push_back(replica);
  }
  if (outcome.replicas.size() < quorums_.replies_needed()) return false;
  outcome.number = pending.request.number;
  outcome.status = last.status;
  outcome.view = current_view();
  outcome.sequence = last.sequence;
  outcome.results = last.results.list();
  outcome.latency = std::chrono::duration_cast<std::chrono::microseconds>(now - pending.started);
  pending.outcome = std::move(outcome);
  pending.agreed = last;
  if (const ReceiptsWanted* const wanted = receipt_for(last)) {
    pending.deadline = std::min(pending.deadline, now + wanted->timeout);
    next_deadline_ = std::min(next_deadline_, pending.deadline);
  }
  return true;
}

void ClientProxy::drive(Clock::time_point now) {
  if (now >= next_deadline_) give_up_late_requests(now);
  watch_links(now);
  if (pending_.empty()) return;
  if (routing_policy_->is_searching_leader() && now >= next_leader_search_) {
    announce_again();
    next_leader_search_ = now + leader_search_pause(now);
  }
  if (timer_.is_expired(now)) on_timer(now);
}

ClientProxy::Clock::time_point ClientProxy::due() const {
  if (links_.closed_links() != closed_links_) return {};
  if (pending_.empty()) return links_.due();
  const Clock::time_point search = routing_policy_->is_searching_leader() ? next_leader_search_ : next_deadline_;
  return std::min({links_.due(), next_deadline_, timer_.expiry(), search});
}

void ClientProxy::on_timer(Clock::time_point now) {
  const Pending& oldest = pending_.begin()->second;
  if (!oldest.outcome && !timer_.is_early()) routing_policy_->timed_out();
  timer_.back_off(now, oldest.was_broadcast || oldest.outcome);
  broadcast_pending();
}

void ClientProxy::give_up_late_requests(Clock::time_point now) {
  next_deadline_ = Clock::time_point::max();
  std::vector<RequestNumber> given_up;
  for (const auto& [number, pending] : pending_) {
    if (now >= pending.deadline) given_up.push_back(number);
    else next_deadline_ = std::min(next_deadline_, pending.deadline);
  }
  for (const RequestNumber number : given_up) {
    const auto node = pending_.extract(number);
    refund_replies(0);
    RequestOutcome unknown;
    unknown.number = number;
    unknown.view = current_view();
    unknown.latency = std::chrono::duration_cast<std::chrono::microseconds>(now - node.mapped().started);
    node.mapped().done(node.mapped().outcome.value_or(unknown));  // a known outcome has only waited for its receipt
  }
  if (pending_.empty()) timer_.limit_back_off();
}

void ClientProxy::send_to_leader(Pending& pending) {
  const std::optional<ReplicaId> choice = routing_policy_->presumed_leader(current_view());
  if (!choice || closed_links_[choice->value]) return broadcast(pending);
  sole_receivers_.set(choice->value);
  links_.send(*choice, pending.frame);
}

// A request that went to only one replica may be lost when that link closes, so resend it without waiting for the
// timer. A backup never gets such a request, so it cannot cause retransmissions by closing its link again and again.
void ClientProxy::watch_links(Clock::time_point now) {
  links_.watch(now);
  if (const ReplicaSet reopened = links_.take_reopened(); reopened.any()) resume_on(reopened);

  const ReplicaSet before = std::exchange(closed_links_, links_.closed_links());
  const ReplicaSet newly_closed = closed_links_ & ~before;
  if (newly_closed.none()) return;

  link_closed_at_ = next_leader_search_ = now;
  for (const ReplicaId id : quorums_.ids()) {
    if (newly_closed[id.value]) routing_policy_->link_closed(id);
  }
  if ((sole_receivers_ & newly_closed).none()) return;
  sole_receivers_ &= ~newly_closed;
  broadcast_pending();
}

// Tells each of these replicas on which connection to reply, and repeats what the old connection may have lost.
void ClientProxy::resume_on(const ReplicaSet& reopened) {
  for (const ReplicaId id : quorums_.ids()) {
    if (!reopened[id.value]) continue;
    if (is_announced_) links_.send(id, encode_frame(StatusQuery{false, {}, session_}));
    for (const auto& [number, pending] : pending_) links_.send(id, pending.frame);
  }
}

// The election after a closed link takes only a few ticks, so the first pauses are short.
ClientProxy::Clock::duration ClientProxy::leader_search_pause(Clock::time_point now) const {
  return std::clamp<Clock::duration>((now - link_closed_at_) / 4, kLeaderSearchPause / 10, kLeaderSearchPause);
}

void ClientProxy::redirect() {
  for (auto& [number, pending] : pending_) send_to_leader(pending);
}

void ClientProxy::broadcast(Pending& pending) {
  pending.was_broadcast = true;
  send_to_all(pending.frame);
}

void ClientProxy::broadcast_pending() {
  for (auto& [number, pending] : pending_) broadcast(pending);
}

void ClientProxy::send_to_all(const Bytes& frame) {
  for (const ReplicaId id : quorums_.ids()) links_.send(id, frame);
}

}  // namespace breakwater
