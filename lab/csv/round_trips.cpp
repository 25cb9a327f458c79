#include "lab/csv/round_trips.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "core/text/printable.hpp"
#include "core/text/spelling.hpp"
#include "lab/csv/cells.hpp"
#include "lab/csv/name_table.hpp"

namespace breakwater {

namespace {

using Records = std::span<const CsvRecord>;  // the first is the header

constexpr std::size_t kMaxRoundTripsBytes = std::size_t{4} << 20;
constexpr std::string_view kFromHeadings[] = {"from", "source", "src", "origin"};
constexpr std::string_view kToHeadings[] = {"to", "destination", "dest", "dst", "target"};
constexpr std::string_view kPlaceNouns[] = {"name", "region", "zone", "location", "site", "city"};  // as in src_region
constexpr std::string_view kValueHeadings[] = {"", "rtt", "roundtrip", "roundtriptime", "latency", "ping"};
constexpr std::string_view kSumLabels[] = {"total", "sum", "average", "mean"};
constexpr std::string_view kMilliseconds[] = {"ms", "msec", "millis", "millisecond", "milliseconds", "millisekunden"};
constexpr std::string_view kOtherUnits[] = {
    "s",     "sec",     "secs",  "sek", "us",         "\u03BCs",    "usec",  "\u03BCsec", "micros", "ns",  "nsec",
    "nanos", "minutes", "hours", "km",  "kilometers", "kilometres", "miles", "mbps",      "gbps",   "hops"};

// Returns the words of a heading or a title, folded(). It leaves out "US" and the unit of a quantity, as in "for 60 s".
std::vector<std::string> words_of_heading(std::string_view text) {
  std::vector<std::string> words;
  for (std::size_t start = 0, end = 0; start < text.size(); start = end + 1) {
    end = std::min(text.find_first_of(" \t\r\n_-/\\()[],.:", start), text.size());
    const std::string_view word = text.substr(start, end - start), rest = text.substr(end);
    const bool stands_alone = start == 0 || text[start - 1] == ' ';
    const bool is_country = (word == "US" && stands_alone) || (folded(word) == "us" && rest.starts_with('-'));
    const bool is_quantity = stands_alone && !words.empty() && decimal_number(words.back());
    if (!word.empty()) words.push_back(is_country || is_quantity ? "?" : folded(word));
  }
  return words;
}

// The heading of the round trips may name their unit, and otherwise the title may.
void expect_milliseconds(const CsvReader& file, const CsvRecord& header, std::size_t column) {
  const auto is_ms = [](const std::string& word) {
    return std::ranges::contains(kMilliseconds, word) || word.ends_with("milliseconds");
  };
  const auto is_other = [](const std::string& word) {
    return std::ranges::contains(kOtherUnits, word) || word.ends_with("seconds") || word.ends_with("sekunden");
  };
  std::vector<CsvRecord> labels{{header.line, {std::string(header.cell(column))}}};
  labels.append_range(file.title());
  for (const CsvRecord& record : labels) {
    for (const std::string& cell : record.cells) {
      const std::vector<std::string> words = words_of_heading(cell);
      if (std::ranges::any_of(words, is_ms)) return;
      if (std::ranges::none_of(words, is_other)) continue;
      throw file.error_at(record.line, fmt::format("{} is not in milliseconds; convert the numbers, and write ms there",
                                                   cell_in_words(cell)));
    }
  }
}

// Whether this is "RTT", "Latency (ms)", "round_trip_ms", "ms" or the like.
bool names_round_trips(std::string_view heading) {
  std::string name;
  for (const std::string& word : words_of_heading(heading)) {
    if (word != "in" && !std::ranges::contains(kMilliseconds, word)) name += word;
  }
  return std::ranges::contains(kValueHeadings, name);
}

std::string_view without_unit(std::string_view cell) {
  return cell.ends_with("ms") ? trimmed(cell.substr(0, cell.size() - 2)) : cell;
}

bool is_number(std::string_view cell) { return decimal_number(without_unit(cell)).has_value(); }

// Whether the mark in a number such as 1,234 may separate thousands.
bool may_be_grouped(std::string_view number) {
  const std::size_t mark = number.find_first_not_of("0123456789");
  return mark >= 1 && mark <= 3 && number.size() == mark + 4 && !number.starts_with('0') &&
         std::string_view(".,").contains(number[mark]) &&
         number.find_first_not_of("0123456789", mark + 1) == std::string_view::npos;
}

std::optional<std::size_t> column_headed(const CsvRecord& header, std::span<const std::string_view> headings) {
  for (std::size_t column = 0; column < header.cells.size(); ++column) {
    std::string name;
    for (const std::string& word : words_of_heading(header.cells[column])) name += word;
    for (const std::string_view noun : kPlaceNouns) {
      if (name.ends_with(noun)) name.resize(name.size() - noun.size());
      if (name.starts_with(noun)) name.erase(0, noun.size());
    }
    if (std::ranges::contains(headings, name)) return column;
  }
  return std::nullopt;
}

// With no third heading, from and to are the captions above a pivot table.
bool names_from_and_to(const CsvRecord& header) {
  return header.width() > 2 && column_headed(header, kFromHeadings) && column_headed(header, kToHeadings);
}

bool is_pair(const CsvRecord& record) {
  if (record.width() != 3 || record.cells[0].empty() || record.cells[1].empty()) return false;
  return !is_number(record.cells[1]) && is_number(record.cells[2]);
}

// The regions stand after the column that names the rows, or before it if that is the last.
auto columns_beside(const CsvRecord& header, std::size_t label_column) {
  const bool is_last = label_column + 1 == header.width();
  return std::views::iota(is_last ? 0 : label_column + 1, is_last ? label_column : header.width());
}

// The column that names the rows of a matrix, and how many of the header's regions have a row. Empty columns or the
// numbers of the rows may stand before that column.
struct RowLabels {
  std::size_t column = 0, matches = 0;
};

RowLabels row_labels(Records records) {
  constexpr std::size_t kMaxColumnsBefore = 3;
  // This runs for each line that may be the header, so it folds only the start of a long cell.
  const auto key_of = [](std::string_view cell) { return folded(cell.substr(0, 256)); };
  const CsvRecord& header = records.front();
  const std::size_t width = header.width();
  RowLabels best;
  for (std::size_t column = 0; column < width; ++column) {
    if (column > kMaxColumnsBefore && column + 1 < width) continue;
    std::set<std::string> labels;
    for (const CsvRecord& row : records.subspan(1)) {
      // In a symmetric matrix, a column of round trips repeats the numbers of a row.
      if (column == 0 || !is_number(row.cell(column))) labels.insert(key_of(row.cell(column)));
    }
    labels.erase("");
    std::size_t matches = 0;
    for (const std::size_t other : columns_beside(header, column)) matches += labels.erase(key_of(header.cells[other]));
    if (matches > best.matches) best = {column, matches};
  }
  return best;
}

// A line of a list of pairs looks like the header of a matrix with one region, so two regions are needed to win.
bool has_pairs(Records records) {
  if (names_from_and_to(records.front())) return true;
  const bool is_above_pair = records.front().width() == 3 && records.size() > 1 && is_pair(records[1]);
  return (is_pair(records.front()) || is_above_pair) && row_labels(records).matches < 2;
}

// A list of pairs beats a matrix with one matching region, and loses to one with two.
std::size_t score_as_round_trips(Records records) {
  if (names_from_and_to(records.front())) return SIZE_MAX;
  return has_pairs(records) ? 3 : 2 * row_labels(records).matches;
}

// Returns the indexes of the names that equal `name`, or if there are none, of those that differ only in spelling.
std::vector<std::size_t> places_of_name(const std::vector<std::string>& names, const std::string& name) {
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i] == name) places.push_back(i);
  }
  if (!places.empty()) return places;

  const std::string key = folded(name);
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (folded(names[i]) == key) places.push_back(i);
  }
  return places;
}

}  // namespace

RoundTrips::RoundTrips(const std::filesystem::path& file) : RoundTrips(CsvReader(file, kMaxRoundTripsBytes)) {}

RoundTrips::RoundTrips(std::vector<CsvRecord> records) : records_(std::move(records)) { take_matrix(0); }

RoundTrips::RoundTrips(CsvReader file) : file_(file.name()), records_{file.find_header(score_as_round_trips)} {
  separator_ = file.separator();
  for (CsvRecord record; file.next(record);) records_.push_back(record);
  if (has_pairs(records_)) {
    take_pairs(file);
    return;
  }

  // R's write.table() leaves out the label, so its header is one cell short.
  CsvRecord& header = records_.front();
  if (records_.size() > 1 && records_[1].width() == header.width() + 1 && records_[1].cell(0) == header.cell(0))
    header.cells.insert(header.cells.begin(), "");
  take_matrix(row_labels(records_).column);
  expect_milliseconds(file, header, label_column_);
}

void RoundTrips::take_matrix(std::size_t label_column) {
  label_column_ = label_column;
  const CsvRecord& header = records_.front();
  std::set<std::string> labels;
  std::map<std::string, std::string> by_folded_label;
  std::set<std::size_t> columns_with_numbers;
  for (const CsvRecord& row : Records(records_).subspan(1)) {
    labels.emplace(row.cell(label_column));
    by_folded_label.emplace(folded(row.cell(label_column)), row.cell(label_column));
    for (std::size_t column = 0; column < row.cells.size(); ++column) {
      if (column == label_column) continue;
      if (is_number(row.cells[column])) columns_with_numbers.insert(column);
      note_decimal_mark(row.cells[column]);
    }
  }

  // A header is often in capitals, or wrapped. So a region is spelled as in its row.
  for (const std::size_t column : columns_beside(header, label_column)) {
    const std::string& heading = header.cells[column];
    const auto label = by_folded_label.find(folded(heading));
    const bool has_row = label != by_folded_label.end();
    const bool has_notes = !has_row && !columns_with_numbers.contains(column) && !columns_with_numbers.empty();
    if (heading.empty() || has_notes) continue;
    regions_.push_back(has_row && !labels.contains(heading) ? label->second : heading);
    columns_.push_back(column);
  }
  if (regions_.empty()) throw error_at(header.line, "the header names no regions; write it like region,paris,tokyo");
}

void RoundTrips::take_pairs(const CsvReader& file) {
  const CsvRecord& header = records_.front();
  const bool is_named = names_from_and_to(header);
  const std::size_t from = is_named ? *column_headed(header, kFromHeadings) : 0;
  const std::size_t to = is_named ? *column_headed(header, kToHeadings) : 1;
  std::vector<std::size_t> others;
  for (std::size_t column = 0; column < header.cells.size(); ++column) {
    if (column != from && column != to && !header.cells[column].empty()) others.push_back(column);
  }
  if (others.size() > 1)
    std::erase_if(others, [&](std::size_t column) { return !names_round_trips(header.cells[column]); });
  if (others.size() != 1)
    throw error_at(header.line, "it is not clear which column has the round trips in milliseconds; name only that ms");
  const std::size_t value = others.front();
  expect_milliseconds(file, header, value);

  NameTable names(file, "region");
  for (const CsvRecord& row : Records(records_).subspan(is_pair(header) && !is_named ? 0 : 1)) {
    if (row.width() > header.cells.size()) throw error_at(row.line, "this line has more cells than the header");
    if (row.cell(from).empty() || row.cell(to).empty()) {
      const std::string label = folded(row.cell(row.cell(from).empty() ? to : from));
      if (label.empty() || std::ranges::contains(kSumLabels, label) || !is_number(row.cell(value))) continue;  // a note
      throw error_at(row.line,
                     "this line has a round trip, but only one region; name both (merged cells are saved "
                     "empty), or remove the line");
    }
    names.add(row.cell(from), row.line);
    names.add(row.cell(to), row.line);
    pairs_.emplace(std::pair(row.cells[from], row.cells[to]), Cell{row.line, std::string(row.cell(value))});
    note_decimal_mark(row.cell(value));
  }
  regions_.assign(names.names().begin(), names.names().end());
  if (regions_.empty()) throw error_at(header.line, "no line names two regions; write lines like paris,tokyo,220");
}

void RoundTrips::note_decimal_mark(std::string_view cell) {
  const std::string_view number = without_unit(cell);
  const std::size_t mark = number.find_first_of(".,");
  if (mark == std::string_view::npos || may_be_grouped(number) || !decimal_number(number)) return;
  if (!decimal_marks_.contains(number[mark])) decimal_marks_ += number[mark];
}

std::string RoundTrips::region_named(const std::string& name) const {
  const std::size_t line = records_.front().line;
  const std::vector<std::size_t> places = places_of_name(regions_, name);
  if (places.size() > 1) throw error_at(line, fmt::format("'{:.40}' names two columns; name each region once", name));
  if (places.empty()) {
    const auto similar = nearest(name, regions_);
    const std::string fix =
        similar ? fmt::format("did you mean {}?", *similar) : fmt::format("choose from {}", fmt::join(regions_, ", "));
    throw error_at(line,
                   fmt::format("this {} names no region '{:.40}'; {}", pairs_.empty() ? "line" : "table", name, fix));
  }

  const std::string& region = regions_[places.front()];
  if (printable(region) != region)
    throw error_at(line, fmt::format("the region '{:.40}' has a control character in its name; remove that", region));
  return region;
}

RoundTrips::Cell RoundTrips::cell_of_matrix(const std::string& from, const std::string& to) const {
  const CsvRecord* found = nullptr;
  for (const CsvRecord& row : Records(records_).subspan(1)) {
    if (row.cell(label_column_) != from) continue;
    if (found != nullptr) throw error_at(row.line, from + " has a row already; remove one of the two");
    found = &row;
  }
  if (found == nullptr)
    throw error_at(records_.back().line, fmt::format("the file ends without a row for {}; add it", from));
  // A surplus cell, as from a decimal comma, would move the cells after it into other regions' columns.
  if (found->width() > records_.front().width())
    throw error_at(found->line, fmt::format("the row of {} has more cells than the header", from));
  return {found->line, std::string(found->cell(columns_[places_of_name(regions_, to).front()]))};
}

RoundTrips::Cell RoundTrips::cell_of_pair(const std::string& from, const std::string& to) const {
  const auto [first, end] = pairs_.equal_range(pairs_.contains({from, to}) ? std::pair(from, to) : std::pair(to, from));
  if (first == end) return {records_.back().line, ""};
  for (auto other = first; other != end; ++other) {
    if (other->second.text == first->second.text) continue;
    throw error_at(other->second.line,
                   fmt::format("line {} has another round trip between {} and {}; remove one of the two",
                               first->second.line, from, to));
  }
  return first->second;
}

std::optional<double> RoundTrips::milliseconds_in(const Cell& cell) const {
  std::string number(without_unit(cell.text));
  const std::size_t gap = std::min(number.find_first_not_of("0123456789"), number.size());
  const std::string_view after_gap = trimmed(std::string_view(number).substr(gap));
  const bool is_grouped_by_space =
      std::min(after_gap.find_first_not_of("0123456789"), after_gap.size()) == 3;  // 1 200,5
  if (is_grouped_by_space) return decimal_number(number.substr(0, gap).append(after_gap));

  const std::size_t first = number.find_first_of(".,"), last = number.find_last_of(".,");
  if (first != last && number[first] != number[last] && may_be_grouped(std::string_view(number).substr(0, last)))
    return decimal_number(number.erase(first, 1));
  if (!may_be_grouped(number)) return decimal_number(number);

  // The other cells show which mark is decimal. Otherwise the separator does: semicolons go with decimal commas.
  const std::string marks = !decimal_marks_.empty() ? decimal_marks_
                            : separator_ == ','     ? "."
                            : separator_ == ';'     ? ","
                                                    : "";
  if (marks == std::string(1, number[first])) return decimal_number(number);
  if (decimal_marks_.size() == 1) return decimal_number(number.erase(first, 1));
  throw error_at(cell.line, fmt::format("'{}' is ambiguous: its mark may be decimal, or separate thousands; write it "
                                        "without that mark, or with two decimals",
                                        cell.text));
}

double RoundTrips::between(const std::string& from, const std::string& to) const {
  const Cell cell = pairs_.empty() ? cell_of_matrix(from, to) : cell_of_pair(from, to);
  if (from == to && (cell.text.empty() || cell.text == "-")) return 0;
  if (const auto ms = milliseconds_in(cell); ms && *ms >= 0 && *ms <= kMaxMs) return *ms;
  throw error_at(cell.line,
                 fmt::format("the round trip from {} to {} is {}; write milliseconds from 0 to {:g}, such as 72.5",
                             from, to, cell.text.empty() ? "missing" : cell_in_words(cell.text), kMaxMs));
}

}  // namespace breakwater
