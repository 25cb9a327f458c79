// What remains of a damaged store: its intact records, and the holes between them (docs/design/disk.md, "Repair").
#pragma once

#include "store/disk.hpp"
#include "store/head.hpp"

namespace breakwater {

// Visits what a table shows, in key order as far as that is undamaged, and with the checksums. An empty key stands for
// a part that cannot be read. The visitor must not stop the walk.
using Remains = std::function<void(Table table, const RecordVisitor& visit)>;
// For a disk whose structure is sound. It must outlive the result.
Remains remains_of(const Disk& disk);

// A range of keys in which records may be missing. It only guides a search: whatever is found must be verified.
struct Hole {
  Bytes after = {}, before = {};  // the keys of the intact records around it; empty at an end of the table
  std::uint64_t records = 0;      // the damaged records in it
  bool has_unreadable_part = false;
  Bytes key = {}, checksum = {};  // of the first damaged record; either may be wrong

  bool may_have_held(Table table, ByteView its_key, ByteView value) const;
};
bool any_may_have_held(std::span<const Hole> holes, Table table, ByteView key, ByteView value);

// Sorts what one table shows into intact records and holes.
class RecordSieve {
 public:
  static constexpr std::size_t kMaxHoles = 4096;  // further damage widens the last hole

  explicit RecordSieve(Table table) : table_(table) {}
  // Returns whether the record is intact, and follows the previous intact one.
  bool add(ByteView key, ByteView sealed);

  const std::vector<Hole>& holes() const { return holes_; }
  const Bytes& last_key() const { return last_key_; }  // of an intact record
  // Both leave out the store's head. The second also covers the damaged records, by their stored checksums.
  const TableDigest& intact() const { return intact_; }
  const TableDigest& shown() const { return shown_; }

 private:
  void add_damage(ByteView key, ByteView sealed);

  Table table_;
  std::vector<Hole> holes_;
  bool is_in_hole_ = false;
  Bytes last_key_;
  TableDigest intact_, shown_;
};

}  // namespace breakwater
