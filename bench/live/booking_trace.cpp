#include "bench/live/booking_trace.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <expected>
#include <ranges>

#include "booking/names.hpp"
#include "booking/new_names.hpp"
#include "core/text/plural.hpp"
#include "core/text/whole_number.hpp"

namespace breakwater {

namespace {

using CsvFields = std::vector<std::string>;
const CsvFields kEventColumns = {"date", "action", "voyage", "class", "booking"};
const CsvFields kStayColumns = {"booked", "arrival", "nights", "class"};
using ParsedLine = std::expected<TraceEvent, std::string>;

std::string iso_date(std::chrono::year_month_day date) {
  return fmt::format("{:04}-{:02}-{:02}", int{date.year()}, unsigned{date.month()}, unsigned{date.day()});
}

std::optional<std::chrono::sys_days> parse_iso_date(std::string_view text) {
  using namespace std::chrono;
  if (text.size() != 10) return std::nullopt;
  const auto part = [&](unsigned at, unsigned n) { return unsigned(whole_number(text.substr(at, n)).value_or(0)); };
  const year_month_day date(year(static_cast<int>(part(0, 4))), month(part(5, 2)), day(part(8, 2)));
  return date.ok() && iso_date(date) == text ? std::optional(sys_days(date)) : std::nullopt;
}

ParsedLine parse_event(const CsvFields& field) {
  const std::string &action = field[1], &voyage = field[2], &suite_class = field[3], &id = field[4];
  if (!booking::is_booking_id(id)) return std::unexpected("the booking must be 1 to 64 characters of A-Za-z0-9._-");
  if (!booking::is_name(voyage) || !booking::is_name(suite_class))
    return std::unexpected("voyage and class must be names of 1 to 64 bytes");
  TraceEvent event{{}, {voyage}, suite_class, id};
  if (action == "reserve") event.command = booking::Reserve{{event.voyages, std::nullopt, suite_class}, id};
  else if (action == "confirm") event.command = booking::Confirm{id};
  else if (action == "cancel") event.command = booking::Cancel{id};
  else return std::unexpected("the action must be reserve, confirm or cancel");
  return event;
}

ParsedLine parse_stay(const CsvFields& field, const booking::BookingId& id) {
  const auto arrival = parse_iso_date(field[1]);
  const auto nights = whole_number(field[2]);
  const std::string& suite_class = field[3];
  if (!parse_iso_date(field[0])) return std::unexpected("booked must be a date such as 2030-01-31");
  if (!arrival) return std::unexpected("arrival must be a date such as 2030-01-31");
  if (nights > booking::kMaxVoyagesPerBooking) {
    return std::unexpected(fmt::format("this stay has {} nights, but the limit is {}; split it into shorter stays",
                                       *nights, booking::kMaxVoyagesPerBooking));
  }
  if (nights.value_or(0) == 0)
    return std::unexpected(fmt::format("nights must be a whole number from 1 to {}", booking::kMaxVoyagesPerBooking));
  if (!booking::is_name(suite_class)) return std::unexpected("the class must be a name of 1 to 64 bytes");
  std::vector<std::string> voyages;
  voyages.reserve(*nights);
  for (unsigned night = 0; night < *nights; ++night) voyages.push_back(iso_date(*arrival + std::chrono::days(night)));
  return TraceEvent{booking::Reserve{{voyages, std::nullopt, suite_class}, id}, voyages, suite_class, id};
}

// Where the header has each of these columns. Empty if it lacks one.
std::vector<std::size_t> places_of(const CsvFields& columns, const CsvFields& header) {
  std::vector<std::size_t> places;
  for (const std::string& column : columns) {
    const auto found = std::ranges::find(header, column);
    if (found == header.end()) return {};
    places.push_back(found - header.begin());
  }
  return places;
}

// Each night takes memory, so a short file of long stays could take all. A wrong number is left to parse_stay().
void expect_few_nights(const CsvFile& file, std::size_t column) {
  constexpr std::uint64_t kMaxNights = 20'000'000;
  std::uint64_t all = 0;
  for (const auto& [line, cells] : file.records) {
    const std::uint64_t nights = column < cells.size() ? whole_number(cells[column]).value_or(0) : 0;
    all += nights <= booking::kMaxVoyagesPerBooking ? nights : 0;
    if (all > kMaxNights)
      throw file.error_at(line, "the stays up to here have more than 20,000,000 nights, the limit; shorten the file");
  }
}

}  // namespace

std::vector<TraceEvent> read_trace(const CsvFile& file) {
  const CsvRecord& header = file.records.front();
  const bool has_stays = !places_of(kStayColumns, header.cells).empty();
  const std::vector<std::size_t> places = places_of(has_stays ? kStayColumns : kEventColumns, header.cells);
  if (places.empty()) {
    throw file.error_at(header.line, fmt::format("the first line must name the columns {} or {}",
                                                 fmt::join(kEventColumns, ","), fmt::join(kStayColumns, ",")));
  }
  if (has_stays) expect_few_nights(file, places[2]);

  std::vector<TraceEvent> events;
  for (const auto& [line, cells] : std::span(file.records).subspan(1)) {
    const bool has_surplus = std::ranges::any_of(cells | std::views::drop(header.cells.size()),
                                                 [](const std::string& cell) { return !cell.empty(); });
    if (has_surplus || cells.size() <= std::ranges::max(places)) {
      throw file.error_at(line, fmt::format("this line has {}, but the first line has {}",
                                            plural(cells.size(), "field"), header.cells.size()));
    }

    CsvFields fields(places.size());
    std::ranges::transform(places, fields.begin(), [&](std::size_t place) { return cells[place]; });
    ParsedLine event = has_stays ? parse_stay(fields, std::to_string(events.size() + 1)) : parse_event(fields);
    if (!event) throw file.error_at(line, event.error());
    // `replay` opens the voyages and classes that a file names.
    if (booking::makes_dot_name(event->command) || booking::is_dot_segment(event->suite_class) ||
        std::ranges::any_of(event->voyages, booking::is_dot_segment))
      throw file.error_at(line, booking::kDotNameRefusal);
    events.push_back(std::move(*event));
  }
  return events;
}

}  // namespace breakwater
