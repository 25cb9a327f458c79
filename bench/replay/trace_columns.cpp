#include "bench/replay/trace_columns.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "core/text/listed.hpp"
#include "lab/csv/cells.hpp"

namespace breakwater {

namespace {

struct TraceColumn {
  std::string name;
  std::optional<std::size_t> TraceColumns::* place;
};
using TraceFormat = std::vector<TraceColumn>;

// If a header has all columns of several formats, the first wins.
const std::vector<TraceFormat>& trace_formats() {
  using C = TraceColumns;
  static const std::vector<TraceFormat> formats = {
      {{"booked", &C::date}, {"arrival", &C::arrival}, {"nights", &C::nights}, {"class", &C::suite_class}},
      {{"date", &C::date},
       {"action", &C::action},
       {"voyage", &C::voyage},
       {"class", &C::suite_class},
       {"booking", &C::booking}},
      {{"booked", &C::date}, {"arrival", &C::arrival}, {"departure", &C::departure}, {"class", &C::suite_class}}};
  return formats;
}

constexpr std::string_view kTraceFormatsInWords =
    "date,action,voyage,class,booking or booked,arrival,nights,class (or departure for nights)";

bool has_all_of(const TraceFormat& format, const ColumnHeadings& headings) {
  return std::ranges::all_of(headings | std::views::keys, [&](const std::string& name) {
    return std::ranges::contains(format, name, &TraceColumn::name);
  });
}

const std::string& heading_of(const TraceColumn& column, const ColumnHeadings& headings) {
  const auto own = headings.find(column.name);
  return own == headings.end() ? column.name : own->second;
}

// The format that suits a header best.
struct FormatFit {
  const TraceFormat* format = nullptr;
  std::vector<const TraceColumn*> missing;

  std::size_t score() const {
    constexpr std::size_t kComplete = 100;
    return format == nullptr ? 0 : missing.empty() ? kComplete : format->size() - missing.size();
  }
};

std::vector<std::string> folded_cells(const CsvRecord& record) {
  return record.cells | std::views::transform(folded) | std::ranges::to<std::vector>();
}

FormatFit best_format(const CsvRecord& header, const ColumnHeadings& headings) {
  const std::vector<std::string> cells = folded_cells(header);
  FormatFit best;
  for (const TraceFormat& format : trace_formats()) {
    if (!has_all_of(format, headings)) continue;
    FormatFit fit{&format, {}};
    for (const TraceColumn& column : format) {
      if (!std::ranges::contains(cells, folded(heading_of(column, headings)))) fit.missing.push_back(&column);
    }
    if (best.format == nullptr || fit.score() > best.score()) best = std::move(fit);
  }
  return best;
}

std::string cells_in_words(const CsvRecord& header) {
  constexpr std::size_t kMaxShown = 40;
  std::vector<std::string> words;
  for (const std::string& cell : header.cells) {
    if (!cell.empty()) words.push_back(cell_in_words(cell));
  }
  if (words.size() > kMaxShown) {
    words[kMaxShown] = fmt::format("{} more", words.size() - kMaxShown);
    words.resize(kMaxShown + 1);
  }
  return listed(words);
}

std::string missing_in_words(const FormatFit& fit, const CsvRecord& header, const ColumnHeadings& headings) {
  if (fit.score() == 0 && headings.empty()) {
    return fmt::format(
        "no line names the columns {}, and this one has {}; add such a header, or name your own columns "
        "like --column arrival=HEADING",
        kTraceFormatsInWords, cells_in_words(header));
  }
  std::vector<std::string> words;
  for (const TraceColumn* column : fit.missing) {
    const bool is_own = headings.contains(column->name);
    words.push_back(is_own ? fmt::format("{} (for {})", cell_in_words(heading_of(*column, headings)), column->name)
                    : column->name == "nights" ? "nights (or departure)"
                                               : column->name);
  }
  return fmt::format("the header lacks the column{} {}, and has {}; name your own like --column {}=HEADING",
                     words.size() == 1 ? "" : "s", listed(words), cells_in_words(header), fit.missing.front()->name);
}

}  // namespace

ColumnHeadings parse_column_headings(const std::vector<std::string>& values) {
  ColumnHeadings headings;
  for (const std::string_view value : values) {
    const std::size_t equals = value.find('=');
    const std::string name = folded(value.substr(0, equals));
    if (equals == std::string_view::npos || folded(value.substr(equals + 1)).empty())
      throw UserError(fmt::format("--column {}: write COLUMN=HEADING, such as arrival=Check-in", value));
    if (!headings.emplace(name, value.substr(equals + 1)).second)
      throw UserError(fmt::format("--column names {} twice; give it one heading", name));
    if (std::ranges::none_of(trace_formats(),
                             [&](const TraceFormat& format) { return has_all_of(format, headings); })) {
      throw UserError(fmt::format("--column {}: no trace has {}; its columns are {}", value,
                                  listed(headings | std::views::keys | std::ranges::to<std::vector>()),
                                  kTraceFormatsInWords));
    }
  }
  return headings;
}

TraceColumns find_trace_columns(CsvReader& file, const ColumnHeadings& headings) {
  TraceColumns columns;
  const CsvRecord& header = columns.header = file.find_header(
      [&](std::span<const CsvRecord> records) { return best_format(records.front(), headings).score(); });
  const FormatFit fit = best_format(header, headings);
  if (!fit.missing.empty()) throw file.error_at(header.line, missing_in_words(fit, header, headings));

  const std::vector<std::string> cells = folded_cells(header);
  for (const TraceColumn& column : *fit.format) {
    const std::string& heading = heading_of(column, headings);
    if (std::ranges::count(cells, folded(heading)) > 1)
      throw file.error_at(header.line, fmt::format("{} names two columns; rename one of them", cell_in_words(heading)));
    const auto place = static_cast<std::size_t>(std::ranges::find(cells, folded(heading)) - cells.begin());
    columns.*column.place = place;
    columns.needed_cells = std::max(columns.needed_cells, place + 1);
  }

  for (std::size_t place = 0; place < cells.size(); ++place) {
    const auto is_there = [&](const TraceColumn& column) { return columns.*column.place == place; };
    if (std::ranges::any_of(*fit.format, is_there)) continue;
    const bool is_length = columns.arrival && cells[place] == (columns.nights ? "departure" : "nights");
    if (is_length && !columns.second_length) columns.second_length = place;
    columns.others.push_back(place);
  }
  return columns;
}

}  // namespace breakwater
