#include "gateway/feed/row_batch.hpp"

#include <algorithm>
#include <cstring>
#include <ranges>
#include <utility>

#include "core/assert.hpp"

namespace breakwater::feed {

namespace {
constexpr char kNullTag = 'n', kTextTag = 't';
}  // namespace

void RowBatch::pack(Value value) {
  packed_ += value ? kTextTag : kNullTag;
  packed_.append(value.value_or("")) += '\0';
}

void RowBatch::add(std::initializer_list<Value> row) {
  BW_ASSERT(row.size() == columns_);
  const std::size_t offset = packed_.size();
  for (const Value& value : row | std::views::take(key_columns_)) pack(value);
  entries_.push_back({offset, static_cast<std::uint32_t>(packed_.size() - offset), false});
  for (const Value& value : row | std::views::drop(key_columns_)) pack(value);
}

void RowBatch::erase(std::string_view first) {
  if (entries_.empty()) return;
  const std::size_t offset = packed_.size();
  pack(first);
  entries_.push_back({offset, static_cast<std::uint32_t>(packed_.size() - offset), true});
}

RowBatch RowBatch::take() { return std::exchange(*this, {columns_, key_columns_, keeps_, statement_}); }

// Leaves the rows to write. The order puts the erasures of a first column right before its rows, the latest last.
void RowBatch::fold() {
  std::ranges::sort(entries_, [this](const Entry& a, const Entry& b) {
    const int order = key_of(a).compare(key_of(b));
    return order != 0 ? order < 0 : std::pair(!a.is_erasure, a.offset) < std::pair(!b.is_erasure, b.offset);
  });

  std::vector<Entry> kept;
  const Entry* erasure = nullptr;
  for (const Entry& entry : entries_) {
    if (entry.is_erasure) erasure = &entry;
    if (erasure != nullptr && entry.offset <= erasure->offset && key_of(entry).starts_with(key_of(*erasure))) continue;
    if (kept.empty() || key_of(kept.back()) != key_of(entry)) kept.push_back(entry);
    else if (keeps_ == Keeps::last) kept.back() = entry;
  }
  entries_ = std::move(kept);
}

void RowBatch::write(Database& database) && {
  constexpr std::size_t kRowsAtOnce = 8192;
  fold();
  std::vector<const char*> values;
  for (const auto rows : entries_ | std::views::chunk(kRowsAtOnce)) {
    values.clear();
    for (const Entry& row : rows) {
      const char* tag = packed_.data() + row.offset;
      for (std::size_t column = 0; column < columns_; ++column, tag += std::strlen(tag) + 1)
        values.push_back(*tag == kNullTag ? nullptr : tag + 1);
    }
    database.run_on_rows(statement_, columns_, values);
  }
}

}  // namespace breakwater::feed
