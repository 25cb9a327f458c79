#include "store/start_mark.hpp"

#include <algorithm>
#include <array>

namespace breakwater {

namespace {
const Bytes kImportedKey = to_bytes("imported");  // sequence u64, term u64
const Bytes kJoinedKey = to_bytes("joined");      // the value is empty
constexpr std::size_t kRecordsPerTransaction = 1000;
}  // namespace

std::expected<std::optional<NotBegun>, StoreError> not_begun(const Store& store) {
  const auto imported = store.get(Table::meta, kImportedKey);
  if (!imported) return std::unexpected(imported.error());
  const auto joined = store.get(Table::meta, kJoinedKey);
  if (!joined) return std::unexpected(joined.error());
  NotBegun mark{{}, joined->has_value()};
  if (*imported) {
    Reader in(**imported);
    mark.given.sequence = SequenceNumber(in.u64());
    mark.given.term = ViewNumber(in.u64());
    if (!in.finished()) return std::unexpected(StoreError{store.where() + ": the mark of its import does not decode"});
  }
  const bool is_marked = *imported || *joined;
  return is_marked || store.was_empty() ? std::optional(mark) : std::nullopt;
}

std::expected<void, StoreError> note_joined(Store& store) {
  const Record joined{Table::meta, kJoinedKey, Bytes{}};
  return store.was_empty() ? store.claim({joined}) : store.commit({&joined, 1});
}

std::expected<void, StoreError> note_begun(Store& store) {
  const std::array<Record, 2> gone{
      {{Table::meta, kImportedKey, std::nullopt}, {Table::meta, kJoinedKey, std::nullopt}}};
  return store.commit(gone);
}

std::expected<void, StoreError> fill_imported(Store& empty, const GivenHistory& given, std::vector<Record> records) {
  records.insert(records.begin(),
                 {Table::meta, kImportedKey, Writer().u64(given.sequence.value).u64(given.term.value).take()});
  const std::span<const Record> all(records);
  for (std::size_t at = 0; at < all.size(); at += kRecordsPerTransaction) {
    const auto part = all.subspan(at, std::min(kRecordsPerTransaction, all.size() - at));
    if (auto done = empty.commit(part); !done) return done;
  }
  return empty.claim();
}

}  // namespace breakwater
