// Requests that wait for execution, whose turn it is, and the timer of each.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "replication/engine.hpp"
#include "replication/fair_order.hpp"
#include "replication/reject_reason.hpp"
#include "replication/request.hpp"
#include "replication/sessions.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxWaitingRequests = 4096;  // in all: sixteen full windows, some seconds' worth
// As of work_of(): in all, and for the great ones of one client, which has no use for a window full of them.
inline constexpr std::uint64_t kMaxWaitingWork = std::uint64_t{32} << 20, kMaxWaitingWorkOfOne = std::uint64_t{8} << 20;

// Clients take turns: who was served least goes next, with the lowest of its numbers. When there is no room, the client
// that holds most loses its highest number. So the lowest number of each client always has a place, and is proposed
// after at most one request of every other client, however many requests the others have.
//
// For engines that time requests: a timer starts when one is relayed to the primary and stops when that (client,
// number) is decided, with any body. Progress on other clients' requests does not reset it, or a primary could censor
// one client. Progress on lower numbers of the same client does: a correct primary takes these first. Of great requests
// a group may manage a few in a second, whoever sent them: so any progress on them gives the others time.
//
// A client may tell replicas different things, so as to have a correct primary left for what it never had a place for.
// So great requests take no place of small ones: each kind has its turns and its window. And of two bodies under one
// number a small one takes the place of a great one.
//
// One thread. Bounded: at most kMaxWaitingRequests and kMaxWaitingWork in all, and for each client and kind its window,
// which ends at kSessionWindow requests or at kMaxWaitingWorkOfOne.
class RequestQueue {
 public:
  using Key = RequestKey;
  // Work that waits: so little for a client that waits for answers before it goes on, so much in all for others that
  // may be in its way. Who had more has not few for some batches: a window full of requests may be answered at one
  // blow, and the next ones come one by one.
  static constexpr std::uint64_t kFew = 20 * kLeastRequestWork, kMany = 64 * kLeastRequestWork;

  // Why `request` is not admitted, or nothing.
  std::optional<RejectReason> refusal(const RequestHead& request) const;
  // The caller guarantees that refusal() had nothing to say. Returns those that lost their places to this one.
  std::vector<RequestPtr> add(RequestPtr request);

  void arm(const Key& key, std::uint64_t now_ticks);  // no effect when armed: a retransmission does not arm again
  void arm_all(std::uint64_t now_ticks);              // on entering a view, for what waits
  void disarm_all();

  // For a backup: the primary is to hear of this request, or of all that wait.
  void relay(const Key& key);
  void relay_all();
  // A relay may be lost. So of each client the lowest number that waits, each time that its timer has run for `ticks`.
  void relay_again(std::uint64_t now_ticks, std::uint64_t ticks);
  // Clients take turns, with great ones and with others apart: behind each great one of forty clients a small one would
  // wait for seconds. Its timer starts, if none runs: a primary is not late with what it has not heard of. Null: there
  // is none, or the primary has been told of enough that it has not proposed yet. Votes would wait behind more of them.
  RequestPtr take_relay(bool great, std::uint64_t now_ticks);

  // Of the requests that are next of their client and wait for a proposal of this view:
  // when the one was armed that has waited longest, of those that are not great;
  std::optional<std::uint64_t> oldest_unproposed() const;
  // since when a client has waited for a turn: that request was armed, or a lower one of its client served, later;
  std::optional<std::uint64_t> longest_without_turn() const;
  // whose was armed at `tick` or before, in either line.
  std::vector<ClientId> waiting_since(std::uint64_t tick, bool with_great) const;
  // One was armed at `tick` or before, proposed or not.
  bool has_waited_since(std::uint64_t tick) const { return !armed_.empty() && armed_.begin()->first <= tick; }
  // A request was armed this long ago, and since then no lower number of its client was served either.
  bool is_late(std::uint64_t now_ticks, std::uint64_t timeout_ticks) const;

  // One whose bytes take a slot's time. These stand in a line of their own, and hold up no others of their client.
  static bool is_great(const RequestHead& request) { return request.work > kLeastRequestWork + kGreatRequest; }

  struct BatchLimits {
    std::size_t requests;
    std::size_t bytes;              // of great ones, and of the others; one of each kind always fits
    std::size_t first_for_few = 0;  // places for clients that have few, which cost them no turn at the others
    bool is_recess = false;         // nothing of the great ones' line
  };
  // A primary's next batch of requests not yet proposed in this view, marked proposed: the great ones last. When there
  // are places for clients that have few, the others are no more work than twice as many small requests.
  std::vector<RequestPtr> take_batch(const BatchLimits& limits);
  bool has_few(ClientId client) const;
  bool do_others_have_many() const { return sums_.work_of_busy >= kMany; }  // than those who have few; all together
  std::size_t unproposed() const { return sums_.unproposed; }
  std::size_t unproposed_great() const { return sums_.unproposed_great; }    // what stands in the great ones' line
  std::size_t unproposed_of_few() const { return sums_.unproposed_of_few; }  // of clients that have few, but great ones
  bool is_unproposed(const Key& key) const;
  void mark_proposed(const Key& key);  // seen in an accepted proposal: nothing to propose again in this view
  void forget_proposals();             // on leaving a view

  // Its slot is decided: nothing of it waits for a primary any more. It stays until it is executed, since only from
  // then on the client's session tells that a repetition is one.
  void decided(const Key& key);
  void executed(const Key& key);
  // A request executed for the first time: its client had a turn, and the line of great ones went on if it was one.
  // What that client asked a window above it, it has given up: no timer runs for that.
  void served(const Key& key, bool was_great, std::uint64_t now_ticks);
  // Numbers of the client up to `last` will not execute any more: whoever orders requests takes none of them.
  void spent(ClientId client, RequestNumber last);
  // What the client's commands in one slot took beyond the usual, as of work_of().
  void took(ClientId client, std::uint64_t extra_work);
  // The same of all who had a request in it. Returns the sum of those that took long.
  std::uint64_t took(const Execution& execution);
  // Is it in the great ones' line, by its size or for what its client did?
  bool stands_with_great(const Request& request) const { return is_great(request) || takes_long(request.client); }
  // For what its commands did lately.
  bool takes_long(ClientId client) const { return expected_work_.contains(client); }
  // What it is charged when it is proposed.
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
    bool told = false;  // relayed, and not proposed since
  };
  // Of one client, the great ones or the others.
  struct OfKind {
    std::size_t waiting = 0;
    std::uint64_t work = 0;  // of those
    std::size_t told = 0;    // likewise
    std::set<RequestNumber> to_propose = {}, to_relay = {};
    std::optional<std::uint64_t> served = {};  // when a number below all that wait executed last
  };
  struct OfClient {
    OfKind usual = {}, great = {};

    OfKind& of(bool are_great) { return are_great ? great : usual; }
    const OfKind& of(bool are_great) const { return are_great ? great : usual; }
    std::size_t waiting() const { return usual.waiting + great.waiting; }
    std::uint64_t work() const { return usual.work + great.work; }
  };
  // What one client adds to it, or what all do.
  struct Sums {
    std::size_t unproposed = 0, unproposed_of_few = 0, unproposed_great = 0;
    std::uint64_t work_of_busy = 0;  // clients: those that have not few
  };
  using Requests = std::map<Key, Waiting>;
  using Clients = std::map<ClientId, OfClient>;

  static constexpr std::size_t kGreatRequest = 8 * 1024;
  static constexpr std::size_t kMostTold = 256;  // small ones, of all clients together; one of each always may be
  static constexpr std::uint64_t kLong = 8 * kLeastRequestWork;  // commands, in one slot: 1,600 suites listed

  bool has_few(ClientId client, std::uint64_t work) const;
  void forget_who_had_more();
  Sums sums_of(ClientId client, const OfClient& held) const;
  template <class Change>
  void change(ClientId client, const Change& make);
  bool is_replaced_by(const Waiting& held, const RequestHead& request) const;
  bool is_window_full(const RequestHead& request) const;
  bool has_place_for(const RequestHead& request) const;
  std::optional<Key> loser_to(const RequestHead& request, bool gets_in = false) const;
  template <class Look>
  void see_next(const Look& look) const;
  const Waiting* first_undecided(ClientId client, bool of_great, RequestNumber end = RequestNumber(UINT64_MAX)) const;
  bool has_turns(const Waiting& request, std::uint64_t now_ticks, std::uint64_t timeout_ticks) const;
  void give_up_beyond(const Key& served);
  FairOrder<ClientId>& relays_of(bool great) { return great ? great_relays_ : relays_; }
  void forget_relay(const Key& key);
  void set_told(const Key& key, bool told);
  void line_up_relays(ClientId client, bool great);
  void stop_waiting_for_primary(Requests::iterator it);
  void erase(Requests::iterator it);

  Requests waiting_;
  std::uint64_t work_ = 0;                           // of all that wait
  Clients per_client_;                               // of those with a request that waits
  std::map<ClientId, std::uint64_t> expected_work_;  // beyond the usual, in one slot: of those that take long
  std::set<std::pair<std::uint64_t, Key>> armed_;
  FairOrder<ClientId> order_;      // of those with a request to propose that is not great, but who takes long,
  FairOrder<ClientId> few_first_;  // of those among them that have few,
  FairOrder<ClientId> great_;      // and of those with a great one, or that take long
  std::optional<std::uint64_t> great_served_;  // when one of them executed last
  FairOrder<ClientId> relays_, great_relays_;  // of those with a request to relay
  Sums sums_;
  std::map<ClientId, std::uint64_t> had_more_;  // than few lately: before which batch last
  std::uint64_t batches_ = 0;                   // that were taken
  bool great_had_last_turn_ = false;            // where a batch has one place
};

}  // namespace breakwater
