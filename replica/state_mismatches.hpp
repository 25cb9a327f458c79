// The record in which a replica keeps the peers whose states have differed from its own. It lasts until the
// configuration ends. node/monitoring/state_comparison.hpp finds these mismatches, and an audit reads them.
#pragma once

#include <map>

#include "crypto/hash/digest.hpp"
#include "store/store.hpp"

namespace breakwater {

// For each peer, a slot after which its state differed. A replica that knows its own state to be wrong names itself.
using StateMismatches = std::map<ReplicaId, SequenceNumber>;

// In Table::meta. Layout: the configuration's name | for each mismatch: replica u32, slot u64.
inline constexpr std::string_view kStateMismatchesKey = "state mismatches";

// Returns none if the record is damaged, which a check of the store reports.
inline StateMismatches state_mismatches(const Store& store, const Digest& configuration) {
  StateMismatches mismatches;
  const auto saved = store.get(Table::meta, as_bytes(kStateMismatchesKey));
  if (!saved || !*saved) return mismatches;
  Reader in(**saved);
  if (Digest::from(in.raw(Digest::kSize)) != configuration) return mismatches;
  while (in.remaining() >= sizeof(std::uint32_t) + sizeof(std::uint64_t)) {
    const ReplicaId with(in.u32());
    mismatches.emplace(with, SequenceNumber(in.u64()));
  }
  return mismatches;
}

inline Record state_mismatches_record(const Digest& configuration, const StateMismatches& mismatches) {
  Writer value;
  value.fixed(configuration);
  for (const auto& [with, slot] : mismatches) value.u32(with.value).u64(slot.value);
  return {Table::meta, to_bytes(kStateMismatchesKey), value.take()};
}

}  // namespace breakwater
