#include "store/start_mark.hpp"

namespace breakwater {

namespace {
const Bytes kJoinedKey = to_bytes("joined");  // the value is empty
}  // namespace

std::expected<Start, StoreError> start_of(const Store& store) {
  const auto joined = store.get(Table::meta, kJoinedKey);
  if (!joined) return std::unexpected(joined.error());
  return *joined ? Start::joined : store.was_empty() ? Start::asks : Start::begun;
}

std::expected<void, StoreError> note_joined(Store& store) {
  const Record joined{Table::meta, kJoinedKey, Bytes{}};
  return store.was_empty() ? store.claim({joined}) : store.commit({&joined, 1});
}

std::expected<void, StoreError> note_begun(Store& store) {
  const Record gone{Table::meta, kJoinedKey, std::nullopt};
  return store.commit({&gone, 1});
}

}  // namespace breakwater
