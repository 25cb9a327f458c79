// The requests that wait for execution, in their fair order.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/admission/fair_scheduler.hpp"
#include "core/engine/ready.hpp"
#include "core/reject_reason.hpp"
#include "core/request.hpp"

namespace breakwater {

// The most work that may wait, for all clients together, in units of work_of(). It takes a few seconds to execute.
inline constexpr std::uint64_t kMaxWaitingWork = 16 * kCreditWindow;
// A batch ends with the request that takes it to this many bytes, because later requests wait for the whole slot.
inline constexpr std::size_t kMaxProposedBytes = 128 * 1024;

// Clients take turns: the client that was served least, in units of work_of(), goes next. So a correct primary
// serves each waiting client once in a round, however much the others have waiting. A client's own requests go in the
// order of their arrival, so its sessions cannot starve each other.
//
// A client may have kCreditWindow of unproposed work here. A session with no request here may go beyond that, up to a
// second window. When the queue is full, the client with the most unproposed work loses its newest request.
//
// So a correct primary promises a turn in each round to a client, not to any one request: the client may have filled
// its window at the primary with requests that no backup has seen. A backup's request timer must therefore count every
// first execution of a request of that client (Execution::fresh) as progress.
//
// Both engines use it. It has no timers. One thread. Bounded by kMaxWaitingWork and the number of clients.
class RequestQueue {
 public:
  using Key = RequestKey;

  // Returns why the queue would refuse `request`, or nothing if there is room for it.
  std::optional<RejectReason> refusal(const RequestHead& request) const;
  // The caller guarantees that refusal() returned nothing. Returns how many requests were dropped to make room.
  std::size_t add(RequestPtr request);

  // Returns the next requests that are not proposed in this view, and marks them as proposed. A `quantum`, positive and
  // in units of work_of(), limits each client's share of the batch. What a client's last request costs beyond that
  // share becomes its debt for later batches. A client that floods pays a whole quantum for each request.
  std::vector<RequestPtr> take_batch(std::size_t max_requests, std::optional<std::uint64_t> quantum = std::nullopt);
  std::uint64_t least_debt() const { return order_.next_turn() - order_.now(); }  // among the waiting clients
  void mark_proposed(const Key& key);  // the request is in an accepted proposal: do not propose it again in this view
  void forget_proposals();             // on leaving a view
  bool is_unproposed(const Key& key) const;

  // The request's slot is decided, so it no longer waits for a primary. It stays here until it executes, because only
  // then can the client's session recognise a repetition.
  void decided(const Key& key);
  // Removes the requests of `batch`, and those whose numbers can no longer execute. `batch` may be null.
  void executed(const BatchPtr& batch, const Execution& execution);
  // Removes the request only if it is this very object, not another with its key. Returns whether it was queued.
  bool remove(const Request& request);

  bool holds(const Key& key) const { return waiting_.contains(key); }
  RequestPtr find(const Key& key) const { return holds(key) ? waiting_.at(key).request : nullptr; }
  // Returns the requests whose slot is not decided, whether proposed or not, sorted by client and then by number.
  std::vector<RequestPtr> undecided() const;
  std::vector<ClientId> waiting_clients() const;  // the clients that have an undecided request, ascending
  std::size_t size() const { return waiting_.size(); }
  std::size_t unproposed() const { return unproposed_; }
  std::size_t unproposed_of(ClientId client) const;
  std::uint64_t unproposed_work_of(ClientId client) const;
  std::uint64_t work() const { return work_; }  // of all requests, in units of work_of()
  void clear() { *this = RequestQueue(); }

 private:
  enum class Stage : std::uint8_t { unproposed, proposed, decided };
  struct Waiting {
    RequestPtr request;
    std::uint64_t arrival;
    Stage stage;
  };
  // One client's unproposed requests.
  struct Backlog {
    std::map<std::uint64_t, RequestNumber> by_arrival;
    std::uint64_t work = 0;
  };
  using Requests = std::map<Key, Waiting>;
  using Backlogs = std::map<ClientId, Backlog>;

  const Backlogs::value_type& largest_backlog() const;
  void set_stage(Waiting& entry, Stage stage);
  Requests::iterator erase(Requests::iterator it);

  Requests waiting_;
  Backlogs backlogs_;              // only clients that have an unproposed request
  FairScheduler<ClientId> order_;  // the clients in `backlogs_`
  // The cost of the searches and lists in each client's last slot. It is charged with the client's next request.
  std::map<ClientId, std::uint64_t> deferred_cost_;
  std::uint64_t work_ = 0, arrivals_ = 0;
  std::size_t unproposed_ = 0;
};

}  // namespace breakwater
