// Reads CSV as spreadsheets, R and people write it: RFC 4180, and the usual departures from it.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "sdk/config/user_error.hpp"

namespace breakwater {

struct CsvRecord {
  std::size_t line;                // on which it begins, from 1
  std::vector<std::string> cells;  // without quotes, and without the spaces around them
};

struct CsvFile {
  std::string name;                // for errors
  std::vector<CsvRecord> records;  // never empty; the first is the header
  char separator = ',';

  // "NAME:LINE: what".
  UserError error_at(std::size_t line, const std::string& what) const;
};

// The separator is a comma, a semicolon or a tab, whichever the header has most. A byte order mark, blank lines and the
// kind of line end do not matter. Throws UserError if the text is empty, is UTF-16, or ends inside quotes.
CsvFile parse_csv(std::string_view text, const std::string& name);

inline constexpr std::size_t kMaxMatrixBytes = std::size_t{4} << 20, kMaxTraceBytes = std::size_t{1} << 30;

// Also throws UserError if the file cannot be read to its end, or exceeds a limit. Before it reads on in a large file,
// it gives the first records to `check_start`, which throws if they show that the file is a wrong one.
CsvFile read_csv(const std::filesystem::path& file, std::size_t max_bytes = kMaxMatrixBytes,
                 const std::function<void(const CsvFile&)>& check_start = {});

}  // namespace breakwater
