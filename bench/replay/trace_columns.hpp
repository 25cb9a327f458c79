// Finds the header of a booking trace. It names the columns of one format, in any order, and may have others too:
//   date, action, voyage, class, booking
//   booked, arrival, nights or departure, class
#pragma once

#include <map>

#include "lab/csv/csv_reader.hpp"

namespace breakwater {

// The user's own headings, by our names for the columns.
using ColumnHeadings = std::map<std::string, std::string>;

// Reads the values of --column, such as "arrival=Check-in". Throws UserError.
ColumnHeadings parse_column_headings(const std::vector<std::string>& values);

// Where the columns are. Exactly those of one format have a place.
struct TraceColumns {
  CsvRecord header;
  std::size_t needed_cells = 0;     // a line must reach the last of the columns
  std::optional<std::size_t> date;  // also `booked`
  std::optional<std::size_t> suite_class;
  std::optional<std::size_t> action, voyage, booking;
  std::optional<std::size_t> arrival, nights, departure;
  // `departure` beside `nights`, or the reverse. Where it has a value, the two must agree.
  std::optional<std::size_t> second_length;
  std::vector<std::size_t> others;  // all that are not of the format
};

// Case and spaces do not matter. Throws UserError that names the missing columns, and those that the file has.
TraceColumns find_trace_columns(CsvReader& file, const ColumnHeadings& headings);

}  // namespace breakwater
