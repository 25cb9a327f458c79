// Reads a store in which any record may be damaged, and to which its replica may be writing.
#pragma once

#include <string>
#include <vector>

#include "store/store.hpp"

namespace breakwater::audit {

// The problems of a store, one line each. Only the first few are kept, because every record may be wrong.
class Findings {
 public:
  void add(std::string line);
  template <class T>
  std::optional<T> check(std::expected<T, StoreError> result) {
    if (result) return std::move(*result);
    add(result.error().message);
    return std::nullopt;
  }
  std::vector<std::string> lines() const;

 private:
  std::vector<std::string> lines_;
  std::uint64_t more_ = 0;
};

// Visits the records of a table in order, and continues after damaged ones. `visit` returns false to stop.
void read_records(const Store& store, Table table, Findings& findings, const RecordVisitor& visit);

}  // namespace breakwater::audit
