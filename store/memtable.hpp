// The records that are in the write-ahead log, but not yet in LMDB.
#pragma once

#include <memory>
#include <set>

#include "core/engine/record.hpp"

namespace breakwater {

using RecordPtr = std::shared_ptr<const Record>;

// Orders records as a disk does.
struct ByTableAndKey {
  using is_transparent = void;
  using Key = std::pair<Table, std::string_view>;
  static Key key_of(const Key& key) { return key; }
  static Key key_of(const Record& record) { return {record.table, as_text(record.key)}; }
  static Key key_of(const RecordPtr& record) { return key_of(*record); }
  bool operator()(const auto& a, const auto& b) const { return key_of(a) < key_of(b); }
};

// The last write of each key. A record without a value is an erasure, and hides the value in LMDB.
using Memtable = std::set<RecordPtr, ByTableAndKey>;

inline bool holds_promises(Table table) { return table == Table::meta || table == Table::journal; }

// The key, in LMDB's Table::meta, of the manifest: the record that names the write-ahead log. Without it, LMDB holds
// the whole store. The store's head does not count this record, so a program that knows no such log refuses the store.
inline constexpr std::string_view kWalManifestKey = "wal";
inline RecordPtr erased_manifest() {
  return std::make_shared<Record>(Record{Table::meta, to_bytes(kWalManifestKey), std::nullopt});
}

}  // namespace breakwater
