// The suites and classes of one voyage, with their bookings and waitlists.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "booking/inventory/free_suites.hpp"
#include "booking/inventory/waitlist.hpp"
#include "booking/limits.hpp"
#include "breakwater/booking_results.hpp"
#include "breakwater/state_table.hpp"

namespace breakwater::booking {

// Suites are numbered in the order in which they were added, and so are classes. That is the same on all replicas.
using SuiteIndex = std::uint32_t;
using SuiteList = std::vector<std::uint16_t>;
static_assert(kMaxSuitesPerVoyage < 1 << 15);

using BookingRow = StateTable::Row;

struct Suite {
  std::uint32_t name_end;  // where its name ends in Voyage::names_
  BookingRow booking = StateTable::kNoRow;
  std::uint16_t suite_class;    // the class's number within the voyage
  std::uint16_t rank : 15 = 0;  // its position in SuiteClass::suites
  bool is_closed : 1 = false;

  bool is_taken() const { return booking != StateTable::kNoRow; }
};

struct SuiteClass {
  std::string name;
  SuiteList suites;   // in natural order of their names
  FreeSuites free;    // positions in `suites` that are neither taken nor closed
  Waitlist waitlist;  // empty while a suite is free
};

// A suite takes 16 bytes and its name. One thread. References and views are valid until suites are added.
class Voyage {
 public:
  explicit Voyage(std::string name) : name_(std::move(name)) {}

  const std::string& name() const { return name_; }
  const std::map<std::string, std::uint32_t, std::less<>>& classes() const { return class_at_; }  // numbers by name
  const SuiteClass& suite_class(std::uint32_t position) const { return classes_[position]; }
  std::optional<std::uint32_t> find_class(std::string_view name) const;        // its number
  SuiteIndex size() const { return static_cast<SuiteIndex>(suites_.size()); }  // suites of all classes
  const Suite& suite(SuiteIndex index) const { return suites_[index]; }
  std::string_view suite_name(SuiteIndex index) const;
  std::optional<SuiteIndex> find_suite(std::string_view name) const;
  // Returns the rank, in class number `position`, of the first suite whose name is not below `name`. The time grows
  // with the logarithm of that rank's distance from `guess`, which may be any number.
  std::uint32_t rank_near(std::uint32_t position, std::string_view name, std::uint32_t guess) const;

  // Adds the class too, if it is new. Returns false, and changes nothing, unless the names are new, in natural order,
  // and at least one, and the voyage has room for them.
  bool add_suites(const std::string& suite_class, const std::vector<std::string>& names);

  // The caller guarantees that the suite is free.
  void occupy(SuiteIndex index, BookingRow booking);
  void vacate(SuiteIndex index);
  void set_closed(SuiteIndex index, bool is_closed);

  std::size_t waiting() const { return waiting_; }  // the number of waiting bookings in all classes
  std::size_t waiting_of(ClientId owner) const;
  // As Waitlist::insert() and Waitlist::extract().
  bool join_waitlist(std::uint32_t position, const Waiter& waiter);
  Waiter leave_waitlist(std::uint32_t position, std::uint64_t ticket);

 private:
  std::uint32_t rank_in(std::span<const std::uint16_t> list, std::string_view name) const;
  std::uint32_t merge_into(SuiteList& list, SuiteIndex first_new) const;
  void update_free_set(const Suite& suite);

  std::string name_;
  std::vector<SuiteClass> classes_;
  std::vector<Suite> suites_;
  std::string names_;  // the suites' names, concatenated
  SuiteList by_name_;  // all suites, in natural order of their names
  std::map<std::string, std::uint32_t, std::less<>> class_at_;
  std::size_t waiting_ = 0;
  std::map<ClientId, std::size_t> waiting_of_;  // waiting bookings per owner; never zero
};

}  // namespace breakwater::booking
