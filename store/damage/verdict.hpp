// What a replica may do with its store (docs/design/disk.md, "The verdict").
#pragma once

#include <variant>

#include "store/damage/losses.hpp"

namespace breakwater {

struct Sound {};

// Every promise is whole.
struct Repairable {
  Losses losses;              // what peers must supply; maybe nothing
  std::uint64_t dropped = 0;  // the lost records that only audits read
  std::uint64_t bytes = 0;    // of the records that stay

  std::string describe() const;  // such as "it lacks 3 slots"
};

// Why a promise may be lost.
enum class Refused : std::uint8_t {
  unknown_end,        // the meta pages, the manifest or the log do not prove which transaction was the last
  old_copy,           // the log is newer than data.mdb
  damaged_meta,       // Table::meta differs from the head
  damaged_journal,    // Table::journal does
  unknown_last_slot,  // see journals_keep_slots() in replica/repair/rebuild.hpp
  unreadable,         // the files cannot be inspected
};
std::string_view describe(Refused why);

using Verdict = std::variant<Sound, Repairable, Refused>;

// Part of the message of a replica that refuses its store. Only advice follows it.
inline constexpr std::string_view kLostPromise = "A promise may be lost, so this replica must not vote on it";

}  // namespace breakwater
