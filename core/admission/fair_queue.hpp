// A bounded queue that serves the work of several senders fairly.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "core/admission/fair_scheduler.hpp"
#include "core/assert.hpp"

namespace breakwater {

// The items of one key keep their order, and FairScheduler chooses between keys. When the queue is full, the key that
// holds most loses an item, so a modest key always gets in. One thread. Bounded by its capacity and the number of keys.
template <class Key, class Item>
class FairQueue {
 public:
  struct Capacity {
    std::size_t items, bytes;  // in total
  };
  explicit FairQueue(Capacity capacity) : capacity_(capacity) {}

  struct Entry {
    Key key;
    Item item;
    std::size_t bytes;
  };

  // Appends the item to the queue of `key`. Returns the item that was dropped to free capacity, if any. That is the
  // last item of the key that holds most, and may be the new item. An empty queue accepts any item.
  std::optional<Entry> push(const Key& key, Item item, std::size_t bytes) {
    SubQueue& queue = queues_[key];
    queue.items.emplace_back(std::move(item), bytes);
    queue.bytes += bytes;
    ++items_;
    bytes_ += bytes;
    order_.enter(key);
    if (items_ == 1 || (items_ <= capacity_.items && bytes_ <= capacity_.bytes)) return std::nullopt;
    return drop_last_of(largest_queue());
  }

  // Returns the next item to serve. Afterwards, charge its cost to its key.
  std::optional<Entry> take() {
    const std::optional<Key> key = order_.next();
    if (!key) return std::nullopt;
    const auto queue = queues_.find(*key);
    Entry entry{*key, std::move(queue->second.items.front().first), queue->second.items.front().second};
    queue->second.items.pop_front();
    removed(queue, 1, entry.bytes);
    return entry;
  }

  // Drops all items of `key` and returns their number.
  std::size_t drop(const Key& key) {
    const auto queue = queues_.find(key);
    if (queue == queues_.end() || queue->second.items.empty()) return 0;
    const std::size_t items = queue->second.items.size();
    queue->second.items.clear();
    removed(queue, items, queue->second.bytes);
    return items;
  }

  void charge(const Key& key, std::uint64_t cost) { order_.charge(key, cost); }

  bool empty() const { return items_ == 0; }
  std::size_t size() const { return items_; }
  std::size_t bytes() const { return bytes_; }
  std::size_t keys() const { return order_.waiting(); }  // only those with waiting items
  std::size_t size_of(const Key& key) const {
    const auto queue = queues_.find(key);
    return queue == queues_.end() ? 0 : queue->second.items.size();
  }
  std::size_t bytes_of(const Key& key) const {
    const auto queue = queues_.find(key);
    return queue == queues_.end() ? 0 : queue->second.bytes;
  }

 private:
  struct SubQueue {
    std::deque<std::pair<Item, std::size_t>> items;  // with their bytes
    std::size_t bytes = 0;
  };
  using SubQueues = std::map<Key, SubQueue>;

  // Returns the queue that takes the largest share of the capacity, in bytes or in items.
  typename SubQueues::iterator largest_queue() {
    const auto share = [&](const SubQueue& queue) {
      return std::max(queue.bytes * capacity_.items, queue.items.size() * capacity_.bytes);
    };
    auto largest = queues_.begin();
    for (auto queue = queues_.begin(); queue != queues_.end(); ++queue) {
      if (share(queue->second) > share(largest->second)) largest = queue;
    }
    return largest;
  }

  Entry drop_last_of(typename SubQueues::iterator queue) {
    Entry entry{queue->first, std::move(queue->second.items.back().first), queue->second.items.back().second};
    queue->second.items.pop_back();
    removed(queue, 1, entry.bytes);
    return entry;
  }

  void removed(typename SubQueues::iterator queue, std::size_t items, std::size_t bytes) {
    BW_ASSERT(items_ >= items && queue->second.bytes >= bytes);
    queue->second.bytes -= bytes;
    items_ -= items;
    bytes_ -= bytes;
    if (queue->second.items.empty()) order_.leave(queue->first);
  }

  const Capacity capacity_;
  SubQueues queues_;  // one for every key that ever waited, because most keys return
  FairScheduler<Key> order_;
  std::size_t items_ = 0, bytes_ = 0;
};

}  // namespace breakwater
