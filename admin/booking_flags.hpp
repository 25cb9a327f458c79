// Turns the flags of `breakwater book` into a booking command, and back. A scenario's `book` step has the same flags.
// They follow from fields() in breakwater/booking.hpp, so a new command needs no change here.
#pragma once

#include <map>

#include "breakwater/booking.hpp"

namespace breakwater {

struct BookingFlag {
  enum class Takes : std::uint8_t { nothing, number, text, list };  // only a list may be given several times
  std::string name;                                                 // such as "--ttl"
  std::string help;                                                 // empty if only scenarios have the flag
  Takes takes = Takes::text;
  bool is_required = false;
};

// A subcommand of `book`. `show` stands for four kinds of command.
struct BookingVerb {
  std::string name, help;
  std::vector<BookingFlag> flags;
};
std::vector<BookingVerb> booking_verbs();

// What was typed after each flag, by the flag's name. For a flag that takes nothing, that is "", "true" or "false".
using FlagValues = std::map<std::string, std::vector<std::string>>;

// The caller guarantees one of booking_verbs(), its required flags, and no unknown flag. Throws UserError.
booking::Command parse_booking(std::string_view verb, const FlagValues& values);

// The verb, and then each flag with its value. A flag that takes nothing has no value.
struct BookingWords {
  std::string_view verb;
  std::vector<std::pair<std::string, std::optional<std::string>>> flags;
};
BookingWords words_of(booking::Command command);

}  // namespace breakwater
