#include "lab/csv/csv_reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "core/text/printable.hpp"
#include "lab/csv/cells.hpp"
#include "lab/csv/date_spellings.hpp"
#include "store/files/decode_text.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kMaxCsvLineBytes = std::size_t{64} << 10, kMaxCsvRecordBytes = std::size_t{1} << 20;
constexpr std::size_t kRecordsWithHeader = 100;

enum class RecordEnd {
  complete,
  open_quote,   // the text ends inside quotes
  stray_quote,  // text follows a quote that closes in a later line, so two stray quotes have swallowed records
};

// `text` begins with a quote. Moves what stands between the quotes to `cell`. Returns false if they never close.
bool take_quoted(std::string_view& text, std::string& cell) {
  for (;;) {
    const std::size_t end = text.find('"', 1);
    if (end == std::string_view::npos) return false;
    cell += text.substr(1, end - 1);
    text.remove_prefix(end + 1);
    if (!text.starts_with('"')) return true;
    cell += '"';
  }
}

// Moves the first record of `text` to `cells`. As in a spreadsheet, a quote is special only at the start of a cell.
RecordEnd take_record(std::string_view& text, char separator, std::vector<std::string>& cells) {
  const auto ends_cell = [separator](char c) { return c == separator || c == '\n' || c == '\r'; };
  const auto up_to_end = [&] { return std::string_view(text.begin(), std::ranges::find_if(text, ends_cell)); };
  for (cells.clear();; text.remove_prefix(1)) {
    std::string& cell = cells.emplace_back();
    std::string_view plain = up_to_end();
    if (trimmed(plain).starts_with('"')) {
      text.remove_prefix(plain.find('"'));
      if (!take_quoted(text, cell)) return RecordEnd::open_quote;
      plain = up_to_end();
      if (!trimmed(plain).empty() && count_line_ends(cell) > 0) return RecordEnd::stray_quote;
      cell = std::string(trimmed(cell.append(plain)));
    } else {
      cell = trimmed(plain);
    }
    text.remove_prefix(plain.size());
    if (!text.starts_with(separator)) break;
  }

  if (!text.empty()) text.remove_prefix(text.starts_with("\r\n") ? 2 : 1);
  return RecordEnd::complete;
}

// For each cell that `line` would have if quotes meant nothing: whether it is a number or a date.
std::vector<bool> values_in_line(std::string line, char separator) {
  std::erase(line, '"');
  std::vector<bool> values;
  for (const auto part : std::views::split(line, separator)) {
    const std::string_view cell = trimmed(std::string_view(part));
    values.push_back(decimal_number(cell) || is_date(cell));
  }
  return values;
}

// Two stray quotes, such as ditto marks, make one cell of all that is between them. `text` is one record with `cells`
// cells. Returns how far below its first line another line looks like a record too: both have enough separators, and
// a number or a date in the same column.
std::optional<std::size_t> swallowed_line(std::string_view text, char separator, std::size_t cells) {
  std::vector<bool> first;
  for (std::size_t start = 0, end = 0; start < text.size(); start = end + 1) {
    end = std::min(text.find_first_of("\r\n", start), text.size());
    const std::vector<bool> values = values_in_line(std::string(text.substr(start, end - start)), separator);
    if (start == 0) first = values;
    if (start == 0 || std::min(first.size(), values.size()) < cells) continue;
    for (std::size_t column = 0; column < cells; ++column) {
      if (first[column] && values[column]) return count_line_ends(text.substr(0, start));
    }
  }
  return std::nullopt;
}

// Returns the records in which the header may be, up to the first mistake.
std::vector<CsvRecord> first_records(std::string_view text, char separator) {
  std::vector<CsvRecord> records;
  for (CsvRecord record; !text.empty() && records.size() < kRecordsWithHeader;) {
    const std::string_view before = text;
    if (take_record(text, separator, record.cells) != RecordEnd::complete) break;
    if (record.width() > 0) records.push_back(record);
    record.line += count_line_ends(before.substr(0, before.size() - text.size()));
  }
  return records;
}

// Excel takes the separator from a first line such as `sep=;`.
std::string separators_for(std::string_view text) {
  constexpr std::string_view kHint = "sep=", kUsual = ",;\t|";
  if (text.starts_with('"')) text.remove_prefix(1);
  const std::string_view named = text.starts_with(kHint) ? text.substr(kHint.size(), 1) : "";
  const auto can_separate = [](unsigned char c) { return c == '\t' || (c >= ' ' && c <= '~' && c != '"'); };
  return std::string(std::ranges::all_of(named, can_separate) ? named : "").append(kUsual);
}

}  // namespace

std::size_t CsvRecord::width() const {
  std::size_t count = cells.size();
  while (count > 0 && cells[count - 1].empty()) --count;
  return count;
}

UserError error_at_line(const std::string& file, std::size_t line, const std::string& what) {
  return UserError(printable(fmt::format("{}:{}: {}", file, line, what)));
}

CsvReader::CsvReader(const std::filesystem::path& file, std::size_t max_bytes)
    : name_(file.string()),
      file_(or_throw(InputBlocks::open(file, {.name = "this CSV file",
                                              .max_bytes = max_bytes,
                                              .fix = "name a CSV file",
                                              .fix_if_larger = "check its name, or leave out lines or columns",
                                              .max_line_bytes = kMaxCsvLineBytes}))) {}

bool CsvReader::fill() {
  // A line may take a whole block. The limit on lines bounds this loop.
  while (file_ && undecoded_.size() <= kMaxCsvLineBytes + InputBlocks::kBlockBytes) {
    const std::string_view block = or_throw(file_->next());
    undecoded_ += block;
    if (block.empty()) file_.reset();
  }
  if (undecoded_.empty()) return false;

  const std::size_t last_sure = undecoded_.size() - (undecoded_.ends_with('\r') ? 2 : 1);  // an LF may follow a CR
  const std::size_t whole = file_ ? undecoded_.find_last_of("\r\n", last_sure) + 1 : undecoded_.size();
  const auto lines = decode_text(std::string_view(undecoded_).substr(0, whole));
  if (!lines) {
    throw error_at(line_ + count_line_ends(unread()) + lines.error().line - 1,
                   fmt::format("the file {}, or save it as \"CSV UTF-8\"", EncodingError::kWhat));
  }
  text_.erase(0, std::exchange(at_, 0)).append(*lines);
  undecoded_.erase(0, whole);
  return true;
}

CsvRecord CsvReader::find_header(const HeaderScore& score) {
  fill();
  std::pair<std::size_t, std::size_t> best{0, 0};
  std::size_t header_line = 1;
  for (const char separator : separators_for(text_)) {
    const std::vector<CsvRecord> records = first_records(text_, separator);
    for (std::span rest(records); !rest.empty(); rest = rest.subspan(1)) {
      const std::size_t points = score(rest);
      const std::pair<std::size_t, std::size_t> rating{points, points == 0 ? rest.front().width() : 0};
      if (rating <= best) continue;
      best = rating;
      separator_ = separator;
      header_line = rest.front().line;
    }
  }

  for (CsvRecord record; next(record); title_.push_back(record)) {
    if (record.line >= header_line) return record;
  }
  throw error_at(1, "the file is empty; begin it with the names of its columns");
}

bool CsvReader::next(CsvRecord& record) {
  while (!unread().empty() || fill()) {
    std::string_view rest = unread();
    const RecordEnd end = take_record(rest, separator_, record.cells);
    if (end == RecordEnd::open_quote && unread().size() > kMaxCsvRecordBytes) {
      throw error_at(line_, fmt::format("a quote opens in this line, and stays open for more than {}, the limit; "
                                        "close or remove it",
                                        limit_in_words(kMaxCsvRecordBytes)));
    }
    if (end == RecordEnd::open_quote && fill()) continue;
    if (end != RecordEnd::complete)
      throw error_at(line_, "a quote opens in this line, and its cell never closes; close or remove it");

    const std::string_view taken = unread().substr(0, unread().size() - rest.size());
    record.line = std::exchange(line_, line_ + count_line_ends(taken));
    at_ += taken.size();
    has_line_end_ = taken.ends_with('\n') || taken.ends_with('\r');
    const bool may_span_lines = line_ - record.line > 1 || rest.empty();  // the last line may lack its end
    if (const auto below = may_span_lines ? swallowed_line(taken, separator_, record.cells.size()) : std::nullopt) {
      throw error_at(record.line, fmt::format("a quote opens in this line, and makes line {} part of its cell, though "
                                              "that looks like a line of the table; close or remove the quote",
                                              record.line + *below));
    }
    if (record.width() > 0) return true;
  }
  return false;
}

std::optional<std::size_t> CsvReader::percent_read() const {
  if (!file_ || file_->known_size() == 0) return std::nullopt;
  return 100 * file_->bytes_read() / file_->known_size();
}

}  // namespace breakwater
