// The entries of the log, and their canonical layouts. A term is a ViewNumber and an index is a SequenceNumber, because
// core/ uses these types for both fault models.
#pragma once

#include "core/ids.hpp"
#include "crypto/batch.hpp"

namespace breakwater::raft {

// `batch` is null for the entry with which a leader begins its term: it executes nothing.
struct Entry {
  ViewNumber term;
  BatchPtr batch;
};

inline const Digest& digest_of(const Entry& entry) {
  return entry.batch == nullptr ? kNullDigest : entry.batch->digest;
}

// Layout: term u64 | the canonical batch, if any. Both the journal and messages use this layout.
Bytes encode_entry(const Entry& entry);
std::optional<Entry> decode_entry(ByteView bytes);

// A committed entry with its index, as the archive stores it. Layout: sequence u64 | entry.
struct ArchivedEntry {
  SequenceNumber sequence;
  Entry entry;
};
Bytes encode_archived(const ArchivedEntry& archived);
std::optional<ArchivedEntry> decode_archived(ByteView bytes);

}  // namespace breakwater::raft
