// Queues repeats of executed requests until their long answers may be sent again.
#pragma once

#include <set>

#include "core/admission/fair_queue.hpp"
#include "core/admission/shares.hpp"
#include "core/request.hpp"

namespace breakwater {

// A new request waits for its client's turn at the primary. A repeated request needs no slot, so a client could get
// megabytes for a hundred bytes as often as it likes. To prevent that, clients share a budget per tick, and the client
// that has received the least goes next. No I/O, no clock; one thread.
class DuplicateRequestQueue {
 public:
  bool holds(const RequestHead& request) const { return waiting_.contains({request.client, request.number}); }

  // Returns false if it dropped a request: either this one, because it is already queued, or one from the client with
  // the longest queue.
  bool add(const RequestPtr& request, std::size_t answer_bytes) {
    if (!waiting_.emplace(request->client, request->number).second) return false;
    const auto dropped = queue_.push(request->client, {request, answer_bytes}, request->body.size());
    if (dropped) waiting_.erase({dropped->key, dropped->item.request->number});
    return !dropped;
  }
  void tick() { spent_ -= std::min(spent_, kRepeatedAnswersPerTick); }

  // The request to answer now. Null when none waits, or the budget is spent.
  RequestPtr next() {
    if (spent_ >= kRepeatedAnswersPerTick) return nullptr;
    const auto entry = queue_.take();
    if (!entry) return nullptr;
    waiting_.erase({entry->key, entry->item.request->number});
    spent_ += entry->item.answer_bytes;
    queue_.charge(entry->key, entry->item.answer_bytes);
    return entry->item.request;
  }

 private:
  struct Item {
    RequestPtr request;
    std::size_t answer_bytes;
  };
  FairQueue<ClientId, Item> queue_{{kMaxRepeatedRequests, kMaxWaitingBytesOfClient}};
  std::set<std::pair<ClientId, RequestNumber>> waiting_;
  std::size_t spent_ = 0;  // bytes in this tick, plus the excess of earlier ticks
};

}  // namespace breakwater
