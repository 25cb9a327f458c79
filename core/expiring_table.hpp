// Replicated records that are kept for a time: the outcomes of calls, and the tombstones of a service.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "core/bytes.hpp"
#include "core/ids.hpp"

namespace breakwater {

// Records are appended to pages, and each page is one leaf. So a checkpoint writes only the newest pages, and no client
// can choose where its records lie in the state tree. The oldest page goes when all its records have expired. The index
// is derived from the pages. Deterministic; one thread.
//
// Leaf: prefix + page number (u64, big-endian). Per record: key 16 | owner u32 | expiry u64 | value as a blob.
class ExpiringTable {
 public:
  static constexpr std::size_t kPageBytes = 16'000;  // a page takes records until it has this size
  static constexpr std::size_t kIndexBytes = 80;     // the memory that a record needs besides its bytes

  // `prefix` begins the keys of its leaves, and must have static storage.
  explicit ExpiringTable(std::string_view prefix) : prefix_(prefix) {}

  // Returns the newest value of `key`, unless that has expired. The view is valid until the next change. Only the first
  // 16 bytes of a key count.
  std::optional<ByteView> find(const Digest& key, AgreedTime now) const;
  // An owner may add a record while it holds fewer bytes than are free (Choudhury and Hahne, "Dynamic Queue Length
  // Thresholds", 1998). So one owner gets half of `capacity`, and always leaves room for others. It drops expired pages
  // if that helps, and never a record that has not expired.
  bool make_room(ClientId owner, std::uint64_t capacity, AgreedTime now);
  // How near the owner with most records is to its limit: 0 in an empty table, and 1 when it has no room.
  double usage(std::uint64_t capacity) const;
  // The caller guarantees that make_room() returned true.
  void add(ClientId owner, const Digest& key, ByteView value, AgreedTime expiry);
  // Drops at most one page, so that it is always quick. Returns false if the oldest page has not expired.
  bool drop_expired_page(AgreedTime now);

  // As in StateMachine (breakwater/state_machine.hpp).
  bool owns(ByteView key) const { return as_text(key).starts_with(prefix_); }
  std::vector<Bytes> take_changed();
  std::optional<Bytes> leaf(ByteView key) const;
  bool load_leaf(ByteView key, ByteView value);

 private:
  using Key = FixedBytes<struct ExpiringKeyTag, 16>;
  struct Record {
    Key key;
    ClientId owner;
    AgreedTime expiry;
    ByteView value;
    std::uint64_t memory() const { return Key::kSize + 4 + 8 + 4 + value.size() + kIndexBytes; }
  };
  struct Page {
    Bytes records;
    AgreedTime expiry;  // the latest of its records
  };
  using Place = std::pair<std::uint64_t, std::size_t>;  // a page's number, and an offset in it

  static Key key_of(const Digest& digest) { return *Key::from(digest.view().first(Key::kSize)); }
  std::size_t shard_of(const Key& key) const { return Reader(key.view()).u32() % index_.size(); }
  static Record read_record(Reader& in);
  std::optional<std::uint64_t> page_number(ByteView key) const;
  void index(const Record& record, const Place& place, Page& page);

  std::string_view prefix_;
  std::map<std::uint64_t, Page> pages_;
  // The newest record of each key. Keys are digests, so a look-up meets a small tree and few cache misses. Chosen keys
  // can only make one tree large.
  std::vector<std::map<Key, Place>> index_{std::size_t{1} << 12};
  std::map<ClientId, std::uint64_t> memory_of_;
  std::uint64_t memory_ = 0;
  std::set<std::uint64_t> changed_;
};

}  // namespace breakwater
