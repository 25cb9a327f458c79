// The old slots that a replica keeps when it installs a fetched state. A quorum vouches for that state. But if more
// than f replicas lie, another quorum may have vouched for different slots here, and their certificates are the only
// proof. So an installation never deletes them, and an audit reads them.
//
// Archived slots up to the checkpoint stay where they are. Later slots would be executed at the next start, so they
// move to Table::transcripts. That table also holds the new-views, which have shorter keys.
#pragma once

#include <set>

#include "crypto/hash/digest.hpp"
#include "store/store.hpp"

namespace breakwater {

// This key in Table::meta lists the checkpoints whose fetched states were installed, u64 each. The archived slots up to
// the last of those checkpoints did not produce the present state, and are kept only for audits.
inline Bytes installed_checkpoints_key() { return to_bytes("taken over"); }

inline std::expected<std::set<SequenceNumber>, StoreError> installed_checkpoints(const Store& store) {
  const auto value = store.get(Table::meta, installed_checkpoints_key());
  if (!value) return std::unexpected(value.error());
  std::set<SequenceNumber> checkpoints;
  if (!*value) return checkpoints;
  for (Reader in(**value); in.remaining() >= sizeof(std::uint64_t);) checkpoints.emplace(in.u64());
  return checkpoints;
}

inline Record installed_checkpoints_record(const std::set<SequenceNumber>& checkpoints) {
  Writer value;
  for (const SequenceNumber n : checkpoints) value.u64(n.value);
  return {Table::meta, installed_checkpoints_key(), value.take()};
}

// This key in Table::meta lists the installed states: a u64 and a root each. The replica did not compute them, and more
// than f Byzantine replicas can invent one. Later slots then have other results here, and only that root shows it.
inline Bytes installed_states_key() { return to_bytes("installed states"); }
using InstalledStates = std::set<std::pair<SequenceNumber, Digest>>;

inline std::expected<InstalledStates, StoreError> installed_states(const Store& store) {
  const auto value = store.get(Table::meta, installed_states_key());
  if (!value) return std::unexpected(value.error());
  InstalledStates states;
  if (!*value) return states;
  for (Reader in(**value); in.remaining() >= sizeof(std::uint64_t) + Digest::kSize;)
    states.insert({SequenceNumber(in.u64()), in.fixed<Digest>()});
  return states;
}

inline Record installed_states_record(const InstalledStates& states) {
  Writer value;
  for (const auto& [n, root] : states) value.u64(n.value).fixed(root);
  return {Table::meta, installed_states_key(), value.take()};
}

// The key of a moved slot in Table::transcripts: its number, big-endian, and a digest, as a number may recur.
inline Bytes superseded_slot_key(SequenceNumber sequence, ByteView record) {
  return Writer().ordered_u64(sequence.value).fixed(hash("past slot", record)).take();
}
inline bool is_superseded_slot(ByteView key) { return key.size() == sizeof(std::uint64_t) + Digest::kSize; }

}  // namespace breakwater
