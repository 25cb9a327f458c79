// Reads the round trips between regions, in milliseconds. The table has one of two forms:
// - A matrix. Its header has any label, and then the regions. Each other line has a region, and then its round trips.
// - One line for each pair: from, to and the round trip. A line also counts for the way back, unless that has its own.
#pragma once

#include <map>

#include "lab/csv/csv_reader.hpp"

namespace breakwater {

// Only the regions and cells that are asked for must be valid. Each function throws UserError with the line and the
// fix.
class RoundTrips {
 public:
  static constexpr double kMaxMs = 10'000;

  explicit RoundTrips(const std::filesystem::path& file);
  explicit RoundTrips(CsvReader file);
  // A matrix that is not from a CSV file. `records` begins with the header.
  explicit RoundTrips(std::vector<CsvRecord> records);

  const std::vector<std::string>& regions() const { return regions_; }  // never empty
  // Returns the file's spelling of a region. Case and spaces matter only if they tell two regions apart.
  std::string region_named(const std::string& name) const;
  // Takes two results of region_named(). Within a region, the round trip may be left out, and is then 0.
  double between(const std::string& from, const std::string& to) const;

 private:
  struct Cell {
    std::size_t line;
    std::string text;
  };

  void take_matrix(std::size_t label_column);
  void take_pairs(const CsvReader& file);
  void note_decimal_mark(std::string_view cell);
  Cell cell_of_matrix(const std::string& from, const std::string& to) const;
  Cell cell_of_pair(const std::string& from, const std::string& to) const;
  std::optional<double> milliseconds_in(const Cell& cell) const;
  UserError error_at(std::size_t line, const std::string& what) const { return error_at_line(file_, line, what); }

  std::string file_;
  char separator_ = ',';
  std::string decimal_marks_;  // those that some cell uses beyond doubt
  std::vector<CsvRecord> records_;
  std::vector<std::string> regions_;
  std::vector<std::size_t> columns_;                                // of a matrix, as `regions_`
  std::size_t label_column_ = 0;                                    // of a matrix: it names each row's region
  std::multimap<std::pair<std::string, std::string>, Cell> pairs_;  // empty for a matrix
};

}  // namespace breakwater
