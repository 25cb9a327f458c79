// A replicated key-value table whose checkpoints cost what has changed, however many keys it has.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "breakwater/types.hpp"

namespace breakwater {

// A hash function for keys that clients may choose: SipHash-2-4, with a random key for each object. So nobody can
// choose keys that collide, and no result may depend on its values. Any thread.
class KeyedHash {
 public:
  KeyedHash();
  std::uint64_t operator()(std::string_view text) const;

 private:
  std::array<std::uint8_t, 16> key_;
};

namespace detail {

// Finds small values by the KeyedHash of a key that is stored elsewhere. It has many hash tables with linear probing,
// so that none takes long to grow.
template <class Value>
class HashIndex {
 public:
  // Returns the value with this hash for which `has_key(value)` is true.
  std::optional<Value> find(std::uint64_t hash, const auto& has_key) const {
    const std::vector<Entry>& entries = shards_[shard_of(hash)].entries;
    for (std::size_t at = tag_of(hash); !entries.empty(); ++at) {
      const Entry& entry = entries[at & (entries.size() - 1)];
      if (entry.tag == 0) break;
      if (entry.tag == tag_of(hash) && has_key(entry.value)) return entry.value;
    }
    return std::nullopt;
  }
  // Begins to load what find() will need. At -O2, GCC 12.4 drops the call of a function that only prefetches, unless it
  // is inlined.
  [[gnu::always_inline]] void prefetch(std::uint64_t hash) const {
    const std::vector<Entry>& entries = shards_[shard_of(hash)].entries;
    if (!entries.empty()) __builtin_prefetch(&entries[tag_of(hash) & (entries.size() - 1)]);
  }
  // Adds a value, which the caller guarantees is absent.
  void insert(std::uint64_t hash, const Value& value) {
    Shard& shard = shards_[shard_of(hash)];
    if (const std::size_t size = shard.entries.size(); 4 * ++shard.used > 3 * size) {
      for (const Entry& entry : std::exchange(shard.entries, std::vector<Entry>(size == 0 ? 4 : 2 * size))) {
        if (entry.tag != 0) shard.insert(entry);
      }
    }
    shard.insert({tag_of(hash), value});
  }
  // Removes a value, which the caller guarantees is present. Later entries move into the gap, unless it lies before
  // their home position (Knuth, TAOCP §6.4, Algorithm R).
  void erase(std::uint64_t hash, const Value& value) {
    auto& [entries, used] = shards_[shard_of(hash)];
    const std::size_t mask = entries.size() - 1;
    std::size_t gap = tag_of(hash) & mask;
    while (entries[gap].value != value) gap = (gap + 1) & mask;
    for (std::size_t at = (gap + 1) & mask; entries[at].tag != 0; at = (at + 1) & mask) {
      if (((at - entries[at].tag) & mask) >= ((at - gap) & mask)) entries[std::exchange(gap, at)] = entries[at];
    }
    entries[gap] = {};
    --used;
  }

 private:
  struct Entry {
    std::uint32_t tag = 0;  // 0 if the entry is free
    Value value = {};
  };
  struct Shard {
    std::vector<Entry> entries;  // its size is 0 or a power of two
    std::size_t used = 0;
    void insert(const Entry& entry) {
      std::size_t at = entry.tag;
      while (entries[at & (entries.size() - 1)].tag != 0) ++at;
      entries[at & (entries.size() - 1)] = entry;
    }
  };
  static constexpr std::size_t kShards = 256;
  static std::size_t shard_of(std::uint64_t hash) { return (hash >> 32) % kShards; }
  static std::uint32_t tag_of(std::uint64_t hash) { return static_cast<std::uint32_t>(hash) | 0x8000'0000; }

  std::vector<Shard> shards_ = std::vector<Shard>(kShards);
};

}  // namespace detail

// The table is a log of records, packed into pages, and each page is one leaf of the state. A change appends a record.
// Once half of the log is obsolete, each change also moves some records from the oldest page to the end, so that this
// page can go (Rosenblum and Ousterhout, "The Design and Implementation of a Log-Structured File System", 1992). The
// log stays within 2.5 times the most that was ever in use. The index is derived, and takes about 24 bytes for a key.
//
// The leaves depend on the order of put() and erase(), and on nothing else. Keys and values may hold any bytes, and
// clients may choose them. A view is valid until the next change. Several threads may read while none writes.
class StateTable {
 public:
  // A handle for a key, valid until the key is erased, so that other data can refer to it. Rows differ between
  // replicas, so no result and no leaf may depend on them.
  using Row = std::uint32_t;
  static constexpr Row kNoRow = UINT32_MAX;

  // The keys of this table's leaves begin with `prefix`. No other leaf's key may begin with it.
  explicit StateTable(std::string prefix) : prefix_(std::move(prefix)) {}

  // The number of keys.
  std::size_t size() const { return positions_.size() - unused_rows_.size(); }
  // Returns the row of `key`, or nothing if the key is absent.
  std::optional<Row> find(std::string_view key) const;
  // Begins to load what find() will need for `key`, and does not wait for it.
  void prefetch(std::string_view key) const { index_.prefetch(hash_of_(key)); }
  // The key and the value of a row. The caller guarantees that the row's key is present.
  std::string_view key(Row row) const { return record_at(positions_[row]).key; }
  ByteView value(Row row) const { return *record_at(positions_[row]).value; }
  // Visits every row, in an order that is not the same on all replicas. `visit` must not change the table.
  void for_each(const std::function<void(Row)>& visit) const;

  // Sets the value of `key`, and returns its row. The caller guarantees that both together have less than 1 MiB.
  Row put(std::string_view key, ByteView value);
  // Removes `key`, if it is present.
  void erase(std::string_view key);

  // True if `leaf_key` begins with the prefix.
  bool owns(ByteView leaf_key) const { return as_text(leaf_key).starts_with(prefix_); }
  // A StateMachine forwards its four methods of these names to its tables. See <breakwater/state_machine.hpp>.
  std::vector<Bytes> take_changed();
  std::optional<Bytes> leaf(ByteView leaf_key) const;
  bool load_leaf(ByteView leaf_key, ByteView value);
  bool finish_loading();

 private:
  using Position = std::uint64_t;  // the number of a page, and in the lowest 16 bits an offset in it
  struct Record {
    std::string_view key;
    std::optional<ByteView> value;  // nothing: the key was erased
    std::size_t bytes;              // in its page; 0 if it does not decode
  };

  static Record record_in(ByteView page, std::size_t offset);
  Record record_at(Position position) const;
  Position append(std::string_view key, std::optional<ByteView> value);
  void compact(std::size_t obsolete_bytes);
  Bytes page_key(std::uint64_t number) const;

  Row find(std::string_view key, std::uint64_t hash) const;
  Row add_row(std::uint64_t hash);
  void remove_row(Row row, std::uint64_t hash);

  std::string prefix_;
  std::deque<Bytes> pages_;
  std::uint64_t first_page_ = 0;
  std::uint64_t bytes_ = 0, live_bytes_ = 0;  // the size of all records, and of those not yet obsolete
  std::uint64_t credit_ = 0;                  // how many bytes compaction may still move from the oldest pages
  std::set<std::uint64_t> changed_pages_;
  bool is_credit_changed_ = false;
  std::map<std::uint64_t, Bytes> loaded_pages_;

  KeyedHash hash_of_;
  detail::HashIndex<Row> index_;
  std::deque<Position> positions_;  // for each row, where its key's newest record is
  std::deque<Row> unused_rows_;
};

}  // namespace breakwater
