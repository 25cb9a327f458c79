// The calls of a run, with a row for each. The simulator, real processes and the benchmark's load all fill this table.
#pragma once

#include <array>
#include <deque>
#include <string>

#include "breakwater/booking.hpp"

namespace breakwater::record {

enum class Outcome : std::uint8_t {
  accepted,
  refused,
  answered,  // by a service that alone knows what its result means
  unknown,   // it got no valid answer, and may have executed
  not_sent,
};
std::string_view name_of(Outcome outcome);

struct Call {
  std::int64_t start_us = 0, end_us = 0;  // since the start of the run; without an answer, the end is that of the wait
  Outcome outcome = Outcome::unknown;
  bool is_read = false;
  SequenceNumber slot = {};  // only with an answer

  std::int64_t latency_us() const { return end_us - start_us; }
  bool has_answer() const { return outcome < Outcome::unknown; }
};

// The texts of a row. Each is empty if the call has none. The suite is the one that it got, or else asked for.
struct CallNames {
  std::string_view client, region = {}, command = {}, booking = {}, voyage = {}, suite = {}, reason = {};
};

// A row takes about 100 bytes.
class Calls {
 public:
  void add(const Call& call, const CallNames& names);
  // Takes the outcome, and the names after `region`, from the command and its result.
  void add_booking(Call call, CallNames names, const booking::Command& command,
                   const std::optional<booking::Result>& result);
  // Adds the rows of `other`, as if they had come `later_us` later.
  void add_all(const Calls& other, std::int64_t later_us = 0);

  const std::deque<Call>& rows() const { return rows_; }
  CallNames names_of(std::size_t row) const;  // valid until the next change

 private:
  struct Texts {
    std::size_t at;  // in `text_`
    std::array<std::uint16_t, 7> sizes;
  };
  std::deque<Call> rows_;
  std::deque<Texts> texts_;
  std::string text_;
};

// The table as CSV, by the start of each call. `more` is put at the end of each row, and is empty or begins with a
// comma.
inline constexpr std::string_view kCallColumns =
    "client,region,command,booking,start_ms,end_ms,outcome,suite,slot,voyage,reason,latency_ms";
std::string csv_rows(const Calls& calls, std::string_view more = "");

}  // namespace breakwater::record
