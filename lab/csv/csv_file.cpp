#include "lab/csv/csv_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/trim.hpp>
#include <boost/tokenizer.hpp>

#include "core/text/printable.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

namespace {

bool is_at_start_of_cell(std::string_view record) {
  const std::size_t last = record.find_last_not_of(' ');
  return last == std::string_view::npos || std::string_view(",;\t").contains(record[last]);
}

// Boost.Tokenizer escapes a quote with a backslash, and drops RFC 4180's doubled quotes
// (findings/boost-tokenizer-drops-doubled-quotes.sh). Appends `line` in its dialect, and tracks whether quotes are
// open.
void append_escaped(std::string& record, std::string_view line, bool& is_quoted) {
  for (std::size_t at = 0; at < line.size(); ++at) {
    const bool is_quote = line[at] == '"', is_doubled = is_quoted && line.substr(at).starts_with("\"\"");
    const bool is_literal = is_doubled || (is_quote && !is_quoted && !is_at_start_of_cell(record));
    if (is_literal || line[at] == '\\') record += '\\';
    record += line[at];
    if (is_doubled) ++at;
    if (is_quote && !is_literal) is_quoted = !is_quoted;
  }
}

char separator_of(const std::string& header) {
  return std::ranges::max({',', ';', '\t'}, {}, [&](char c) { return std::ranges::count(header, c); });
}

std::vector<std::string> cells_of(const std::string& record, char separator) {
  std::vector<std::string> cells;
  for (const std::string& cell : boost::tokenizer(record, boost::escaped_list_separator<char>('\\', separator, '"')))
    cells.push_back(boost::trim_copy(cell));
  return cells;
}

// Unless `is_whole`, the text ends with any line, and may have no complete record.
CsvFile records_of(std::string_view text, const std::string& name, bool is_whole) {
  CsvFile file{name, {}};
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF"))
    throw file.error_at(1, "the file is in UTF-16; save it as CSV in UTF-8");
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);

  std::string record;
  std::size_t first_line = 1;
  bool is_quoted = false;
  for (std::size_t line = 1; !text.empty(); ++line) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    append_escaped(record, text.substr(0, end), is_quoted);
    text.remove_prefix(std::min(text.size(), end + (text.substr(end).starts_with("\r\n") ? 2 : 1)));
    if (is_quoted) {
      record += '\n';
      continue;
    }

    if (file.records.empty()) file.separator = separator_of(record);
    std::vector<std::string> cells = cells_of(std::exchange(record, {}), file.separator);
    if (!std::ranges::all_of(cells, &std::string::empty)) file.records.push_back({first_line, std::move(cells)});
    first_line = line + 1;
  }

  if (!is_whole) return file;
  if (is_quoted) throw file.error_at(first_line, "a quote opens in this line, and never closes; close or remove it");
  if (file.records.empty()) throw file.error_at(1, "the file is empty; begin it with the names of its columns");
  return file;
}

}  // namespace

UserError CsvFile::error_at(std::size_t line, const std::string& what) const {
  return UserError(printable(fmt::format("{}:{}: {}", name, line, what)));
}

CsvFile parse_csv(std::string_view text, const std::string& name) { return records_of(text, name, true); }

CsvFile read_csv(const std::filesystem::path& file, std::size_t max_bytes,
                 const std::function<void(const CsvFile&)>& check_start) {
  constexpr std::ptrdiff_t kMaxCells = 100'000'000;  // even an empty cell takes memory
  const InputKind kind{.name = "this CSV file",
                       .max_bytes = max_bytes,
                       .fix = "name a CSV file",
                       .fix_if_larger = "check its name, or leave out lines or columns",
                       .max_line_bytes = std::size_t{64} << 10};
  const auto check_first_lines = [&](std::string_view start) {
    const CsvFile first = records_of(start.substr(0, start.find_last_of("\r\n") + 1), file.string(), false);
    if (check_start && !first.records.empty()) check_start(first);
  };
  const std::string text = or_throw(read_input(file, kind, check_first_lines));

  const auto ends_cell = [](char c) { return c == ',' || c == ';' || c == '\t' || c == '\n' || c == '\r'; };
  if (std::ssize(text) > kMaxCells && std::ranges::count_if(text, ends_cell) > kMaxCells) {
    throw UserError(printable(fmt::format("{}: it has more than 100,000,000 separators and line ends, the limit; {}",
                                          file.string(), kind.fix_if_larger)));
  }
  return parse_csv(text, file.string());
}

}  // namespace breakwater
