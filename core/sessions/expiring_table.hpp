// Replicated records that expire: the outcomes of calls, and a service's tombstones (markers of cancelled ids).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "breakwater/state_machine.hpp"
#include "breakwater/state_table.hpp"
#include "core/bytes.hpp"
#include "core/ids.hpp"

namespace breakwater {

inline std::uint64_t idempotency_window_us(const ServiceSettings& settings) {
  return settings.get(kIdempotencyWindow) * 1'000'000;
}

// Records are appended to pages, and each page is one leaf. Records that expire within the same sixteenth of the
// idempotency window share pages, and a page's number is a time by which all of them have expired. So pages expire in
// the order of their numbers, also when the window changes, and a checkpoint writes only a few. The index is derived
// from the pages. Deterministic; one thread.
//
// Leaf: prefix + page number (u64, big-endian). Per record: key 16 | owner u32 | expiry u64 | value as a blob.
class ExpiringTable {
 public:
  static constexpr std::size_t kPageBytes = 16'000;  // a page takes records until it has this size
  static constexpr std::size_t kIndexBytes = 80;     // the memory that a record is charged besides its bytes

  // How clients (the owners of records) share the capacity. An owner may add a record while it holds fewer bytes than
  // are free (Choudhury and Hahne, "Dynamic Queue Length Thresholds", 1998), so one owner gets half. It can come to
  // hold more: add() never refuses, and the capacity may shrink. So of its bytes, this many count against another:
  enum class Sharing : std::uint8_t {
    half,  // at most half of the capacity. So no single owner can fill the table.
    // At most as much as the other owner holds. So each of n owners gets 1/(n+1) of the capacity, whatever the others
    // add. The k-th largest gets no more than 1/(k+1), so all shares add up to less than ln(n+1) times the capacity.
    max_min,
  };

  // The keys of this table's leaves begin with `prefix`, which must have static storage.
  explicit ExpiringTable(std::string_view prefix, Sharing sharing = Sharing::half)
      : prefix_(prefix), sharing_(sharing) {}

  struct Entry {
    ByteView value;  // valid until the next change
    AgreedTime expiry;
  };
  // Returns the newest entry of `key`, unless that has expired. Only the first 16 bytes of a key count.
  std::optional<Entry> find(const Digest& key, AgreedTime now) const;
  // Returns whether the context's client may add a record; `capacity` is in bytes. It drops expired pages if that
  // helps, and never a record that has not expired.
  bool make_room(std::uint64_t capacity, const CommandContext& context);
  // Like make_room(), but it drops nothing.
  bool has_room(std::uint64_t capacity, const CommandContext& context) const;
  // The largest capacity, in bytes, at which some owner would have no room.
  std::uint64_t demand() const;
  // The demand as a share of `capacity`. It is 1 only if some owner would find no room at `now`.
  double usage(std::uint64_t capacity, AgreedTime now) const;
  // Adds a record that belongs to the context's client, even if that client has no room.
  void add(const Digest& key, ByteView value, AgreedTime expiry, const CommandContext& context);
  // Moves the newest record of `key`, which must exist, to a later expiry. Unlike add(), that takes no more memory, but
  // it rewrites the record's old page.
  void postpone(const Digest& key, AgreedTime expiry, const CommandContext& context);
  bool is_empty() const { return pages_.empty(); }
  // Drops at most one page, so that it is always quick. Returns false if the first page has not expired.
  bool drop_expired_page(AgreedTime now);
  // Writes the whole table again, with only the records that find() returns at `time`. None expires after `latest`.
  void keep_unexpired(AgreedTime time, AgreedTime latest, const CommandContext& context);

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
    AgreedTime expiry;  // the latest expiry of its records
  };
  // Where a record is: the page number, split in two to avoid padding in the index, and the offset in that page.
  struct Location {
    std::uint32_t high, low, offset;
    std::uint64_t page() const { return std::uint64_t{high} << 32 | low; }
    auto operator<=>(const Location&) const = default;
  };
  struct Lookup {
    std::uint64_t hash;
    std::optional<Location> newest;
  };

  static Key key_of(const Digest& digest) { return *Key::from(digest.view().first(Key::kSize)); }
  Lookup look_up(const Key& key) const;
  Record record_at(const Location& location) const;
  static Record read_record(Reader& in);
  std::optional<std::uint64_t> page_number(ByteView key) const;
  std::uint64_t page_for(AgreedTime expiry, const Lookup& older, const CommandContext& context);
  void index(const Record& record, const Lookup& known, std::uint64_t page, std::size_t offset);
  std::uint64_t& memory_to_change(ClientId owner);
  std::uint64_t memory_above(std::uint64_t level) const;
  void append(const Record& record, const CommandContext& context);
  void erase_superseded(const Location& location);

  std::string_view prefix_;
  Sharing sharing_;
  std::map<std::uint64_t, Page> pages_;
  KeyedHash hash_of_;
  detail::HashIndex<Location> index_;  // the newest record of each key
  std::uint64_t memory_ = 0;
  std::map<ClientId, std::uint64_t> memory_of_;
  // The owners by their memory, largest first. It is read, and brought up to date, only when the table is full.
  mutable std::set<std::pair<std::uint64_t, ClientId>, std::greater<>> by_memory_;
  mutable std::vector<ClientId> unranked_;  // the owners whose entry in by_memory_ is missing
  std::set<std::uint64_t> changed_;
};

}  // namespace breakwater
