#include "bench/live/booking_trace.hpp"

#include <fmt/format.h>

#include <chrono>
#include <expected>
#include <fstream>
#include <ranges>

#include "booking/names.hpp"
#include "core/text/whole_number.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater {

namespace {

constexpr std::string_view kEventsHeader = "date,action,voyage,class,booking";
constexpr std::string_view kStaysHeader = "booked,arrival,nights,class";

using CsvFields = std::vector<std::string>;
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
  if (field.size() != 5) return std::unexpected(fmt::format("a line must have the five fields {}", kEventsHeader));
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
  if (field.size() != 4) return std::unexpected(fmt::format("a line must have the four fields {}", kStaysHeader));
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

}  // namespace

std::vector<TraceEvent> read_trace(const std::filesystem::path& file) {
  if (std::filesystem::is_directory(file)) throw UserError(file.string() + " is a directory; name a trace file in it");
  std::ifstream in(file, std::ios::binary);
  if (!in) throw UserError(file.string() + ": cannot be read; name a trace file");
  return read_trace(in, file.string());
}

std::vector<TraceEvent> read_trace(std::istream& in, const std::string& name) {
  std::vector<TraceEvent> events;
  const std::string headers = fmt::format("{} or {}", kEventsHeader, kStaysHeader);
  bool has_stays = false;
  std::size_t number = 0;
  const auto fault = [&](const std::string& what) { return UserError(fmt::format("{}:{}: {}", name, number, what)); };
  for (std::string line; std::getline(in, line);) {
    ++number;
    const bool unfinished = in.eof();  // no newline at its end: the file was cut, perhaps within a number
    if (!line.empty() && line.back() == '\r') line.pop_back();
    if (number == 1) {
      if (line.starts_with("\xEF\xBB\xBF")) line.erase(0, 3);  // spreadsheets write a UTF-8 byte order mark
      has_stays = line == kStaysHeader;
      if (!has_stays && line != kEventsHeader) throw fault("the first line must be " + headers);
      continue;
    }
    if (unfinished) throw fault("the file ends within this line; it is truncated, or lacks its last newline");
    CsvFields fields;
    for (const auto& field : std::views::split(line, ',')) fields.emplace_back(field.begin(), field.end());
    ParsedLine event = has_stays ? parse_stay(fields, std::to_string(number - 1)) : parse_event(fields);
    if (!event) throw fault(event.error());
    events.push_back(std::move(*event));
  }
  if (in.bad()) throw UserError(name + ": cannot be read completely; copy it to a disk that works");
  if (number == 0) throw UserError(fmt::format("{}: is empty; a trace begins with {}", name, headers));
  return events;
}

}  // namespace breakwater
