// The requests that wait for execution, with their order and their timers.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/admission/fair_scheduler.hpp"
#include "core/admission/session_rotation.hpp"
#include "core/engine.hpp"
#include "core/reject_reason.hpp"
#include "core/request.hpp"
#include "core/sessions.hpp"

namespace breakwater {

// Backups blame a primary that leaves a waiting request out of a smaller batch (pbft/liveness/fairness_monitor.hpp).
inline constexpr std::size_t kMinFullBatch = 24;
inline constexpr std::size_t kMaxWaitingRequests = 4096;  // in total: sixteen full windows, a few seconds of work
// In units of work_of(): the total limit, and the limit for one client's large requests. No client needs a full window
// of large requests.
inline constexpr std::uint64_t kMaxWaitingWork = std::uint64_t{32} << 20,
                               kMaxWaitingWorkPerClient = std::uint64_t{8} << 20;

// Clients take turns: the client that was served least goes next, with its lowest number. When the queue is full, the
// client that holds most loses its highest number. So each client's lowest number always has a place. It is proposed
// after at most one request of every other client, however many requests the others have. If a client has several
// sessions, they share its turns in rotation.
//
// For engines that time requests: a timer starts when a request is relayed to the primary. It stops when that (client,
// number) is decided, with any body. Progress on other clients' requests does not reset the timer, or a primary could
// censor one client. Progress on lower numbers of the same client does, because a correct primary takes these first. A
// group may manage only a few large requests per second in total. So progress on any large request gives all other
// large requests more time. While the client's other sessions are served, a request is not late: they may have filled
// the client's window at the primary. It still counts as waiting, so the primary's term ends (has_waited_since).
//
// A client may send different requests to different replicas, so that the backups blame a correct primary for a request
// that it never had capacity for. To prevent this, large requests do not take the places of small ones: each kind has
// its own turns and its own window. And if two bodies have the same number, a small body replaces a large one.
//
// One thread. The total is bounded by kMaxWaitingRequests and kMaxWaitingWork. The window of each client and kind is
// bounded by kSessionWindow requests and by kMaxWaitingWorkPerClient.
class RequestQueue {
 public:
  using Key = RequestKey;
  // Amounts of waiting work. A client with at most kSmallClientWork is small: it waits for answers before
  // it sends more. The other clients may delay it once they have kBusyClientsWork together. A client that had more than
  // kSmallClientWork does not count as small for the next few batches: its whole window may be answered at once and
  // then refill one request at a time.
  static constexpr std::uint64_t kSmallClientWork = 20 * kMinRequestWork, kBusyClientsWork = 64 * kMinRequestWork;

  // Returns why `request` is not admitted, or nothing.
  std::optional<RejectReason> refusal(const RequestHead& request) const;
  bool is_window_full(const RequestHead& request) const;  // the window of its client and kind
  bool would_be_next(const RequestHead& request) const;   // in that window
  // The caller guarantees that refusal() returned nothing. Returns the requests that were dropped to free capacity.
  std::vector<RequestPtr> add(RequestPtr request);

  void arm(const Key& key, std::uint64_t now_ticks);  // no effect when armed: a retransmission does not arm again
  void arm_all(std::uint64_t now_ticks);              // on entering a view, for all waiting requests
  void disarm_all();

  // For a backup: these mark one request, or all waiting requests, to be relayed to the primary.
  void relay(const Key& key);
  void relay_all();
  // A relay may be lost or refused. So this marks each unproposed request again, once every `ticks` of its timer.
  void relay_again(std::uint64_t now_ticks, std::uint64_t ticks);
  // Returns the next request to relay. Clients take turns, separately for large and small requests: otherwise a small
  // request would wait for seconds behind the large requests of forty clients. Starts the request's timer unless it is
  // running: a primary cannot be late with a request before it hears of it. Returns null if there is nothing to relay,
  // or if enough relayed requests still wait for a proposal. More relays would delay votes.
  RequestPtr take_relay(bool large, std::uint64_t now_ticks);

  // The next three functions look at each client's next request that waits for a proposal in this view.
  // Returns the earliest start of a timer, ignoring large requests.
  std::optional<std::uint64_t> oldest_unproposed() const;
  // Returns when the longest wait for a turn began. A wait begins when the request's timer starts, and again when a
  // lower number of its client is served.
  std::optional<std::uint64_t> longest_without_turn() const;
  // Returns the clients in the chosen queue whose timer started at or before `tick`.
  std::vector<ClientId> waiting_since(std::uint64_t tick, bool with_large) const;
  // Whether the timer of any request, proposed or not, started at or before `tick`.
  bool has_waited_since(std::uint64_t tick) const { return !armed_.empty() && armed_.begin()->first <= tick; }
  // Whether a request's timer has run this long, and no lower number of its client was served in that time.
  bool is_late(std::uint64_t now_ticks, std::uint64_t timeout_ticks) const;

  // Whether the request is large: its bytes alone take the time of a slot. Large requests wait in their own queue.
  static bool is_large(const RequestHead& request) { return request.work > kMinRequestWork + kLargeRequest; }

  struct BatchLimits {
    std::size_t requests;
    std::size_t bytes;  // for large and small requests separately; one of each kind always fits
    std::size_t reserved_for_small_clients = 0;  // places for small clients; using one does not cost a normal turn
    bool is_cooldown = false;                    // take nothing from the queue for large requests
    bool holds_back = false;                     // a greedy client gets only its equal part of `requests`
  };
  // Returns a primary's next batch of requests not yet proposed in this view, and marks them as proposed. Large
  // requests come last. If places are reserved for small clients, the other requests are limited to the work of twice
  // that many small requests.
  std::vector<RequestPtr> take_batch(const BatchLimits& limits);
  bool is_small_client(ClientId client) const;
  bool has_busy_clients() const { return sums_.work_of_busy >= kBusyClientsWork; }  // all clients but the small ones
  std::size_t unproposed() const { return sums_.unproposed; }
  std::size_t unproposed_large() const { return sums_.unproposed_large; }  // all in the queue for large requests
  std::size_t unproposed_of_small_clients() const {
    return sums_.unproposed_of_small_clients;
  }  // small requests of small clients
  // Whether `enough` requests are unproposed, if no client counts with more than twice its equal part of `enough`.
  bool has_enough_from_several_clients(std::size_t enough) const;
  // The unproposed requests of greedy clients that a batch of this size would leave here.
  std::size_t held_back(std::size_t batch) const;
  bool is_unproposed(const Key& key) const;
  void mark_proposed(const Key& key);  // it is in an accepted proposal: do not propose it again in this view
  void forget_proposals();             // on leaving a view

  // The request's slot is decided, so the request no longer waits for a primary. It stays in the queue until it
  // executes, because only then can the client's session recognise a repetition.
  void decided(const Key& key);
  void executed(const Key& key);
  // A request executed for the first time. This counts as a turn for its client and, if the request was large, for the
  // queue of large requests. The client has given up this session's requests a window or more above this one, so
  // their timers stop.
  void served(const Key& key, bool was_large, std::uint64_t now_ticks);
  // These numbers of the client will never execute: no primary or leader accepts them.
  void spent(ClientId client, const SpentNumbers& numbers);
  // A client owes the cost of the requests that it displaced, gave up or spent by itself. Returns whether it owes any,
  // and takes the cost of `request` off its debt.
  bool pay_debt(const Request& request);
  // Records the extra work of the client's commands in one slot, in units of work_of().
  void took(ClientId client, std::uint64_t extra_work);
  // Does the same for every client in the slot. Returns the total extra work of the clients that took long.
  std::uint64_t took(const Execution& execution);
  // Whether the request is in the queue for large requests, because of its size or because its client takes long.
  bool is_in_large_queue(const Request& request) const {
    return is_large(request) || has_slow_commands(request.client);
  }
  // Whether the client's recent commands took long.
  bool has_slow_commands(ClientId client) const { return expected_work_.contains(client); }
  // What the client is charged when the request is proposed.
  std::uint64_t cost_of(const Request& request) const;
  bool holds(const Key& key) const { return waiting_.contains(key); }
  std::vector<Key> first_of_each_client() const;
  void clear() { *this = RequestQueue(); }
  std::size_t size() const { return waiting_.size(); }
  std::uint64_t work() const { return work_; }

 private:
  struct Waiting {
    RequestPtr request;
    std::optional<std::uint64_t> armed = {};
    bool decided = false;
    bool relayed = false;                                           // relayed, and not proposed since
    std::optional<std::uint64_t> small_turn = {}, large_turn = {};  // when a lower number of that kind last executed
  };
  // One client's requests of one kind: large or small.
  struct SizeClassQueue {
    std::size_t waiting = 0;
    std::uint64_t work = 0;   // of the waiting requests
    std::size_t relayed = 0;  // how many of them are relayed and not yet proposed
    std::set<RequestNumber> to_propose = {}, to_relay = {};
    SessionRotation proposal_order = {}, relay_order = {};
  };
  struct ClientState {
    SizeClassQueue usual = {}, large = {};
    SessionTurns turns = {};

    SizeClassQueue& of(bool are_large) { return are_large ? large : usual; }
    const SizeClassQueue& of(bool are_large) const { return are_large ? large : usual; }
    std::size_t waiting() const { return usual.waiting + large.waiting; }
    std::uint64_t work() const { return usual.work + large.work; }
  };
  // Totals for one client, or for all clients.
  struct Sums {
    std::size_t unproposed = 0, unproposed_of_small_clients = 0, unproposed_large = 0;
    std::uint64_t work_of_busy = 0;  // the work of the clients that are not small
  };
  using Requests = std::map<Key, Waiting>;
  using Clients = std::map<ClientId, ClientState>;

  static constexpr std::size_t kLargeRequest = 8 * 1024;
  // Limits the small requests of all clients that are relayed and not yet proposed. Each client may always have one.
  static constexpr std::size_t kMaxRelayed = 256;
  static constexpr std::uint64_t kLong = 8 * kMinRequestWork;  // extra work in one slot, in units of work_of()

  bool is_small_client(ClientId client, std::uint64_t work) const;
  void expire_recently_busy();
  bool is_greedy(const ClientState& held) const;
  std::size_t equal_part_of(std::size_t batch) const { return std::max<std::size_t>(8, batch / per_client_.size()); }
  Sums sums_of(ClientId client, const ClientState& held) const;
  template <class Change>
  void change(ClientId client, const Change& make);
  bool is_replaced_by(const Waiting& held, const RequestHead& request) const;
  bool has_capacity_for(const RequestHead& request) const;
  std::optional<Key> eviction_candidate_for(const RequestHead& request, bool is_admitted = false) const;
  template <class Visit>
  void for_each_next_request(const Visit& visit) const;
  Requests::iterator after_session(const Key& key) {
    return waiting_.upper_bound({key.first, end_of_session(key.second)});
  }
  std::uint64_t start_of_wait(const Waiting& request) const;
  void note_turn(const Key& key, bool was_large, std::uint64_t tick);
  bool has_turns(const Waiting& request, std::uint64_t now_ticks, std::uint64_t timeout_ticks) const;
  void drop_abandoned(const Key& served);
  FairScheduler<ClientId>& relays_of(bool large) { return large ? large_relays_ : relays_; }
  void forget_relay(const Key& key);
  void set_relayed(const Key& key, bool relayed);
  void schedule_relays(ClientId client, bool large);
  void stop_waiting_for_primary(Requests::iterator it);
  void forfeit(Requests::iterator it);
  void erase(Requests::iterator it);

  Requests waiting_;
  std::uint64_t work_ = 0;                           // of all waiting requests
  Clients per_client_;                               // the clients with a waiting request
  std::map<ClientId, std::uint64_t> expected_work_;  // extra work per slot, for clients that take long
  std::map<ClientId, std::uint64_t> debts_;          // see pay_debt()
  std::set<std::pair<std::uint64_t, Key>> armed_;
  FairScheduler<ClientId> order_;                  // clients with a small request to propose, unless they take long
  FairScheduler<ClientId> small_client_order_;     // the small clients among those
  FairScheduler<ClientId> large_;                  // clients that have a large request or take long
  std::optional<std::uint64_t> large_served_;      // when a request from that queue last executed
  FairScheduler<ClientId> relays_, large_relays_;  // clients with a request to relay
  Sums sums_;
  std::map<ClientId, std::uint64_t>
      recently_busy_;                 // the last batch before which the client had more than kSmallClientWork
  std::uint64_t batches_ = 0;         // batches taken so far
  bool large_had_last_turn_ = false;  // matters when a batch has only one place
};

}  // namespace breakwater
