#include "store/start_mark.hpp"

namespace breakwater {

namespace {
const Bytes kImportedKey = to_bytes("imported");  // only format 6 wrote this
const Bytes kJoinedKey = to_bytes("joined");      // the value is empty
}  // namespace

std::expected<Start, StoreError> start_of(const Store& store) {
  const auto imported = store.get(Table::meta, kImportedKey);
  if (!imported) return std::unexpected(imported.error());
  if (*imported) {
    return std::unexpected(
        StoreError{store.where() + " was imported by an older program; put it aside, and import again"});
  }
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
