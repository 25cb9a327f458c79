// Reads a booking trace. A trace is a CSV file, and its header tells its format (see trace_columns.hpp):
// - Events: each line reserves, confirms or cancels a booking.
// - Stays: each line reserves one suite for some nights. Each night is a voyage, named by its ISO date.
#pragma once

#include <chrono>
#include <deque>
#include <string>
#include <vector>

#include "bench/replay/trace_columns.hpp"
#include "breakwater/booking.hpp"
#include "core/bytes.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxTraceBytes = std::size_t{1} << 30;

struct TraceEvent {
  booking::Command command;
  std::vector<std::string> voyages;
  std::string suite_class;
  booking::BookingId booking;
};

struct TraceOptions {
  ColumnHeadings headings = {};
  // Each id begins with this. A stay's id goes on with its number in the file, from 1, and by default its prefix comes
  // from the file's content.
  std::optional<std::string> id_prefix = {};
};

// The lines of a trace, in the order of their dates. Lines of one date keep the file's order, which is reversed if the
// dates only ever descend. A line takes 52 bytes and its id, because its command is made only when it is asked for.
class Trace {
 public:
  // Shows its progress on stderr. Throws UserError that names the file, the line and what is wrong with it.
  Trace(CsvReader file, const TraceOptions& options);

  std::size_t size() const { return rows_.size(); }
  // A digest in hex of the lines and the prefix. It does not depend on how the file spells or separates its cells, or
  // on the order of its lines.
  const std::string& name() const { return name_; }
  // A digest in hex that also depends on the order in which the lines are sent, and on the stays' numbers.
  const std::string& order() const { return order_; }
  const std::string& id_prefix() const { return id_prefix_; }

  TraceEvent event(std::size_t index, const booking::Guard& guard = {}) const;
  booking::BookingId booking_of(std::size_t index) const;
  bool reserves(std::size_t index) const { return rows_[index].action == Action::reserve; }
  bool cancels(std::size_t index) const { return rows_[index].action == Action::cancel; }
  // A number for the line's booking, if any line confirms or cancels that.
  std::optional<std::uint32_t> changed_booking(std::size_t index) const;
  // Whether two events name the same voyage and class.
  bool have_same_place(std::size_t a, std::size_t b) const {
    return rows_[a].voyage == rows_[b].voyage && rows_[a].suite_class == rows_[b].suite_class;
  }

  bool has_stays() const { return has_stays_; }
  const std::deque<std::string>& classes() const { return classes_; }
  // Each voyage with each of its classes, sorted.
  std::vector<std::pair<std::string, std::string>> classes_by_voyage() const;
  // If a line must fail, but would succeed after a later line of its day: a sentence that names the first such pair.
  // Otherwise empty. Where the order of that day is not the author's own, the constructor throws the sentence instead.
  const std::string& doubt_about_order() const { return doubt_about_order_; }

 private:
  class Reader;
  enum class Action : std::uint8_t { reserve, confirm, cancel };
  struct Row {
    std::chrono::microseconds time;  // since 1970; while the file is read, since the start of `day`
    std::uint32_t line, suite_class;
    std::uint32_t voyage;                   // an index into `voyages_`; a stay has none
    std::uint32_t id;                       // where it begins in `ids_`; for a stay, its number
    std::uint32_t day, arrival, departure;  // indexes into `days_`
    std::uint32_t other_cells;              // a digest of those that the replay does not use
    std::uint8_t id_bytes, nights;
    Action action;
  };

  std::string_view id_in(const Row& row) const { return std::string_view(ids_).substr(row.id, row.id_bytes); }
  void sort_by_time(const std::string& file);
  std::string find_doubt_about_order(const std::string& file) const;
  void number_changed_bookings();
  void take_digests();

  std::string name_, order_, id_prefix_;
  bool has_stays_ = false;
  std::deque<Row> rows_;
  std::deque<std::string> voyages_, classes_;
  std::vector<std::chrono::sys_days> days_;
  std::string ids_;
  std::vector<std::uint32_t> changed_bookings_;  // for each row, from 1, or 0; empty if all would be 0
  std::string doubt_about_order_;
};

}  // namespace breakwater
