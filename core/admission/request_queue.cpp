#include "core/admission/request_queue.hpp"

#include "core/assert.hpp"
#include "core/mutant.hpp"

namespace breakwater {

namespace {
bool evicts_for_new_clients() { return !mutant(Mutant::latecomer_refused); }
bool turns_restart_timers() { return !mutant(Mutant::turns_forgotten); }
bool turns_must_be_in_order() { return !mutant(Mutant::any_turn_excuses); }
bool forgets_given_up_requests() { return !mutant(Mutant::given_up_is_timed); }

// The cost of taking a request in, in signature checks. Decrypting and hashing 32 KiB takes as long as one.
std::uint64_t checks_of(const Request& request) { return 1 + request.body.size() / (32 * 1024); }
}  // namespace

// --- capacity

// A proposed request is never replaced, because it will be decided soon.
bool RequestQueue::is_replaced_by(const Waiting& held, const RequestHead& request) const {
  return is_large(*held.request) && !is_large(request) && is_unproposed({request.client, request.number});
}

bool RequestQueue::is_window_full(const RequestHead& request) const {
  const auto own = per_client_.find(request.client);
  if (own == per_client_.end()) return false;
  const SizeClassQueue& held = own->second.of(is_large(request));
  return held.waiting >= kSessionWindow || (held.waiting > 0 && held.work + request.work > kMaxWaitingWorkPerClient);
}

bool RequestQueue::would_be_next(const RequestHead& request) const {
  const auto own = per_client_.find(request.client);
  if (own == per_client_.end()) return true;
  const std::set<RequestNumber>& others = own->second.of(is_large(request)).to_propose;
  return others.empty() || request.number < *others.begin();
}

bool RequestQueue::has_capacity_for(const RequestHead& request) const {
  return !is_window_full(request) && waiting_.size() < kMaxWaitingRequests && work_ + request.work <= kMaxWaitingWork;
}

// Chooses the request to drop when there is no capacity for `request`. If the window of its client and kind is full,
// that is the highest number in the window. Otherwise it is the highest number of the client that would hold most,
// large requests first. Returns nothing if the choice is `request` itself, or if all candidates are proposed.
// `is_admitted` means that `request` has already won a place: a large request may displace several others.
std::optional<RequestQueue::Key> RequestQueue::eviction_candidate_for(const RequestHead& request,
                                                                      bool is_admitted) const {
  const bool large = is_large(request);
  const auto own = per_client_.find(request.client);
  auto largest = own;
  bool loses_large = large;
  if (!is_window_full(request)) {
    largest = per_client_.end();
    std::uint64_t held = 0;
    for (auto client = per_client_.begin(); client != per_client_.end(); ++client) {
      const std::uint64_t holds = client->second.work() + (client == own ? request.work : 0);
      const bool has_any = !client->second.usual.to_propose.empty() || !client->second.large.to_propose.empty();
      if (!has_any || holds <= held) continue;
      held = holds;
      largest = client;
    }
    if (largest == per_client_.end()) return std::nullopt;
    loses_large = !largest->second.large.to_propose.empty();
  }
  const std::set<RequestNumber>& candidates = largest->second.of(loses_large).to_propose;
  if (candidates.empty()) return std::nullopt;
  const bool is_last = large == loses_large ? request.number > *candidates.rbegin() : large;
  if (largest == own && is_last && !is_admitted) return std::nullopt;
  return Key{largest->first, *candidates.rbegin()};
}

std::optional<RejectReason> RequestQueue::refusal(const RequestHead& request) const {
  const auto held = waiting_.find({request.client, request.number});
  if (held != waiting_.end() && !is_replaced_by(held->second, request)) return RejectReason::already_pending;
  if (has_capacity_for(request)) return std::nullopt;
  const RejectReason reason = is_window_full(request) ? RejectReason::client_window_full : RejectReason::overloaded;
  return !evicts_for_new_clients() || !eviction_candidate_for(request) ? std::optional(reason) : std::nullopt;
}

std::vector<RequestPtr> RequestQueue::add(RequestPtr request) {
  std::vector<RequestPtr> displaced;
  const auto displace = [&](Requests::iterator loser, bool is_clients_fault) {
    displaced.push_back(loser->second.request);
    is_clients_fault ? forfeit(loser) : erase(loser);
  };
  if (const auto held = waiting_.find({request->client, request->number}); held != waiting_.end()) displace(held, true);
  while (!has_capacity_for(*request)) {
    const std::optional<Key> loser = eviction_candidate_for(*request, !displaced.empty());
    if (!loser) break;  // the queue holds one request too many until something is proposed
    displace(waiting_.find(*loser), is_window_full(*request));
  }
  const Key key{request->client, request->number};
  const std::uint64_t work = work_of(*request);
  const bool large = is_large(*request);
  const bool added = waiting_.emplace(key, Waiting{std::move(request)}).second;
  BW_ASSERT(added);
  work_ += work;
  change(key.first, [&](ClientState& held) {
    SizeClassQueue& alike = held.of(large);
    ++alike.waiting;
    alike.work += work;
    alike.to_propose.insert(key.second);
  });
  return displaced;
}

// --- timers

void RequestQueue::arm(const Key& key, std::uint64_t now_ticks) {
  const auto it = waiting_.find(key);
  if (it == waiting_.end() || it->second.armed || it->second.decided) return;
  it->second.armed = now_ticks;
  armed_.emplace(now_ticks, key);
}

void RequestQueue::arm_all(std::uint64_t now_ticks) {
  for (auto& [key, entry] : waiting_) arm(key, now_ticks);
}

void RequestQueue::disarm_all() {
  armed_.clear();
  for (auto& [key, entry] : waiting_) {
    entry.armed.reset();
    forget_relay(key);
    set_relayed(key, false);
  }
}

std::vector<RequestKey> RequestQueue::first_of_each_client() const {
  std::vector<Key> keys;
  for (const auto& [client, held] : per_client_)
    keys.push_back(waiting_.lower_bound({client, RequestNumber(0)})->first);
  return keys;
}

// --- relays

void RequestQueue::relay(const Key& key) {
  const auto it = waiting_.find(key);
  if (it == waiting_.end() || it->second.decided) return;
  const bool large = is_large(*it->second.request);
  per_client_.at(key.first).of(large).to_relay.insert(key.second);
  set_relayed(key, false);
  schedule_relays(key.first, large);
}

void RequestQueue::relay_all() {
  for (const auto& [key, entry] : waiting_) relay(key);
}

RequestPtr RequestQueue::take_relay(bool large, std::uint64_t now_ticks) {
  const std::optional<ClientId> client = relays_of(large).next();
  if (!client) return nullptr;
  SizeClassQueue& held = per_client_.at(*client).of(large);
  const Key key{*client, held.relay_order.next_of(held.to_relay)};
  held.relay_order.took(key.second);
  const RequestPtr request = waiting_.at(key).request;
  relays_of(large).charge(*client, work_of(*request));
  forget_relay(key);
  set_relayed(key, is_unproposed(key));
  arm(key, now_ticks);
  return request;
}

void RequestQueue::forget_relay(const Key& key) {
  const bool large = is_large(*waiting_.at(key).request);
  if (per_client_.at(key.first).of(large).to_relay.erase(key.second) > 0) schedule_relays(key.first, large);
}

void RequestQueue::set_relayed(const Key& key, bool relayed) {
  Waiting& entry = waiting_.at(key);
  if (entry.relayed == relayed) return;
  entry.relayed = relayed;
  const bool large = is_large(*entry.request);
  per_client_.at(key.first).of(large).relayed += relayed ? 1 : -1;
  schedule_relays(key.first, large);
}

void RequestQueue::schedule_relays(ClientId client, bool large) {
  const SizeClassQueue& held = per_client_.at(client).of(large);
  const bool may_relay = held.relayed < std::max<std::size_t>(1, kMaxRelayed / per_client_.size());
  if (may_relay && !held.to_relay.empty()) relays_of(large).enter(client);
  else relays_of(large).leave(client);
}

// The primary may have refused many requests while the client's window there was full. If it got only the lowest again,
// it would seem to skip this client in most slots.
void RequestQueue::relay_again(std::uint64_t now_ticks, std::uint64_t ticks) {
  for (const auto& [armed, key] : armed_) {
    const std::uint64_t waited = now_ticks - armed;
    if (waited < ticks) return;
    if (waited % ticks == 0 && is_unproposed(key)) relay(key);
  }
}

// --- late requests

// The caller guarantees that the request's timer runs.
std::uint64_t RequestQueue::start_of_wait(const Waiting& request) const {
  const SessionTurns& turns = per_client_.at(request.request->client).turns;
  return *std::max(request.armed, turns.of_others_than(session_of(request.request->number)));
}

// Calls `visit` for the next unproposed request of each client and kind, if its timer runs. The arguments are the
// request, the start of its wait, and whether it is in the queue for large requests.
template <class Visit>
void RequestQueue::for_each_next_request(const Visit& visit) const {
  for (const auto& [client, held] : per_client_) {
    for (const bool large : {false, true}) {
      const std::set<RequestNumber>& to_propose = held.of(large).to_propose;
      if (to_propose.empty()) continue;
      const Waiting& next = waiting_.at({client, *to_propose.begin()});
      if (!next.armed) continue;
      const std::uint64_t start = start_of_wait(next);
      visit(next, large ? std::max(start, next.small_turn.value_or(0)) : start, large || has_slow_commands(client));
    }
  }
}

std::optional<std::uint64_t> RequestQueue::oldest_unproposed() const {
  std::optional<std::uint64_t> oldest;
  for_each_next_request([&](const Waiting&, std::uint64_t armed, bool large) {
    if (!large) oldest = std::min(armed, oldest.value_or(armed));
  });
  return oldest;
}

std::optional<std::uint64_t> RequestQueue::longest_without_turn() const {
  std::optional<std::uint64_t> longest;
  for_each_next_request([&](const Waiting& next, std::uint64_t armed, bool large) {
    const std::uint64_t turn = (large ? large_served_ : next.small_turn).value_or(armed);
    const std::uint64_t since = turns_restart_timers() ? std::max(armed, turn) : armed;
    longest = std::min(since, longest.value_or(since));
  });
  return longest;
}

std::vector<ClientId> RequestQueue::waiting_since(std::uint64_t tick, bool with_large) const {
  std::vector<ClientId> clients;
  for_each_next_request([&](const Waiting& next, std::uint64_t armed, bool large) {
    if (large == with_large && armed <= tick) clients.push_back(next.request->client);
  });
  return clients;
}

// A correct primary takes a client's lower numbers first. A lying primary can take so few at a time that the last
// request waits for ever. So the client's turns excuse a delay for only kMaxTimeouts. A window of large requests takes
// a minute or two to serve. For those, the client's own turns excuse a delay without limit, and the turns of other
// clients excuse it for kMaxTimeouts.
bool RequestQueue::has_turns(const Waiting& request, std::uint64_t now_ticks, std::uint64_t timeout_ticks) const {
  constexpr std::uint64_t kMaxTimeouts = 8;
  const bool large = is_in_large_queue(*request.request);
  const bool is_old = now_ticks - *request.armed >= kMaxTimeouts * timeout_ticks;
  const auto is_recent = [&](std::optional<std::uint64_t> turn) { return turn && now_ticks - *turn < timeout_ticks; };
  const bool has_own = is_recent(request.small_turn) || is_recent(request.large_turn);
  return large ? has_own || (!is_old && is_recent(large_served_)) : has_own && !is_old;
}

bool RequestQueue::is_late(std::uint64_t now_ticks, std::uint64_t timeout_ticks) const {
  for (const auto& [tick, key] : armed_) {
    if (now_ticks - tick < timeout_ticks) return false;
    if (now_ticks - start_of_wait(waiting_.at(key)) < timeout_ticks) continue;
    if (!turns_restart_timers() || !has_turns(waiting_.at(key), now_ticks, timeout_ticks)) return true;
  }
  return false;
}

// --- proposals

bool RequestQueue::is_small_client(ClientId client, std::uint64_t work) const {
  return work <= kSmallClientWork && !has_slow_commands(client) && !recently_busy_.contains(client);
}

bool RequestQueue::is_small_client(ClientId client) const {
  const auto held = per_client_.find(client);
  return is_small_client(client, held == per_client_.end() ? 0 : held->second.work());
}

RequestQueue::Sums RequestQueue::sums_of(ClientId client, const ClientState& held) const {
  const std::size_t usual = held.usual.to_propose.size(), large = held.large.to_propose.size();
  Sums sums{.unproposed = usual + large, .unproposed_large = large};
  if (is_small_client(client, held.work())) sums.unproposed_of_small_clients = usual;
  else sums.work_of_busy = held.work();
  if (has_slow_commands(client)) sums.unproposed_large += usual;
  return sums;
}

// Applies the change, then puts the client into the queues where it belongs.
template <class Change>
void RequestQueue::change(ClientId client, const Change& make) {
  ClientState& held = per_client_[client];
  const Sums before = sums_of(client, held);
  make(held);
  if (held.work() > kSmallClientWork) recently_busy_[client] = batches_;
  const Sums after = sums_of(client, held);
  sums_.unproposed += after.unproposed - before.unproposed;
  sums_.unproposed_of_small_clients += after.unproposed_of_small_clients - before.unproposed_of_small_clients;
  sums_.unproposed_large += after.unproposed_large - before.unproposed_large;
  sums_.work_of_busy += after.work_of_busy - before.work_of_busy;
  const auto put = [&](FairScheduler<ClientId>& queue, bool belongs) {
    belongs ? queue.enter(client) : queue.leave(client);
  };
  const bool has_usual = !held.usual.to_propose.empty(), has_long = has_usual && has_slow_commands(client);
  put(large_, !held.large.to_propose.empty() || has_long);
  put(order_, has_usual && !has_long);
  put(small_client_order_, has_usual && is_small_client(client, held.work()));
}

// A client whose commands took long is expected to do so again. The estimate falls a little with each slot in which
// they do not. When the client leaves the queue for large requests, that queue's last turn counts as its own.
void RequestQueue::took(ClientId client, std::uint64_t extra_work) {
  const auto known = expected_work_.find(client);
  const std::uint64_t before = known == expected_work_.end() ? 0 : known->second;
  const std::uint64_t expected = std::max(extra_work, before - before / 4);
  const auto note = [&] {
    if (expected >= kLong) expected_work_[client] = expected;
    else expected_work_.erase(client);
  };
  if (!per_client_.contains(client)) return note();
  change(client, [&](ClientState&) { note(); });
  if (before > 0 && !has_slow_commands(client) && large_served_)
    note_turn({client, RequestNumber(0)}, false, *large_served_);
}

std::uint64_t RequestQueue::took(const Execution& execution) {
  std::map<ClientId, std::uint64_t> extra_work;
  for (const Execution::Fresh& fresh : execution.fresh) extra_work[fresh.client] += fresh.extra_work;
  std::uint64_t in_all = 0;
  for (const auto& [client, work] : extra_work) {
    took(client, work);
    if (work >= kLong) in_all += work;  // the other clients are in the queue that the cooldown serves
  }
  return in_all;
}

std::uint64_t RequestQueue::cost_of(const Request& request) const {
  const auto expected = expected_work_.find(request.client);
  return work_of(request) + (expected == expected_work_.end() ? 0 : expected->second);
}

void RequestQueue::expire_recently_busy() {
  constexpr std::uint64_t kBatches = 16;
  ++batches_;
  std::vector<ClientId> over;
  for (const auto& [client, last] : recently_busy_) {
    if (batches_ - last >= kBatches) over.push_back(client);
  }
  for (const ClientId client : over) {
    if (per_client_.contains(client)) change(client, [&](ClientState&) { recently_busy_.erase(client); });
    else recently_busy_.erase(client);
  }
}

// A greedy client has half a window here, and more than twice as many requests as the others have on average.
bool RequestQueue::is_greedy(const ClientState& held) const {
  const std::size_t others = per_client_.size() - 1, own = held.waiting();
  return own > kSessionWindow / 2 && own * others > 2 * (waiting_.size() - own);
}

std::size_t RequestQueue::held_back(std::size_t batch) const {
  std::size_t left = 0;
  for (const auto& [client, held] : per_client_) {
    const std::size_t usual = held.usual.to_propose.size();
    if (is_greedy(held) && !has_slow_commands(client)) left += usual - std::min(usual, equal_part_of(batch));
  }
  return left;
}

std::vector<RequestPtr> RequestQueue::take_batch(const BatchLimits& limits) {
  expire_recently_busy();
  constexpr std::size_t kSmallRequest = kMinRequestWork + 512;
  const bool is_short = limits.reserved_for_small_clients > 0;
  const bool is_others_turn = limits.requests == 1 && large_had_last_turn_ && order_.waiting() > 0;
  const bool takes_large = !limits.is_cooldown && large_.waiting() > 0 && !is_others_turn;
  large_had_last_turn_ = takes_large;
  std::vector<RequestPtr> batch;
  // Takes the next request of `queue` if it fits. Returns its work, or nothing.
  const auto take = [&](FairScheduler<ClientId>& queue, std::size_t& bytes) -> std::optional<std::uint64_t> {
    const ClientId client = *queue.next();
    ClientState& held = per_client_.at(client);
    SessionRotation& order = held.of(&queue == &large_).proposal_order;
    // The small requests of a client that takes long wait in the same queue as its large ones. The lower number goes
    // first.
    const std::set<RequestNumber>& small = held.usual.to_propose;
    const std::set<RequestNumber>& large = held.large.to_propose;
    const bool is_of_large =
        &queue == &large_ && !large.empty() &&
        (!has_slow_commands(client) || small.empty() || order.precedes(order.next_of(large), order.next_of(small)));
    const Key key{client, order.next_of(is_of_large ? large : small)};
    const RequestPtr request = waiting_.at(key).request;
    const std::uint64_t cost = cost_of(*request), extra_work = cost - work_of(*request);
    const std::size_t size = request->body.size() + 4 + 8 + Signature::kSize + 4 + extra_work;
    if (bytes > 0 && bytes + size > limits.bytes) return std::nullopt;
    bytes += size;
    batch.push_back(request);
    order.took(key.second);
    mark_proposed(key);
    queue.charge(client, cost);
    return work_of(*request);
  };
  std::size_t bytes = 0, large_bytes = 0;
  auto budget = static_cast<std::int64_t>(2 * limits.reserved_for_small_clients * kSmallRequest);  // in a short batch
  std::map<ClientId, std::size_t> of_greedy;
  while (order_.waiting() > 0 && batch.size() + (takes_large ? 1 : 0) < limits.requests) {
    const bool is_full = is_short && budget <= 0;
    const bool is_first = batch.size() < limits.reserved_for_small_clients && bytes < limits.bytes / 2;
    const bool is_of_small_client = small_client_order_.waiting() > 0 && (is_first || is_full);
    if (is_full && !is_of_small_client) break;
    const auto work = take(is_of_small_client ? small_client_order_ : order_, bytes);
    if (!work) break;
    if (is_first || !is_of_small_client) budget -= static_cast<std::int64_t>(*work);
    const ClientId client = batch.back()->client;
    if (!limits.holds_back || !is_greedy(per_client_.at(client))) continue;
    if (++of_greedy[client] >= equal_part_of(limits.requests) && batch.size() >= kMinFullBatch) order_.leave(client);
  }
  for (const auto& [client, taken] : of_greedy) change(client, [](ClientState&) {});  // back into its queue
  while (takes_large && large_.waiting() > 0 && batch.size() < limits.requests && take(large_, large_bytes)) {
  }
  return batch;
}

bool RequestQueue::has_enough_from_several_clients(std::size_t enough) const {
  std::size_t counted = 0;
  for (const auto& [client, held] : per_client_) {
    const std::size_t limit = (2 * enough + per_client_.size() - 1) / per_client_.size();
    counted += std::min(held.usual.to_propose.size() + held.large.to_propose.size(), limit);
    if (counted >= enough) return true;
  }
  return false;
}

bool RequestQueue::is_unproposed(const Key& key) const {
  const auto held = waiting_.find(key);
  return held != waiting_.end() &&
         per_client_.at(key.first).of(is_large(*held->second.request)).to_propose.contains(key.second);
}

void RequestQueue::mark_proposed(const Key& key) {
  if (!is_unproposed(key)) return;
  const bool large = is_large(*waiting_.at(key).request);
  change(key.first, [&](ClientState& held) { held.of(large).to_propose.erase(key.second); });
  set_relayed(key, false);
}

void RequestQueue::forget_proposals() {
  for (const auto& [key, entry] : waiting_) {
    if (entry.decided) continue;
    const bool large = is_large(*entry.request);
    change(key.first, [&](ClientState& held) { held.of(large).to_propose.insert(key.second); });
  }
}

// --- the end of a request

void RequestQueue::stop_waiting_for_primary(Requests::iterator it) {
  if (it->second.armed) armed_.erase({*it->second.armed, it->first});
  it->second.armed.reset();
  it->second.decided = true;
  forget_relay(it->first);
  mark_proposed(it->first);
}

void RequestQueue::decided(const Key& key) {
  if (const auto it = waiting_.find(key); it != waiting_.end()) stop_waiting_for_primary(it);
}

// Only a first execution counts as a turn, because a liar can have old requests decided again and again.
void RequestQueue::served(const Key& key, bool was_large, std::uint64_t now_ticks) {
  drop_abandoned(key);
  if (const auto own = per_client_.find(key.first); own != per_client_.end())
    own->second.turns.served(session_of(key.second), now_ticks);
  if (was_large || has_slow_commands(key.first)) large_served_ = now_ticks;
  note_turn({key.first, turns_must_be_in_order() ? key.second : RequestNumber(0)}, was_large, now_ticks);
}

// Gives a turn to the client's numbers above `key`. A still lower number may have come since the primary proposed this
// one, so it does not matter whether one waits. A small request's turn counts for large ones too: the primary may hold
// a small body under the same number.
void RequestQueue::note_turn(const Key& key, bool was_large, std::uint64_t tick) {
  if (armed_.empty()) return;
  for (auto it = waiting_.upper_bound(key); it != waiting_.end() && it->first.first == key.first; ++it) {
    Waiting& above = it->second;
    if (was_large && !is_large(*above.request)) continue;
    std::optional<std::uint64_t>& turn = was_large ? above.large_turn : above.small_turn;
    if (turn >= tick) return;  // so have those above it, unless they are newer
    turn = tick;
  }
}

// A correct session never has two outstanding numbers that are a window apart. A faulty client could send a high number
// to the backups and keep its window at the primary full of lower numbers. A correct primary would have no capacity for
// the high number, and the backups would replace that primary.
void RequestQueue::drop_abandoned(const Key& served) {
  if (position_of(served.second) > kMaxPosition - kSessionWindow || !forgets_given_up_requests()) return;
  auto it = waiting_.lower_bound({served.first, RequestNumber(served.second.value + kSessionWindow)});
  for (const auto end = after_session(served); it != end;) {
    if (it->second.armed) forfeit(it++);
    else ++it;
  }
}

void RequestQueue::executed(const Key& key) {
  if (const auto it = waiting_.find(key); it != waiting_.end()) erase(it);
}

void RequestQueue::spent(ClientId client, const SpentNumbers& numbers) {
  for (auto it = waiting_.lower_bound({client, RequestNumber(0)}); it != waiting_.end() && it->first.first == client;) {
    if (numbers.contains(it->first.second)) forfeit(it++);
    else it = after_session(it->first);
  }
}

// Drops a request because its client broke the rules of the window. Its signature was checked in vain.
void RequestQueue::forfeit(Requests::iterator it) {
  std::uint64_t& debt = debts_[it->first.first];
  debt = std::min(debt + checks_of(*it->second.request), 4 * kSessionWindow);
  erase(it);
}

bool RequestQueue::pay_debt(const Request& request) {
  const auto debt = debts_.find(request.client);
  if (debt == debts_.end()) return false;
  if (debt->second > checks_of(request)) debt->second -= checks_of(request);
  else debts_.erase(debt);
  return true;
}

void RequestQueue::erase(Requests::iterator it) {
  stop_waiting_for_primary(it);
  const ClientId client = it->first.first;
  const std::uint64_t work = work_of(*it->second.request);
  work_ -= work;
  const bool large = is_large(*it->second.request);
  change(client, [&](ClientState& held) {
    held.of(large).work -= work;
    --held.of(large).waiting;
  });
  if (per_client_.at(client).waiting() == 0) per_client_.erase(client);
  waiting_.erase(it);
}

}  // namespace breakwater
