#include "bench/live/booking_trace.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <unordered_map>
#include <unordered_set>

#include "admin/progress.hpp"
#include "booking/limits.hpp"
#include "booking/names.hpp"
#include "booking/new_names.hpp"
#include "core/text/plural.hpp"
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

  UserError mistake(const std::string& what) const { return file_.error_at(record_.line, what); }

  // A spreadsheet may have sorted the header in among the bookings.
  void expect_no_booking_in_title() const {
    for (const CsvRecord& above : file_.title()) {
      const auto date = split_time(above.cell(*columns_.date));
      if (above.width() < columns_.needed_cells || !date || !read_day(date->day)) continue;
      throw file_.error_at(above.line, fmt::format("this line looks like a booking, but the header is in line {}; move "
                                                   "the header above it, or remove it",
                                                   columns_.header.line));
    }
  }

  // Whether this is a line of totals, which has that word in its first cell, and no date.
  bool is_sum() const {
    static constexpr std::string_view kWords[] = {"total", "totals", "grandtotal", "sum", "summe", "gesamt"};
    const std::string& first = *std::ranges::find_if_not(record_.cells, &std::string::empty);
    const std::string_view date = record_.cell(*columns_.date);
    if (date.find_first_of("0123456789") != std::string_view::npos) return false;
    return std::ranges::contains(kWords, folded(first.substr(0, first.find(':'))));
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
    row.suite_class = read_name(classes_, *columns_.suite_class, "class");
    return row;
  }

  std::uint32_t read_name(NameTable& names, std::size_t column, std::string_view noun) const {
    const std::string& name = record_.cells[column];
    if (!booking::is_name(name)) {
      throw mistake(fmt::format("the {} must be a name of 1 to 64 bytes without control characters, but is {}", noun,
                                cell_in_words(name)));
    }
    if (booking::is_dot_segment(name)) throw mistake(booking::kDotNameRefusal);  // `replay` would open it
    return names.add(name, record_.line);
  }

  Action read_action() const {
    static constexpr std::string_view kActions[] = {"reserve", "confirm", "cancel"};  // as Action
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
    row.voyage = read_name(voyages_, *columns_.voyage, "voyage");
    row.id = static_cast<std::uint32_t>(trace_.ids_.size());
    row.id_bytes = static_cast<std::uint8_t>(id.size());
    trace_.ids_ += id;
  }

  void read_stay(Row& row) {
    row.id = static_cast<std::uint32_t>(trace_.size() + 1);
    row.voyage = dates_.add_day(record_.cells[*columns_.arrival], "arrival", record_.line);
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
      const std::chrono::sys_days arrival = trace_.days_[row.voyage], departure = trace_.days_[row.departure];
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
  CsvRecord record_;
  DateTable dates_{file_};
  NameTable voyages_{file_, "voyage"}, classes_{file_, "class"};
  std::uint64_t all_nights_ = 0;
};

Trace::Trace(CsvReader file, const TraceOptions& options) : stay_id_prefix_(options.stay_id_prefix) {
  Reader(*this, file, options.headings).read_all();
  sort_by_time(file.name());
}

void Trace::sort_by_time(const std::string& file) {
  if (std::ranges::is_sorted(rows_, {}, &Row::time)) return;
  if (std::ranges::is_sorted(rows_, std::ranges::greater(), &Row::time)) std::ranges::reverse(rows_);
  else std::ranges::stable_sort(rows_, {}, &Row::time);
  if (!has_stays_) doubt_about_order_ = find_doubt_about_order(file);
}

// A spreadsheet that sorts the newest first keeps the order within a day, whereas an export reverses that too.
std::string Trace::find_doubt_about_order(const std::string& file) const {
  std::unordered_map<std::string_view, const Row*> first_rows;  // by booking
  for (const Row& row : rows_) {
    const Row& first = *first_rows.try_emplace(id_in(row), &row).first->second;
    if (row.action != Action::reserve || first.action == Action::reserve || days_[first.day] != days_[row.day])
      continue;
    return fmt::format(
        "{}:{}: in the order of the dates, this line {} booking {} before line {} reserves it on the "
        "same day; if that is wrong, begin the file with its oldest line",
        file, first.line, first.action == Action::cancel ? "cancels" : "confirms", id_in(row), row.line);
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
    event.voyages.push_back(iso_date(days_[row.voyage] + night));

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
      const std::chrono::sys_days day = days_[row.voyage] + night;
      if (is_new(day.time_since_epoch().count(), row)) pairs.emplace_back(iso_date(day), classes_[row.suite_class]);
    }
  }
  std::ranges::sort(pairs);
  return pairs;
}

}  // namespace breakwater
