#include "lab/csv/date_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <ranges>
#include <set>

#include "core/text/listed.hpp"
#include "lab/csv/cells.hpp"

namespace breakwater {

namespace {

constexpr std::string_view kWriteIsoDates = "write dates like 2030-01-31 (in a spreadsheet, as YYYY-MM-DD)";

// Ten digits are seconds, which may have a fraction, and thirteen are milliseconds. Both cover the years from 2001 to
// 2286.
std::optional<DayAndTime> unix_time(std::string_view text) {
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const auto number = digits == 10 || digits == 13 ? decimal_number(text) : std::nullopt;
  if (!number || text.find_first_of("eE") != std::string_view::npos) return std::nullopt;
  const std::chrono::sys_time moment{std::chrono::microseconds(std::llround(*number * (digits == 10 ? 1e6 : 1e3)))};
  const auto day = std::chrono::floor<std::chrono::days>(moment);
  return DayAndTime{iso_date(day), moment - day, true};
}

}  // namespace

std::optional<std::uint32_t> DateTable::index_of(const std::string& day, std::size_t line) {
  if (const auto known = by_text_.find(day); known != by_text_.end()) return known->second;
  const std::optional<DayReadings> readings = read_day(day);
  if (!readings) return std::nullopt;
  const auto index = static_cast<std::uint32_t>(days_.size());
  days_.push_back({day, line, *readings});
  by_text_.emplace(days_.back().text, index);
  return index;
}

UserError DateTable::no_date(std::string_view cell, std::string_view column, std::size_t line) const {
  // Spreadsheets count days from 1900 or from 1904, and a CSV file does not say which.
  const char* const why = decimal_number(cell) ? ", a number that does not say from which day it counts" : "";
  return file_.error_at(line, fmt::format("{} must be a date, but is {}{}; {}, or remove the line", column,
                                          cell_in_words(cell), why, kWriteIsoDates));
}

std::uint32_t DateTable::add_day(std::string_view cell, std::string_view column, std::size_t line) {
  const std::optional<DayAndTime> parts = split_time(cell);
  const auto index = parts ? index_of(parts->day, line) : std::nullopt;
  if (!index) throw no_date(cell, column, line);
  return *index;
}

DateTable::Moment DateTable::add_moment(std::string_view cell, std::string_view column, std::size_t line) {
  const std::optional<DayAndTime> parts = unix_time(cell).or_else([&] { return split_time(cell); });
  const auto index = parts ? index_of(parts->day, line) : std::nullopt;
  if (!index) throw no_date(cell, column, line);

  (parts->has_zone ? line_with_zone_ : line_without_zone_) = line;
  if (line_with_zone_ > 0 && line_without_zone_ > 0) {
    throw file_.error_at(line, fmt::format("{} has a time zone in line {}, but none in line {}, so their order is "
                                           "unknown; give all a zone, or none",
                                           column, line_with_zone_, line_without_zone_));
  }
  return {*index, parts->time};
}

std::vector<std::chrono::sys_days> DateTable::settle() const {
  // For each delimiter and each order of the numbers: the first date that rules that order out.
  std::map<char, std::array<const Day*, 3>> objections;
  for (const Day& day : days_) {
    auto& against = objections[day.readings.delimiter];
    const Day* other = nullptr;  // it rules out an order that this date allows
    for (std::size_t order = 0; order < against.size(); ++order) {
      if (day.readings.by_order[order]) other = against[order];
      else if (against[order] == nullptr) against[order] = &day;
    }
    if (other == nullptr || std::ranges::contains(against, nullptr)) continue;
    throw file_.error_at(day.line, fmt::format("'{}' and '{}' in line {} have day and month in different orders; {}",
                                               trimmed(day.text), trimmed(other->text), other->line, kWriteIsoDates));
  }

  // Spreadsheets write 30-Mar-01 with the day first. That is in doubt only if the year first brings the dates closer.
  const auto spread = [&](std::size_t order) {
    const auto day_in_order = [order](const Day& day) {
      const auto& by_order = day.readings.by_order;
      return day.readings.delimiter == 0
                 ? *by_order[order]
                 : **std::ranges::find_if(by_order, [](const auto& reading) { return reading.has_value(); });
    };
    const auto [first, last] = std::ranges::minmax(days_ | std::views::transform(day_in_order));
    return last - first;
  };
  auto& against_named = objections[0];  // dates that name their month have no delimiter
  const bool is_year_open = !days_.empty() && against_named[0] == nullptr && against_named[2] == nullptr;
  if (is_year_open && spread(2) >= spread(0)) against_named[2] = &days_.front();

  std::vector<std::chrono::sys_days> values;
  for (const Day& day : days_) {
    const auto& against = objections[day.readings.delimiter];
    std::set<std::chrono::sys_days> meanings;
    for (std::size_t order = 0; order < against.size(); ++order) {
      if (against[order] == nullptr) meanings.insert(*day.readings.by_order[order]);
    }
    values.push_back(*meanings.begin());
    if (meanings.size() == 1) continue;

    const auto words = meanings | std::views::transform(iso_date) | std::ranges::to<std::vector>();
    const bool is_month_open = against[0] == nullptr && against[1] == nullptr;
    throw file_.error_at(
        day.line, fmt::format("'{}' is ambiguous: day and {} could be swapped, so it may be {}; {}", trimmed(day.text),
                              is_month_open ? "month" : "year", listed(words, "or"), kWriteIsoDates));
  }
  return values;
}

}  // namespace breakwater
