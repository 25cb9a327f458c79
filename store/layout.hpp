// The layout of a store: its files, its keys, and how each value is sealed with a checksum. This is independent of
// LMDB, so that the simulator can damage the same bytes.
#pragma once

#include <optional>

#include "core/engine/record.hpp"

namespace breakwater {

// The files in a store's directory. A new data file is written as kFreshDataFile, and renamed when it is complete.
inline constexpr const char *kDataFile = "data.mdb", *kFreshDataFile = "data.mdb.fresh";
inline constexpr const char *kLockFile = "lock.mdb", *kWalFile = "wal";
inline constexpr const char* kRebuildDirectory = "rebuild";    // exists only during a repair
inline constexpr std::array kStoreFiles{kWalFile, kDataFile};  // the files that hold records

// Increase this when a record changes, and also when stored slots would execute differently.
inline constexpr std::uint32_t kStoreFormat = 10;
std::string_view name_of(Table table);
std::optional<Table> table_of(std::string_view name);

// Begins the keys in Table::meta under which a restored group keeps its first state, for audits.
inline constexpr std::string_view kFirstStateKey = "first state ";

// The largest value is a new-view of 16 MiB, or a record derived from one.
inline constexpr std::size_t kMaxValueBytes = std::size_t{32} << 20;

inline constexpr std::size_t kChecksumBytes = 16;
// A sealed value is a checksum over (table, key, value), then the value. So a value that moves to another key
// or table counts as damaged, just like a value with a flipped bit.
Bytes seal_value(Table table, ByteView key, ByteView value);
Record copy_record(Table table, ByteView key, ByteView value);
// Returns the record with its value sealed, as it is stored.
Record sealed(const Record& record);
// Returns nothing if the value is damaged or too long. The view points into `sealed`.
std::optional<ByteView> unseal_value(Table table, ByteView key, ByteView sealed);

// The key of a slot: its number in big-endian, so that byte order is numeric order.
Bytes sequence_key(SequenceNumber sequence);
std::optional<SequenceNumber> sequence_of_key(ByteView key);

}  // namespace breakwater
