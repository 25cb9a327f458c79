// Collects the rows of one SQL statement, so that many events cost the database few round trips and plans.
#pragma once

#include <initializer_list>

#include "gateway/feed/database.hpp"

namespace breakwater::feed {

// Writes one row for each key, in the order of the keys. So a large batch visits each page of an index once, even if
// the keys came at random. The rows are packed, so that a large batch fits into memory.
class RowBatch {
 public:
  using Value = std::optional<std::string_view>;    // nothing: NULL. A text has no zero byte.
  enum class Keeps : std::uint8_t { last, first };  // which of the rows with one key

  // `statement` is one for Database::run_on_rows(). The key is the first `key_columns` of its `columns`.
  RowBatch(std::size_t columns, std::size_t key_columns, Keeps keeps, const char* statement)
      : columns_(columns), key_columns_(key_columns), keeps_(keeps), statement_(statement) {}

  void add(std::initializer_list<Value> row);
  // Forgets the rows so far whose first column is `first`.
  void erase(std::string_view first);
  std::size_t bytes() const { return packed_.size() + entries_.size() * sizeof(Entry); }
  // Moves the rows into a new batch.
  RowBatch take();

  // Throws DatabaseError.
  void write(Database& database) &&;

 private:
  struct Entry {
    std::size_t offset;  // in `packed_`, so a later entry has a larger one
    std::uint32_t key_bytes;
    bool is_erasure;
  };
  void pack(Value value);
  std::string_view key_of(const Entry& entry) const { return {packed_.data() + entry.offset, entry.key_bytes}; }
  void fold();

  std::size_t columns_, key_columns_;
  Keeps keeps_;
  const char* statement_;
  std::string packed_;  // each value is a byte that says whether it is NULL, its text, and a zero byte
  std::vector<Entry> entries_;
};

}  // namespace breakwater::feed
