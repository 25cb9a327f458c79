// The ways in which people and spreadsheets write one day, or one time of day.
#pragma once

#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace breakwater {

// The days that a text can mean.
struct DayReadings {
  // If the numbers are day, month and year; month, day and year; or year, month and day. All three are equal if the
  // text itself shows the order.
  std::array<std::optional<std::chrono::sys_days>, 3> by_order;
  char delimiter = 0;  // after the first number, if the order is open
};

// Reads 2030-01-31, 2030/1/31, 20300131, 31.01.2030, 1/31/30, 31-Jan-30, "Thursday, January 31st, 2030" and the like.
// Names are English or German. A year of two digits is from 1969 to 2068, as in POSIX. Nothing if the text is no day.
std::optional<DayReadings> read_day(std::string_view text);

struct DayAndTime {
  std::string day;                   // for read_day()
  std::chrono::microseconds time{};  // since the start of that day; in UTC, if the text names a zone
  bool has_zone = false;
};

// Takes a time such as "11:02", "T11:02:13.5+01:00", "1:02 PM" or "T110213Z" out of a date. A date without one is at
// midnight. Returns nothing if the time is malformed.
std::optional<DayAndTime> split_time(std::string_view text);

// Whether the text is a day, with or without a time.
bool is_date(std::string_view text);

std::string iso_date(std::chrono::sys_days day);

}  // namespace breakwater
