// Numbers the different names in a column of a table, and refuses two spellings of one name.
#pragma once

#include <deque>
#include <unordered_map>

#include "lab/csv/csv_reader.hpp"

namespace breakwater {

class NameTable {
 public:
  // `noun` says what the names are, such as "class". `file` must outlive this table.
  NameTable(const CsvReader& file, std::string noun) : file_(file), noun_(std::move(noun)) {}

  // Returns the name's index in names(). Throws UserError with both lines if folded() makes it equal to another name.
  std::uint32_t add(std::string_view name, std::size_t line);
  const std::deque<std::string>& names() const& { return names_; }
  std::deque<std::string> names() && { return std::move(names_); }

 private:
  struct FirstUse {
    std::uint32_t index, line;
  };

  const CsvReader& file_;
  std::string noun_;
  std::deque<std::string> names_;
  std::unordered_map<std::string_view, std::uint32_t> by_name_;  // the keys point into `names_`
  std::unordered_map<std::string, FirstUse> by_folded_name_;
};

}  // namespace breakwater
