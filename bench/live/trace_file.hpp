// Booking traces. A trace is a CSV file, and its header tells its format:
// - date,action,voyage,class,booking: each line reserves, confirms or cancels a booking.
// - booked,arrival,nights,class: each line reserves one suite for a stay. Each night is a voyage, named by its
//   ISO date. The booking's id is the number of the line after the header, from 1.
#pragma once

#include <filesystem>
#include <istream>
#include <string>
#include <vector>

#include "breakwater/booking.hpp"

namespace breakwater {

struct TraceEvent {
  booking::Command command;
  std::vector<std::string> voyages;
  std::string suite_class;
  booking::BookingId booking;
};

// Throws UserError that names the file, the line and what is wrong with it.
std::vector<TraceEvent> read_trace(const std::filesystem::path& file);
// The same from any stream; `name` stands for the file in error messages.
std::vector<TraceEvent> read_trace(std::istream& in, const std::string& name);

}  // namespace breakwater
