#include "store/start_mark.hpp"

namespace breakwater {

namespace {
const Bytes kJoinedKey = to_bytes("joined");  // the value is empty
}  // namespace

std::expected<StartPhase, StoreError> start_phase_of(const Store& store) {
  const auto joined = store.get(Table::meta, kJoinedKey);
  if (!joined) return std::unexpected(joined.error());
  return *joined ? StartPhase::joined : store.was_empty() ? StartPhase::asks : StartPhase::begun;
}

std::expected<void, StoreError> mark_joined(Store& store) {
  const Record joined{Table::meta, kJoinedKey, Bytes{}};
  return store.was_empty() ? store.claim({joined}) : store.commit({&joined, 1});
}

std::expected<void, StoreError> mark_begun(Store& store) {
  const Record gone{Table::meta, kJoinedKey, std::nullopt};
  return store.commit({&gone, 1});
}

}  // namespace breakwater
