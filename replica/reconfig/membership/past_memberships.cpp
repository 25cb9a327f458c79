#include "replica/reconfig/membership/past_memberships.hpp"

#include "store/repair.hpp"

namespace breakwater {

std::expected<Record, StoreError> abandon_state(const Store& store, const AbandonedState& present,
                                                SequenceNumber first_kept) {
  auto states = abandoned_states(store);
  if (!states) return std::unexpected(states.error());
  const auto checkpoint = checkpoint_of(store);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  const auto value = store.get(Table::roots, sequence_key(*checkpoint));
  if (!value) return std::unexpected(value.error());
  // A replica that missed the end of its configuration has a present state that nothing can be compared with.
  const std::optional<Digest> root = *value ? Digest::from(**value) : std::nullopt;
  if (root && *checkpoint != present.slot) states->push_back({present.chain_entry, *checkpoint, *root});
  states->push_back(present);
  std::erase_if(*states, [&](const AbandonedState& state) { return state.slot < first_kept; });
  return abandoned_states_record(*states);
}

}  // namespace breakwater
