// Records in Table::meta for the audit: the earlier configurations in which a replica voted, and the states it gave up.
#pragma once

#include <set>

#include "replica/reconfig/membership/membership_record.hpp"
#include "store/repair.hpp"

namespace breakwater {

inline constexpr std::string_view kVotedInKey = "voted in ";  // followed by the name of a configuration

// Returns the record that the replica voted in a configuration. Write it in the transaction that ends that voting.
inline Record voted_in_record(const Digest& chain_entry) {
  return {Table::meta, Writer().raw(as_bytes(kVotedInKey)).fixed(chain_entry).take(), Bytes{1}};
}

// Returns the digests that identify the configurations in which the replica voted with this store. In the
// configurations between those, the same replica id may have voted on another host.
inline std::expected<std::set<Digest>, StoreError> voted_in(const Store& store, const MembershipRecord& membership,
                                                            const Chain& chain) {
  std::set<Digest> entries;
  if (membership.votes) entries.insert(membership.chain_entry);
  if (membership.votes_from.value > 0) entries.insert(chain.of_slot(membership.votes_from).name);
  const auto read = store.scan(Table::meta, as_bytes(kVotedInKey), [&](ByteView key, ByteView) {
    if (!as_text(key).starts_with(kVotedInKey)) return false;
    if (const auto chain_entry = Digest::from(key.subspan(kVotedInKey.size()))) entries.insert(*chain_entry);
    return true;
  });
  if (!read) return std::unexpected(read.error());
  return entries;
}

// A state that the replica computed itself, and then replaced with a fetched one. Under Raft, clients trusted answers
// from that state. The audit needs its root: the slots alone cannot show that the state was wrong.
struct AbandonedState {
  Digest chain_entry;  // the configuration in which the replica computed it
  SequenceNumber slot;
  Digest root;
};
inline Bytes abandoned_states_key() { return to_bytes("given-up states"); }

inline std::expected<std::vector<AbandonedState>, StoreError> abandoned_states(const Store& store) {
  const auto value = store.get(Table::meta, abandoned_states_key());
  if (!value) return std::unexpected(value.error());
  std::vector<AbandonedState> states;
  if (!*value) return states;
  for (Reader in(**value); in.remaining() >= sizeof(std::uint64_t) + 2 * Digest::kSize;) {
    states.push_back({in.fixed<Digest>(), SequenceNumber(in.u64()), in.fixed<Digest>()});
  }
  return states;
}

// Returns the record that adds `present` and the store's last checkpoint, and drops the states before `first_kept`.
inline std::expected<Record, StoreError> abandon_state(const Store& store, const AbandonedState& present,
                                                       SequenceNumber first_kept) {
  auto states = abandoned_states(store);
  if (!states) return std::unexpected(states.error());
  const auto checkpoint = checkpoint_of(store);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  const auto value = store.get(Table::roots, sequence_key(*checkpoint));
  if (!value) return std::unexpected(value.error());
  // Also keep the last checkpoint: if the replica ran past its configuration's end, no peer has its present state.
  const std::optional<Digest> root = *value ? Digest::from(**value) : std::nullopt;
  if (root && *checkpoint != present.slot) states->push_back({present.chain_entry, *checkpoint, *root});
  states->push_back(present);
  std::erase_if(*states, [&](const AbandonedState& state) { return state.slot < first_kept; });
  Writer out;
  for (const AbandonedState& state : *states) out.fixed(state.chain_entry).u64(state.slot.value).fixed(state.root);
  return Record{Table::meta, abandoned_states_key(), out.take()};
}

}  // namespace breakwater
