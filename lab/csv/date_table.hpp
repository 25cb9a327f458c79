// Reads the dates of one file. 03/04/2030 can mean two days, so it has a value only when all dates are known: a file
// that also has 31/01/2030 puts the day first.
#pragma once

#include <deque>
#include <unordered_map>

#include "lab/csv/csv_reader.hpp"
#include "lab/csv/date_spellings.hpp"

namespace breakwater {

// Each function throws UserError with the line, the value and the fix.
class DateTable {
 public:
  struct Moment {
    std::uint32_t day;               // an index for settle()
    std::chrono::microseconds time;  // since the start of that day
  };

  explicit DateTable(const CsvReader& file) : file_(file) {}  // `file` must outlive this table

  // Reads a calendar day, and ignores a time. Returns an index for settle(). `column` is for messages.
  std::uint32_t add_day(std::string_view cell, std::string_view column, std::size_t line);
  // Reads a point in time, which may also be in seconds or milliseconds since 1970. Moments must be comparable, so all
  // or none of a file's must name their zone.
  Moment add_moment(std::string_view cell, std::string_view column, std::size_t line);

  // Call this after the last date. Returns the day of each index.
  std::vector<std::chrono::sys_days> settle() const;

 private:
  struct Day {
    std::string text;
    std::size_t line;  // the first that has it
    DayReadings readings;
  };

  std::optional<std::uint32_t> index_of(const std::string& day, std::size_t line);
  UserError no_date(std::string_view cell, std::string_view column, std::size_t line) const;

  const CsvReader& file_;
  std::deque<Day> days_;
  std::unordered_map<std::string_view, std::uint32_t> by_text_;  // the keys point into `days_`
  std::size_t line_with_zone_ = 0, line_without_zone_ = 0;
};

}  // namespace breakwater
