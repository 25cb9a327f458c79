// Reads a table as spreadsheets, R and people save it: CSV (RFC 4180), and the usual departures from it.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sdk/config/user_error.hpp"
#include "store/files/input_blocks.hpp"

namespace breakwater {

struct CsvRecord {
  std::size_t line = 1;            // on which it begins, from 1
  std::vector<std::string> cells;  // without quotes, and without the spaces around them

  // A cell beyond the last one is empty.
  std::string_view cell(std::size_t column) const {
    return column < cells.size() ? std::string_view(cells[column]) : std::string_view();
  }
  // The number of cells, without the empty ones at the end.
  std::size_t width() const;
};

// "FILE:LINE: what".
UserError error_at_line(const std::string& file, std::size_t line, const std::string& what);

// Holds only a few blocks of the file at a time. Each function throws UserError with the file, the line and the fix.
class CsvReader {
 public:
  // Rates how well the first of `records` fits as the header of the others. Higher is better.
  using HeaderScore = std::function<std::size_t(std::span<const CsvRecord> records)>;

  CsvReader(const std::filesystem::path& file, std::size_t max_bytes);
  static CsvReader of_text(std::string text, std::string name) { return {std::move(text), std::move(name)}; }

  // Call this first. It tries a comma, a semicolon, a tab, '|' and the character after `sep=` as the separator, on each
  // of the first 100 records. The header has the best score. Among equals it is the first, or the widest if they are 0.
  CsvRecord find_header(const HeaderScore& score);
  // Reads the next record that is not empty. Returns false at the end of the file.
  bool next(CsvRecord& record);

  bool has_line_end() const { return has_line_end_; }  // of that record
  const std::string& name() const { return name_; }
  char separator() const { return separator_; }
  const std::vector<CsvRecord>& title() const { return title_; }  // the records above the header
  std::optional<std::size_t> percent_read() const;                // nothing for a pipe
  UserError error_at(std::size_t line, const std::string& what) const { return error_at_line(name_, line, what); }

 private:
  CsvReader(std::string text, std::string name) : name_(std::move(name)), undecoded_(std::move(text)) {}
  std::string_view unread() const { return std::string_view(text_).substr(at_); }
  // Appends whole lines to `text_`. Returns false if the file has no more.
  bool fill();

  std::string name_;
  std::optional<InputBlocks> file_;  // until its end
  std::string undecoded_, text_;
  std::size_t at_ = 0, line_ = 1;  // of the next record in `text_`
  char separator_ = ',';
  bool has_line_end_ = true;
  std::vector<CsvRecord> title_;
};

}  // namespace breakwater
