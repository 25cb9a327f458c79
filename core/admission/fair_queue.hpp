// A bounded queue that serves the work of several senders fairly.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "core/admission/fair_scheduler.hpp"

namespace breakwater {

// The items of one key keep their order, and FairScheduler chooses between keys. When the queue is full, the key that
// holds most loses an item, so a modest key always gets in. One thread. Bounded by its capacity and the number of keys.
template <class Key, class Item>
class FairQueue {
 public:
  // `capacity` limits the sum of the items' sizes, which are in any one unit.
  explicit FairQueue(std::size_t capacity) : capacity_(capacity) {}

  struct Entry {
    Key key;
    Item item;
  };

  // Appends the item to the queue of `key`. Afterwards, call evict() until it returns nothing.
  void push(const Key& key, Item item, std::size_t size) {
    SubQueue& queue = queues_[key];
    queue.items.emplace_back(std::move(item), size);
    queue.size += size;
    size_ += size;
    ++items_;
    order_.enter(key);
  }

  // If the queue is over capacity, removes and returns the newest item of the key that holds most. A sole item stays.
  std::optional<Entry> evict() {
    if (size_ <= capacity_ || items_ == 1) return std::nullopt;
    auto& [key, queue] = *std::ranges::max_element(queues_, {}, [](const auto& other) { return other.second.size; });
    return remove(key, queue, std::prev(queue.items.end()));
  }

  // Returns the next item to serve. Afterwards, charge its cost to its key.
  std::optional<Entry> take() {
    const std::optional<Key> key = order_.next();
    if (!key) return std::nullopt;
    SubQueue& queue = queues_.at(*key);
    return remove(*key, queue, queue.items.begin());
  }

  void charge(const Key& key, std::uint64_t cost) { order_.charge(key, cost); }

  void drop(const Key& key) {
    for (SubQueue& queue = queues_[key]; !queue.items.empty();) remove(key, queue, queue.items.begin());
  }

  bool empty() const { return items_ == 0; }

 private:
  using Items = std::deque<std::pair<Item, std::size_t>>;  // each item with its size
  struct SubQueue {
    Items items;
    std::size_t size = 0;
  };

  Entry remove(const Key& key, SubQueue& queue, const typename Items::iterator& item) {
    Entry entry{key, std::move(item->first)};
    queue.size -= item->second;
    size_ -= item->second;
    --items_;
    queue.items.erase(item);
    if (queue.items.empty()) order_.leave(key);
    return entry;
  }

  const std::size_t capacity_;
  std::map<Key, SubQueue> queues_;  // entries are never erased, because most keys return
  FairScheduler<Key> order_;
  std::size_t items_ = 0, size_ = 0;
};

}  // namespace breakwater
