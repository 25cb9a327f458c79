#include "lab/csv/date_spellings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "core/text/whole_number.hpp"
#include "lab/csv/cells.hpp"

namespace breakwater {

namespace {

constexpr std::string_view kDigits = "0123456789", kBetweenDateParts = " ,./-";
// The words are folded().
constexpr std::string_view kMonthNames[] = {
    "january", "february", "march",     "april",   "may",      "june",       "july",         "august", "september",
    "october", "november", "december",  "januar",  "februar",  "ma\u0308rz", "april",        "mai",    "juni",
    "juli",    "august",   "september", "oktober", "november", "dezember",   "ja\u0308nner", "feber",  "mrz"};
constexpr std::string_view kWeekdayNames[] = {"monday",     "tuesday", "wednesday", "thursday", "friday",
                                              "saturday",   "sunday",  "montag",    "dienstag", "mittwoch",
                                              "donnerstag", "freitag", "samstag",   "sonntag"};
constexpr std::string_view kFillerWords[] = {"st", "nd", "rd", "th", "of", "at", "um", "t", "年", "月", "日"};

// Removes the first `count` characters from `text`, or all, and returns them.
std::string_view take_front(std::string_view& text, std::size_t count) {
  const std::string_view front = text.substr(0, count);
  text.remove_prefix(front.size());
  return front;
}

std::string_view take_digits(std::string_view& text) { return take_front(text, text.find_first_not_of(kDigits)); }

// Also takes the spaces before the word. `word` is in capitals, and `text` in any case.
bool take_word(std::string_view& text, std::string_view word) {
  const std::string_view rest = trimmed(text);
  const auto is_alike = [](char given, char wanted) { return given == wanted || given == wanted - 'A' + 'a'; };
  if (!std::ranges::equal(rest.substr(0, word.size()), word, is_alike)) return false;
  text = rest.substr(word.size());
  return true;
}

bool take_sign(std::string_view& text, char sign) { return text.starts_with(sign) && !take_front(text, 1).empty(); }

// The caller guarantees at most four digits.
int small_number(std::string_view digits) { return static_cast<int>(whole_number(digits).value_or(0)); }

std::optional<std::chrono::sys_days> day_of(std::string_view year, std::string_view month, std::string_view day) {
  constexpr int kFirstShortYear = 69;
  if ((year.size() != 2 && year.size() != 4) || month.size() > 2 || day.size() > 2) return std::nullopt;
  const int century = year.size() == 4 ? 0 : small_number(year) >= kFirstShortYear ? 1900 : 2000;
  const auto date = std::chrono::year(century + small_number(year)) / small_number(month) / small_number(day);
  return date.ok() ? std::optional(std::chrono::sys_days(date)) : std::nullopt;
}

struct DateParts {
  std::vector<std::string_view> numbers;
  std::string month;  // its number, if the date names it
  char delimiter = 0;
};

std::optional<DateParts> parts_of_date(std::string_view text) {
  DateParts parts;
  while (!text.empty()) {
    if (const std::string_view number = take_digits(text); !number.empty()) {
      if (parts.numbers.empty() && !text.empty()) parts.delimiter = text.front();
      parts.numbers.push_back(number);
      continue;
    }
    const auto ends_word = [](char c) { return kDigits.contains(c) || kBetweenDateParts.contains(c); };
    const auto letters = static_cast<std::size_t>(std::ranges::find_if(text, ends_word) - text.begin());
    if (letters == 0) {
      text.remove_prefix(1);
      continue;
    }

    const std::string word = folded(take_front(text, letters));
    const auto begins = [&](std::string_view name) { return name.starts_with(word); };
    const auto* const month = std::ranges::find_if(kMonthNames, begins);
    if (word.size() >= 3 && month != std::end(kMonthNames) && parts.month.empty())
      parts.month = std::to_string((month - kMonthNames) % 12 + 1);
    else if (!std::ranges::contains(kFillerWords, word) && !std::ranges::any_of(kWeekdayNames, begins))
      return std::nullopt;
  }
  return parts;
}

// Reads "11:02", "11:02:13.5" or "1:02 PM".
std::optional<std::chrono::microseconds> take_clock_time(std::string_view& text) {
  using namespace std::chrono;
  const std::string_view hour = take_digits(text);
  const std::string_view minute = take_sign(text, ':') ? take_digits(text) : "";
  const std::string_view second = take_sign(text, ':') ? take_digits(text) : "00";
  if (hour.empty() || hour.size() > 2 || minute.size() != 2 || second.size() != 2) return std::nullopt;
  std::string fraction(take_sign(text, '.') || take_sign(text, ',') ? take_digits(text) : "");
  fraction.resize(6, '0');

  const bool is_pm = take_word(text, "PM") || take_word(text, "P.M.");
  const bool has_twelve_hours = is_pm || take_word(text, "AM") || take_word(text, "A.M.");
  take_word(text, "UHR");
  const int h = small_number(hour), m = small_number(minute), s = small_number(second);
  if (h > (has_twelve_hours ? 12 : 23) || m > 59 || s > 60) return std::nullopt;
  return hours(has_twelve_hours ? h % 12 + (is_pm ? 12 : 0) : h) + minutes(m) + seconds(s) +
         microseconds(whole_number(fraction).value_or(0));
}

// Whether this is "CET", "(Central European Time)" or the like.
bool is_zone_name(std::string_view text) {
  const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
  return (text.starts_with('(') && text.ends_with(')')) || (text.size() >= 3 && std::ranges::all_of(text, is_capital));
}

// Reads "Z", "UTC", "+01", "-0130 NDT" or "GMT+01:00", and returns how far that zone is ahead of UTC.
std::optional<std::chrono::minutes> take_zone(std::string_view& text) {
  const bool names_utc = take_word(text, "Z") || take_word(text, "UTC") || take_word(text, "GMT");
  std::string_view rest = trimmed(text);
  const int sign = take_sign(rest, '+') ? 1 : take_sign(rest, '-') ? -1 : 0;
  std::string digits(take_digits(rest));
  digits += take_sign(rest, ':') ? take_digits(rest) : digits.size() <= 2 ? "00" : "";
  if (is_zone_name(trimmed(rest))) rest = "";
  if (sign == 0 || digits.size() < 3 || digits.size() > 4 || !rest.empty())
    return names_utc ? std::optional(std::chrono::minutes(0)) : std::nullopt;

  text = rest;
  return std::chrono::minutes(sign * (small_number(digits) / 100 * 60 + small_number(digits) % 100));
}

// Writes the time of 20300131T110213Z, 20300131T1102 or 20300131110213 with colons.
std::optional<std::string> compact_time_with_colons(std::string_view text) {
  std::string_view digits = take_digits(text);
  const std::string_view day = take_front(digits, 8);
  const bool has_t = digits.empty() && take_sign(text, 'T');
  if (has_t) digits = take_digits(text);
  if (day.size() != 8 || (digits.size() != 6 && (digits.size() != 4 || !has_t))) return std::nullopt;
  return fmt::format("{} {}:{}:{:0>2}{}", day, digits.substr(0, 2), digits.substr(2, 2), digits.substr(4), text);
}

// Writes a time at the end, such as "3 PM" or "11.02 Uhr", with colons. Its word tells it from a part of the date.
std::optional<std::string> spoken_time_with_colons(std::string_view text) {
  const std::size_t end = text.find_last_of(kDigits) + 1, start = text.substr(0, end).rfind(' ') + 1;
  std::string_view word = text.substr(end);
  const bool names_time = take_word(word, "AM") || take_word(word, "PM") || take_word(word, "UHR");
  if (!names_time || text.contains(':')) return std::nullopt;
  std::string time(text.substr(start, end - start));
  std::ranges::replace(time, '.', ':');
  return fmt::format("{}{}{}{}", text.substr(0, start), time, time.contains(':') ? "" : ":00", text.substr(end));
}

std::optional<DayAndTime> split_time_with_colons(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos) return DayAndTime{std::string(text)};

  const std::string_view up_to_colon = text.substr(0, colon);
  const std::size_t digits_start = up_to_colon.find_last_not_of(kDigits) + 1;
  const bool follows_year = colon - digits_start == 4;  // as in a web server's 31/Jan/2030:11:02:13
  const std::string_view before = follows_year ? up_to_colon : text.substr(0, digits_start);
  text.remove_prefix(follows_year ? colon + 1 : digits_start);
  const auto time = take_clock_time(text);
  if (!time) return std::nullopt;
  const auto zone = take_zone(text);
  return DayAndTime{std::string(before).append(text), *time - zone.value_or(std::chrono::minutes(0)), zone.has_value()};
}

}  // namespace

std::optional<DayReadings> read_day(std::string_view text) {
  const auto parts = parts_of_date(text);
  if (!parts) return std::nullopt;
  const auto only = [](std::optional<std::chrono::sys_days> day) {
    return day ? std::optional(DayReadings{{day, day, day}}) : std::nullopt;
  };
  const std::vector<std::string_view>& n = parts->numbers;
  if (!parts->month.empty()) {
    if (n.size() != 2) return std::nullopt;
    const auto day_first = day_of(n[1], parts->month, n[0]), year_first = day_of(n[0], parts->month, n[1]);
    const bool may_begin_with_year = kDigits.contains(text.front()) && parts->delimiter != '.';  // as 30-Mar-01
    if (day_first && year_first && may_begin_with_year) return DayReadings{{day_first, std::nullopt, year_first}};
    if (n[0].size() == 4) return only(year_first);
    return day_first ? std::optional(DayReadings{{day_first, day_first, n[1].size() == 4 ? day_first : std::nullopt}})
                     : std::nullopt;
  }
  if (n.size() == 1 && n[0].size() == 8) return only(day_of(n[0].substr(0, 4), n[0].substr(4, 2), n[0].substr(6)));
  if (n.size() != 3) return std::nullopt;
  if (n[0].size() == 4) return only(day_of(n[0], n[1], n[2]));

  // 30/01/31 may begin with its year, as in Japan. 30.01.31 is German, and ends with it.
  const auto year_first = parts->delimiter == '.' ? std::nullopt : day_of(n[0], n[1], n[2]);
  const DayReadings readings{{day_of(n[2], n[1], n[0]), day_of(n[2], n[0], n[1]), year_first}, parts->delimiter};
  const bool has_any = std::ranges::any_of(readings.by_order, [](const auto& day) { return day.has_value(); });
  return has_any ? std::optional(readings) : std::nullopt;
}

std::optional<DayAndTime> split_time(std::string_view text) {
  const auto rewritten = compact_time_with_colons(text).or_else([&] { return spoken_time_with_colons(text); });
  return split_time_with_colons(rewritten ? std::string_view(*rewritten) : text);
}

bool is_date(std::string_view text) {
  const std::optional<DayAndTime> parts = split_time(text);
  return parts && read_day(parts->day);
}

std::string iso_date(std::chrono::sys_days day) {
  const std::chrono::year_month_day date(day);
  return fmt::format("{:04}-{:02}-{:02}", int{date.year()}, unsigned{date.month()}, unsigned{date.day()});
}

}  // namespace breakwater
