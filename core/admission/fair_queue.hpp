// A bounded queue that serves the work of several senders fairly.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "core/admission/fair_order.hpp"
#include "core/assert.hpp"

namespace breakwater {

// The items of one key keep their order, and FairOrder chooses between keys. When the queue is full, the key that holds
// most loses an item, so a modest key always gets in. One thread. Bounded by its room and the number of keys.
template <class Key, class Item>
class FairQueue {
 public:
  struct Room {
    std::size_t items, bytes;  // in total
  };
  explicit FairQueue(Room room) : room_(room) {}

  struct Entry {
    Key key;
    Item item;
    std::size_t bytes;
  };

  // Appends the item to the line of `key`. Returns the item that was dropped to make room, if any. That is the last
  // item of the key that holds most, and may be the new item. An empty queue accepts any item.
  std::optional<Entry> push(const Key& key, Item item, std::size_t bytes) {
    Line& line = lines_[key];
    line.items.emplace_back(std::move(item), bytes);
    line.bytes += bytes;
    ++items_;
    bytes_ += bytes;
    order_.enter(key);
    if (items_ == 1 || (items_ <= room_.items && bytes_ <= room_.bytes)) return std::nullopt;
    return drop_last_of(greediest());
  }

  // Returns the next item to serve. Afterwards, charge its cost to its key.
  std::optional<Entry> take() {
    const std::optional<Key> key = order_.next();
    if (!key) return std::nullopt;
    const auto line = lines_.find(*key);
    Entry entry{*key, std::move(line->second.items.front().first), line->second.items.front().second};
    line->second.items.pop_front();
    removed(line, 1, entry.bytes);
    return entry;
  }

  // Drops all items of `key` and returns their number.
  std::size_t drop(const Key& key) {
    const auto line = lines_.find(key);
    if (line == lines_.end() || line->second.items.empty()) return 0;
    const std::size_t items = line->second.items.size();
    line->second.items.clear();
    removed(line, items, line->second.bytes);
    return items;
  }

  void charge(const Key& key, std::uint64_t cost) { order_.charge(key, cost); }

  bool empty() const { return items_ == 0; }
  std::size_t size() const { return items_; }
  std::size_t bytes() const { return bytes_; }
  std::size_t keys() const { return order_.waiting(); }  // only those with waiting items
  std::size_t size_of(const Key& key) const {
    const auto line = lines_.find(key);
    return line == lines_.end() ? 0 : line->second.items.size();
  }
  std::size_t bytes_of(const Key& key) const {
    const auto line = lines_.find(key);
    return line == lines_.end() ? 0 : line->second.bytes;
  }

 private:
  struct Line {
    std::deque<std::pair<Item, std::size_t>> items;  // with their bytes
    std::size_t bytes = 0;
  };
  using Lines = std::map<Key, Line>;

  // Returns the line that takes the largest share of the room, in bytes or in items.
  typename Lines::iterator greediest() {
    const auto share = [&](const Line& line) {
      return std::max(line.bytes * room_.items, line.items.size() * room_.bytes);
    };
    auto limit = lines_.begin();
    for (auto line = lines_.begin(); line != lines_.end(); ++line) {
      if (share(line->second) > share(limit->second)) limit = line;
    }
    return limit;
  }

  Entry drop_last_of(typename Lines::iterator line) {
    Entry entry{line->first, std::move(line->second.items.back().first), line->second.items.back().second};
    line->second.items.pop_back();
    removed(line, 1, entry.bytes);
    return entry;
  }

  void removed(typename Lines::iterator line, std::size_t items, std::size_t bytes) {
    BW_ASSERT(items_ >= items && line->second.bytes >= bytes);
    line->second.bytes -= bytes;
    items_ -= items;
    bytes_ -= bytes;
    if (line->second.items.empty()) order_.leave(line->first);
  }

  const Room room_;
  Lines lines_;  // one for every key that ever waited, because most keys return
  FairOrder<Key> order_;
  std::size_t items_ = 0, bytes_ = 0;
};

}  // namespace breakwater
