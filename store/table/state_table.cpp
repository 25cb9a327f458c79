// Implements StateTable (breakwater/state_table.hpp). The keys and values of a table's leaves are:
//
//   prefix + page number (u64, big-endian)   records. Each has the length of its key, the length of its value plus one
//                                            (0 for an erased key), both as varints, and then the key and the value.
//   prefix                                   the credit for moving records, u64; absent while it is 0
#include "breakwater/state_table.hpp"

#include <algorithm>
#include <utility>

#include "core/bytes.hpp"
#include "crypto/hash/keyed_hash.hpp"

namespace breakwater {

namespace {

// With its checksum and LMDB's header, a table page fills one LMDB page. A longer record gets a table page of its own.
constexpr std::size_t kTablePageBytes = 4096 - 16 - 16;
constexpr unsigned kOffsetBits = 16;
constexpr std::uint64_t kUnusedRow = UINT64_MAX;  // the position of a row that holds no key

}  // namespace

KeyedHash::KeyedHash() : key_(random_short_hash_key().bytes) {}

std::uint64_t KeyedHash::operator()(std::string_view text) const { return short_hash({key_}, as_bytes(text)); }

std::optional<StateTable::Row> StateTable::find(std::string_view key) const {
  const Row row = find(key, hash_of_(key));
  return row == kNoRow ? std::nullopt : std::optional(row);
}

void StateTable::for_each(const std::function<void(Row)>& visit) const {
  for (Row row = 0; row < positions_.size(); ++row) {
    if (positions_[row] != kUnusedRow) visit(row);
  }
}

StateTable::Row StateTable::put(std::string_view key, ByteView value) {
  const std::uint64_t hash = hash_of_(key);
  Row row = find(key, hash);
  std::size_t obsolete_bytes = 0;
  if (row == kNoRow) {
    row = add_row(hash);
  } else {
    const Record old = record_at(positions_[row]);
    if (std::ranges::equal(*old.value, value)) return row;
    obsolete_bytes = old.bytes;
  }
  const std::uint64_t before = bytes_;
  positions_[row] = append(key, value);
  live_bytes_ += bytes_ - before - obsolete_bytes;
  compact(obsolete_bytes);
  return row;
}

void StateTable::erase(std::string_view key) {
  const std::uint64_t hash = hash_of_(key);
  const Row row = find(key, hash);
  if (row == kNoRow) return;
  const std::size_t old_bytes = record_at(positions_[row]).bytes;
  const std::uint64_t before = bytes_;
  append(key, std::nullopt);
  remove_row(row, hash);
  live_bytes_ -= old_bytes;
  compact(old_bytes + bytes_ - before);
}

// --- the log

StateTable::Record StateTable::record_in(ByteView page, std::size_t offset) {
  Reader in(page.subspan(offset));
  const std::uint64_t key_bytes = in.varint(), value_tag = in.varint();
  Record record{as_text(in.raw(key_bytes)), std::nullopt, 0};
  if (value_tag > 0) record.value = in.raw(value_tag - 1);
  if (!in.failed()) record.bytes = page.size() - offset - in.remaining();
  return record;
}

StateTable::Record StateTable::record_at(Position position) const {
  return record_in(pages_[(position >> kOffsetBits) - first_page_], position % (1u << kOffsetBits));
}

StateTable::Position StateTable::append(std::string_view key, std::optional<ByteView> value) {
  Writer record;
  record.varint(key.size()).varint(value ? value->size() + 1 : 0).raw(as_bytes(key)).raw(value.value_or(ByteView()));
  if (pages_.empty() || pages_.back().size() + record.size() > kTablePageBytes) {
    if (!pages_.empty() && pages_.back().size() < kTablePageBytes * 7 / 8) pages_.back().shrink_to_fit();
    pages_.emplace_back().reserve(kTablePageBytes);
  }
  Bytes& page = pages_.back();
  const std::uint64_t number = first_page_ + pages_.size() - 1;
  const Position position = number << kOffsetBits | page.size();
  page.insert(page.end(), record.bytes().begin(), record.bytes().end());
  bytes_ += record.size();
  if (changed_pages_.empty() || *changed_pages_.rbegin() != number) changed_pages_.insert(number);
  return position;
}

// Frees the oldest pages by moving their live records to the log's end. Each obsolete byte earns two bytes of credit
// for that work, so no change takes long. An erasure is dropped, as all older records of its key are gone by then.
void StateTable::compact(std::size_t obsolete_bytes) {
  const std::uint64_t credit_before = credit_;
  credit_ = bytes_ > 2 * live_bytes_ && pages_.size() > 1 ? credit_ + 2 * obsolete_bytes : 0;
  while (pages_.size() > 1 && credit_ >= pages_.front().size()) {
    const Bytes& oldest = pages_.front();
    for (std::size_t offset = 0; offset < oldest.size();) {
      const Record record = record_in(oldest, offset);
      const Row row = find(record.key, hash_of_(record.key));
      if (row != kNoRow && positions_[row] == (first_page_ << kOffsetBits | offset))
        positions_[row] = append(record.key, record.value);
      offset += record.bytes;
    }
    credit_ -= oldest.size();
    bytes_ -= oldest.size();
    changed_pages_.insert(first_page_++);
    pages_.pop_front();
  }
  is_credit_changed_ |= credit_ != credit_before;
}

// --- the index

StateTable::Row StateTable::find(std::string_view wanted, std::uint64_t hash) const {
  return index_.find(hash, [&](Row row) { return key(row) == wanted; }).value_or(kNoRow);
}

// Adds a row to the index. The caller then sets the row's position in the log.
StateTable::Row StateTable::add_row(std::uint64_t hash) {
  const Row row = unused_rows_.empty() ? static_cast<Row>(positions_.size()) : unused_rows_.back();
  if (unused_rows_.empty()) positions_.push_back(kUnusedRow);
  else unused_rows_.pop_back();
  index_.insert(hash, row);
  return row;
}

void StateTable::remove_row(Row row, std::uint64_t hash) {
  index_.erase(hash, row);
  positions_[row] = kUnusedRow;
  unused_rows_.push_back(row);
}

// --- leaves

Bytes StateTable::page_key(std::uint64_t number) const {
  return Writer().raw(as_bytes(prefix_)).ordered_u64(number).take();
}

std::vector<Bytes> StateTable::take_changed() {
  std::vector<Bytes> keys;
  if (std::exchange(is_credit_changed_, false)) keys.push_back(to_bytes(prefix_));
  for (const std::uint64_t number : std::exchange(changed_pages_, {})) keys.push_back(page_key(number));
  return keys;
}

std::optional<Bytes> StateTable::leaf(ByteView leaf_key) const {
  if (!owns(leaf_key)) return std::nullopt;
  Reader at(leaf_key.subspan(prefix_.size()));
  if (at.finished()) return credit_ == 0 ? std::nullopt : std::optional(Writer().u64(credit_).take());
  const std::uint64_t page_index = at.ordered_u64() - first_page_;
  return at.finished() && page_index < pages_.size() ? std::optional(pages_[page_index]) : std::nullopt;
}

bool StateTable::load_leaf(ByteView leaf_key, ByteView value) {
  if (!owns(leaf_key) || !pages_.empty()) return false;
  Reader at(leaf_key.subspan(prefix_.size()));
  if (at.finished()) {
    Reader in(value);
    return std::exchange(credit_, in.u64()) == 0 && in.finished() && credit_ > 0;
  }
  const std::uint64_t number = at.ordered_u64();
  std::size_t records = 0;
  for (std::size_t offset = 0, bytes = 0; offset < value.size(); offset += bytes, ++records) {
    bytes = record_in(value, offset).bytes;
    if (bytes == 0) return false;
  }
  const bool fits = records == 1 || (records > 1 && value.size() <= kTablePageBytes);
  return at.finished() && fits && number < kUnusedRow >> (kOffsetBits + 1) &&
         loaded_pages_.try_emplace(number, value.begin(), value.end()).second;
}

bool StateTable::finish_loading() {
  if (!loaded_pages_.empty()) first_page_ = loaded_pages_.begin()->first;
  std::vector<std::pair<Record, std::uint64_t>> records;  // of one page, with their hashes
  for (auto& [number, loaded] : std::exchange(loaded_pages_, {})) {
    if (number != first_page_ + pages_.size()) return false;
    const Bytes& page = pages_.emplace_back(std::move(loaded));
    bytes_ += page.size();
    // The index entries of a page are scattered in memory. Prefetching them together takes a fraction of the time.
    records.clear();
    for (std::size_t offset = 0; offset < page.size(); offset += records.back().first.bytes) {
      const Record record = record_in(page, offset);
      index_.prefetch(records.emplace_back(record, hash_of_(record.key)).second);
    }
    for (std::size_t offset = 0; const auto& [record, hash] : records) {
      const Row row = find(record.key, hash);
      if (row != kNoRow) live_bytes_ -= record_at(positions_[row]).bytes;
      if (record.value) {
        positions_[row == kNoRow ? add_row(hash) : row] = number << kOffsetBits | offset;
        live_bytes_ += record.bytes;
      } else if (row != kNoRow) {
        remove_row(row, hash);
      }
      offset += record.bytes;
    }
  }
  return true;
}

}  // namespace breakwater
