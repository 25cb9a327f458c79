// The head of a store: a few bytes that count its transactions and summarize the content of each table.
#pragma once

#include <array>

#include "core/engine/record.hpp"

namespace breakwater {

// Summarizes a table as the number of records and the sum of their checksums (store/layout.hpp), which cover table, key
// and value. A missing, added or altered record changes the digest; the order of the writes does not. Like the
// checksums, it detects damage but not forgery.
class TableDigest {
 public:
  // `sealed` is a value as stored, with its checksum first. One too short for a checksum is counted, but not summed.
  void add(ByteView sealed);
  void remove(ByteView sealed);
  std::uint64_t records() const { return records_; }
  auto operator<=>(const TableDigest&) const = default;

 private:
  friend void encode(Writer& out, const TableDigest& digest);
  friend TableDigest decode_table_digest(Reader& in);
  std::uint64_t records_ = 0;
  std::array<std::uint64_t, 2> sum_{};  // each modulo 2^64
};

// Layout: the number of records u64, then the sum as two u64.

// Every transaction writes the head under head_key() in Table::meta. The digest of that table leaves the head out.
struct StoreHead {
  std::uint64_t transactions = 0;  // each transaction adds exactly one
  std::array<TableDigest, kTableCount> tables;

  TableDigest& of(Table table) { return tables[static_cast<std::size_t>(table)]; }
  const TableDigest& of(Table table) const { return tables[static_cast<std::size_t>(table)]; }
  auto operator<=>(const StoreHead&) const = default;
};

// Layout: transactions u64, then the digest of each table in the order of the enum.
Bytes encode(const StoreHead& head);
std::optional<StoreHead> decode_head(ByteView value);
// Takes the record's value as stored. Returns nothing if it is damaged.
std::optional<StoreHead> unseal_head(ByteView sealed);

bool is_head(Table table, ByteView key);
Bytes head_key();

}  // namespace breakwater
