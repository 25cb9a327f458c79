#include "bench/live/booking_trace.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "admin/progress.hpp"
#include "booking/limits.hpp"
#include "booking/names.hpp"
#include "booking/new_names.hpp"
#include "core/text/plural.hpp"
#include "core/text/printable.hpp"
#include "lab/csv/cells.hpp"
#include "lab/csv/date_table.hpp"
#include "lab/csv/name_table.hpp"

namespace breakwater {

// Holds what is needed only until the last line is read.
class Trace::Reader {
 public:
  Reader(Trace& trace, CsvReader& file, const ColumnHeadings& headings)
      : trace_(trace), file_(file), columns_(find_trace_columns(file, headings)) {}

  void read_all() {
    trace_.has_stays_ = columns_.arrival.has_value();
    expect_no_booking_in_title();
    find_status_columns();
    ProgressLine progress("lines read", std::nullopt);
    while (file_.next(record_)) {
      if (record_.cells == columns_.header.cells || is_sum()) continue;  // joined exports repeat their header
      trace_.rows_.push_back(read_row());
      if (trace_.size() % kRowsPerProgress != 0) continue;
      const auto percent = file_.percent_read();
      progress.show(record_.line, percent ? fmt::format("{} % of the file", *percent) : "");
    }

    trace_.days_ = dates_.settle();
    for (Row& row : trace_.rows_) row.time += trace_.days_[row.day].time_since_epoch();
    if (columns_.departure) count_nights();
    trace_.voyages_ = std::move(voyages_).names();
    trace_.classes_ = std::move(classes_).names();
  }

 private:
  static constexpr std::size_t kRowsPerProgress = 4096;
  static constexpr std::size_t kMaxClassBytes = booking::kMaxNameBytes - 2;         // its first suite is named CLASS-1
  static constexpr std::string_view kActions[] = {"reserve", "confirm", "cancel"};  // as Action

  UserError mistake(const std::string& what) const { return file_.error_at(record_.line, what); }

  // A spreadsheet may have sorted the header in among the bookings.
  void expect_no_booking_in_title() const {
    for (const CsvRecord& above : file_.title()) {
      const auto has_date = [&](std::size_t column) {
        const auto date = split_time(above.cell(column));
        return date && read_day(date->day);
      };
      const bool is_booking = trace_.has_stays_ ? has_date(*columns_.arrival)
                                                : std::ranges::contains(kActions, folded(above.cell(*columns_.action)));
      if (above.width() < columns_.needed_cells || !has_date(*columns_.date) || !is_booking) continue;
      throw file_.error_at(above.line, fmt::format("this line looks like a booking, but the header is in line {}; move "
                                                   "the header above it, or remove it",
                                                   columns_.header.line));
    }
  }

  // Whether this is a line of totals, which has that word in its first cell, and no date.
  bool is_sum() const {
    static constexpr std::string_view kWords[] = {"total", "totals", "grandtotal",  "totalresult",   "sum",
                                                  "summe", "gesamt", "gesamtsumme", "gesamtergebnis"};
    const std::string& first = *std::ranges::find_if_not(record_.cells, &std::string::empty);
    const std::string_view date = record_.cell(*columns_.date);
    if (date.find_first_of("0123456789") != std::string_view::npos) return false;
    return std::ranges::contains(kWords, folded(first.substr(0, first.find(':'))));
  }

  void find_status_columns() {
    for (std::size_t column = 0; column < columns_.header.cells.size(); ++column) {
      const std::string heading = folded(columns_.header.cells[column]);
      if (heading.ends_with("status") || heading == "state") status_columns_.push_back(column);
    }
  }

  // Each stay takes a suite, but an export may also list those that did not take place.
  void expect_not_cancelled() const {
    static constexpr std::string_view kStems[] = {"cancel", "storn", "noshow", "no-show", "no_show"};
    for (const std::size_t column : status_columns_) {
      const std::string status = folded(record_.cell(column));
      if (std::ranges::none_of(kStems, [&](std::string_view stem) { return status.starts_with(stem); })) continue;
      throw mistake(
          fmt::format("the column {} says {}, but each stay would take a suite; remove such lines, or remove "
                      "that column to book them all",
                      cell_in_words(columns_.header.cells[column]), cell_in_words(record_.cell(column))));
    }
  }

  Row read_row() {
    if (record_.width() > columns_.header.cells.size() || record_.cells.size() < columns_.needed_cells) {
      throw mistake(fmt::format("this line has {}, but the header has {}; correct or remove it",
                                plural(record_.cells.size(), "field"), columns_.header.cells.size()));
    }
    const auto [day, time] =
        dates_.add_moment(record_.cells[*columns_.date], trace_.has_stays_ ? "booked" : "date", record_.line);
    Row row{};
    row.time = time;
    row.day = day;
    row.line = static_cast<std::uint32_t>(record_.line);
    if (trace_.has_stays_) read_stay(row);
    else read_event(row);
    row.suite_class = read_name(classes_, *columns_.suite_class, "class", kMaxClassBytes);
    return row;
  }

  std::uint32_t read_name(NameTable& names, std::size_t column, std::string_view noun, std::size_t max_bytes) const {
    const std::string& name = record_.cells[column];
    if (!booking::is_name(name) || name.size() > max_bytes) {
      throw mistake(fmt::format("the {} must be a name of 1 to {} bytes without control characters, but is {}", noun,
                                max_bytes, cell_in_words(name)));
    }
    if (booking::is_dot_segment(name)) throw mistake(booking::kDotNameRefusal);  // `replay` would open it
    return names.add(name, record_.line);
  }

  Action read_action() const {
    const std::string& given = record_.cells[*columns_.action];
    const auto* found = std::ranges::find(kActions, given);
    if (found == std::end(kActions)) found = std::ranges::find(kActions, folded(given));
    if (found == std::end(kActions))
      throw mistake("the action must be reserve, confirm or cancel, but is " + cell_in_words(given));
    return static_cast<Action>(found - kActions);
  }

  void read_event(Row& row) {
    const std::string& id = record_.cells[*columns_.booking];
    if (!booking::is_booking_id(id))
      throw mistake("the booking must be 1 to 64 characters of A-Za-z0-9._-, but is " + cell_in_words(id));
    row.action = read_action();
    if (row.action == Action::reserve && booking::is_dot_segment(id)) throw mistake(booking::kDotNameRefusal);
    row.voyage = read_name(voyages_, *columns_.voyage, "voyage", booking::kMaxNameBytes);
    row.id = static_cast<std::uint32_t>(trace_.ids_.size());
    row.id_bytes = static_cast<std::uint8_t>(id.size());
    trace_.ids_ += id;
  }

  void read_stay(Row& row) {
    expect_not_cancelled();
    row.id = static_cast<std::uint32_t>(trace_.size() + 1);
    row.arrival = dates_.add_day(record_.cells[*columns_.arrival], "arrival", record_.line);
    if (columns_.departure) {
      row.departure = dates_.add_day(record_.cells[*columns_.departure], "departure", record_.line);
      return;
    }
    const std::string& cell = record_.cells[*columns_.nights];
    const double nights = decimal_number(cell).value_or(0);
    if (nights < 1 || std::trunc(nights) < nights) {
      throw mistake(fmt::format("nights must be a whole number from 1 to {}, but is {}", booking::kMaxVoyagesPerBooking,
                                cell_in_words(cell)));
    }
    set_nights(row, nights);
  }

  // Each night takes time, and may open a voyage, so a short file of long stays has a limit too.
  void set_nights(Row& row, double nights) {
    constexpr std::uint64_t kMaxNights = 20'000'000;
    static_assert(booking::kMaxVoyagesPerBooking <= UINT8_MAX);
    if (nights > booking::kMaxVoyagesPerBooking) {
      throw file_.error_at(
          row.line, fmt::format("this stay has {} nights, but the limit is {}; split it into shorter stays", nights,
                                booking::kMaxVoyagesPerBooking));
    }
    row.nights = static_cast<std::uint8_t>(nights);
    all_nights_ += row.nights;
    if (all_nights_ > kMaxNights)
      throw file_.error_at(row.line,
                           "the stays up to here have more than 20,000,000 nights, the limit; shorten the file");
  }

  void count_nights() {
    for (Row& row : trace_.rows_) {
      const std::chrono::sys_days arrival = trace_.days_[row.arrival], departure = trace_.days_[row.departure];
      if (departure <= arrival) {
        throw file_.error_at(row.line, fmt::format("the departure, {}, is not after the arrival, {}; correct or remove "
                                                   "the line",
                                                   iso_date(departure), iso_date(arrival)));
      }
      set_nights(row, static_cast<double>((departure - arrival).count()));
    }
  }

  Trace& trace_;
  CsvReader& file_;
  const TraceColumns columns_;
  std::vector<std::size_t> status_columns_;
  CsvRecord record_;
  DateTable dates_{file_};
  NameTable voyages_{file_, "voyage"}, classes_{file_, "class"};
  std::uint64_t all_nights_ = 0;
};

Trace::Trace(CsvReader file, const TraceOptions& options) : stay_id_prefix_(options.stay_id_prefix) {
  Reader(*this, file, options.headings).read_all();
  sort_by_time(file.name());
}

// A file whose dates ascend is taken as its author wrote it, so a doubt about its ties is only a warning. If we have
// chosen their order, the doubt is a refusal.
void Trace::sort_by_time(const std::string& file) {
  const bool descends = std::ranges::is_sorted(rows_, std::ranges::greater(), &Row::time);
  const bool ascends = std::ranges::is_sorted(rows_, {}, &Row::time);
  if (!ascends && descends) std::ranges::reverse(rows_);
  else if (!ascends) std::ranges::stable_sort(rows_, {}, &Row::time);
  if (has_stays_) return;

  doubt_about_order_ = find_doubt_about_order(file);
  if (doubt_about_order_.empty() || (ascends && !descends)) return;
  if (ascends) {
    // One date shows no direction. If the file is in doubt backwards too, it simply has lines that fail.
    std::ranges::reverse(rows_);
    const bool is_sound_backwards = find_doubt_about_order(file).empty();
    std::ranges::reverse(rows_);
    if (!is_sound_backwards) return;
  }
  throw UserError(printable(doubt_about_order_));
}

// A spreadsheet that sorts the newest first keeps the order within a day, whereas an export reverses that too. The sign
// of a wrong order is a line that must fail, but would succeed after a later line of the same date.
std::string Trace::find_doubt_about_order(const std::string& file) const {
  static constexpr std::string_view kVerbs[] = {"reserves", "confirms", "cancels"};  // as Action
  const auto is_tie = [&](const Row* earlier, const Row& row) {
    // A date without a time is at midnight, but may mean any time of its day.
    return earlier != nullptr && (earlier->time == row.time || earlier->time == days_[row.day].time_since_epoch());
  };
  struct History {
    const Row* last_change = nullptr;  // it has reserved or cancelled the booking
    const Row* failed = nullptr;       // since then
  };
  std::unordered_map<std::string_view, History> bookings;
  for (const Row& row : rows_) {
    auto& [last_change, failed] = bookings[id_in(row)];
    const bool exists = last_change != nullptr && last_change->action == Action::reserve;
    if (exists == (row.action == Action::reserve)) {
      if (!is_tie(last_change, row)) failed = &row;
      continue;
    }
    if (row.action == Action::confirm) continue;
    if (is_tie(failed, row)) {
      return fmt::format(
          "{}:{}: in the order of the dates, this line {} booking {} before line {} {} it on the same day, so the "
          "order of that day is in doubt; put the oldest line first, also within each day, or give each line its time",
          file, failed->line, kVerbs[std::to_underlying(failed->action)], id_in(row), row.line,
          kVerbs[std::to_underlying(row.action)]);
    }
    last_change = &row;
    failed = nullptr;
  }
  return "";
}

booking::BookingId Trace::booking_of(std::size_t index) const {
  const Row& row = rows_[index];
  return has_stays_ ? stay_id_prefix_ + std::to_string(row.id) : std::string(id_in(row));
}

TraceEvent Trace::event(std::size_t index) const {
  const Row& row = rows_[index];
  TraceEvent event{{}, {}, classes_[row.suite_class], booking_of(index)};
  if (!has_stays_) event.voyages.push_back(voyages_[row.voyage]);
  for (std::chrono::days night{0}; night.count() < row.nights; ++night)
    event.voyages.push_back(iso_date(days_[row.arrival] + night));

  switch (row.action) {
    case Action::reserve:
      event.command = booking::Reserve{{event.voyages, std::nullopt, event.suite_class}, event.booking};
      break;
    case Action::confirm: event.command = booking::Confirm{event.booking}; break;
    case Action::cancel: event.command = booking::Cancel{event.booking}; break;
  }
  return event;
}

std::vector<std::pair<std::string, std::string>> Trace::classes_by_voyage() const {
  std::vector<std::pair<std::string, std::string>> pairs;
  std::unordered_set<std::uint64_t> seen;
  const auto is_new = [&](auto voyage, const Row& row) {
    return seen.insert(static_cast<std::uint64_t>(voyage) << 32 | row.suite_class).second;
  };
  for (const Row& row : rows_) {
    if (!has_stays_ && is_new(row.voyage, row)) pairs.emplace_back(voyages_[row.voyage], classes_[row.suite_class]);
    for (std::chrono::days night{0}; night.count() < row.nights; ++night) {
      const std::chrono::sys_days day = days_[row.arrival] + night;
      if (is_new(day.time_since_epoch().count(), row)) pairs.emplace_back(iso_date(day), classes_[row.suite_class]);
    }
  }
  std::ranges::sort(pairs);
  return pairs;
}

}  // namespace breakwater
