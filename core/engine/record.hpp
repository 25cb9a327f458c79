// The tables of a replica's store, and the records that an engine and the application write to them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/bytes.hpp"

namespace breakwater {

// Durable tables. The store lays them out, and orders keys as bytes. An engine writes only four of them: `journal` (its
// promises), `archive` (decided slots, by big-endian sequence number), `evidence` and `transcripts` (new-views).
enum class Table : std::uint8_t { meta, journal, archive, leaves, roots, evidence, transcripts, staging };
inline constexpr std::size_t kTableCount = 8;

// One write of a transaction. It puts `value`, or erases the key if `value` is absent.
struct Record {
  Table table;
  Bytes key;
  std::optional<Bytes> value;
};

}  // namespace breakwater
