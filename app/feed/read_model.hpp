// Voyages, suites and bookings as SQL tables, kept from the events. docs/booking-site.md describes the tables.
#pragma once

#include "app/feed/database.hpp"

namespace breakwater::feed {

// Each transaction holds whole slots, and the number of the last one. So a process that is killed leaves no gap and no
// repeat. Every function throws UserError; do not use the object after that. One thread.
class ReadModel {
 public:
  // `target` is sqlite:FILE or postgresql:URL. Creates the tables if they are missing. `group` is the group's id.
  ReadModel(const std::string& target, const std::string& group);

  // Hex digits that stay with this database, whatever its address is.
  const std::string& name() const { return name_; }
  std::uint64_t slot() const { return slot_; }
  std::uint64_t timeline() const { return timeline_; }  // of that slot (app/feed/restore_history.hpp)

  // Applies the events after slot(), up to `slot`. They are lines of JSON.
  void advance(const std::vector<std::string_view>& events, std::uint64_t slot, std::uint64_t timeline);

 private:
  void apply(std::string_view json, std::size_t place);

  std::unique_ptr<Database> database_;
  std::string name_;
  std::uint64_t slot_ = 0, timeline_ = 0;
};

}  // namespace breakwater::feed
