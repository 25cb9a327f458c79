// All suites, by voyage and class, and the booking that holds each one.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "booking/free_suites.hpp"
#include "booking/limits.hpp"
#include "breakwater/booking_results.hpp"
#include "crypto/hash_map.hpp"

namespace breakwater::booking {

// Positions in an Inventory and in a Voyage. They stay valid, also in copies, until the voyage is closed.
using VoyageIndex = std::uint32_t;
using SuiteIndex = std::uint32_t;

// A suite on one voyage. A booking has a leg for each of its voyages, and all their suites have the same name.
struct Leg {
  VoyageIndex voyage;
  SuiteIndex suite;
  bool operator==(const Leg&) const = default;
};
using Legs = std::vector<Leg>;

// A class on one voyage.
struct ClassLeg {
  VoyageIndex voyage;
  std::uint32_t suite_class;  // position in the voyage
  bool operator==(const ClassLeg&) const = default;
};
using ClassLegs = std::vector<ClassLeg>;

struct Suite {
  static constexpr std::uint32_t kNoClass = UINT32_MAX;
  std::string name;
  std::uint32_t suite_class = kNoClass;  // position in the voyage; kNoClass if only its booking is loaded so far
  std::uint32_t place = 0;               // among the suites of its class
  std::optional<BookingId> booking;
  bool is_closed = false;
};

struct Waiter {
  std::uint64_t ticket;
  BookingId booking;
  auto operator<=>(const Waiter&) const = default;
};

struct SuiteClass {
  std::string name;
  std::vector<SuiteIndex> suites;  // in natural order of their names; empty if only its waitlist is loaded so far
  FreeSuites free;                 // positions in `suites` that are neither taken nor closed
  std::vector<Waiter> waitlist;    // by ticket; empty while a suite is free
};

// One thread. References and pointers into it are valid until the next change.
class Voyage {
 public:
  Voyage(std::string name, const HashKey& hash_key) : name_(std::move(name)), suite_at_(hash_key) {}

  const std::string& name() const { return name_; }
  const std::map<std::string, std::uint32_t, std::less<>>& classes() const { return class_at_; }  // positions
  const SuiteClass& suite_class(std::uint32_t position) const { return classes_[position]; }
  std::size_t size() const { return size_; }                             // suites of all classes
  std::optional<std::uint32_t> find_class(std::string_view name) const;  // its position
  const Suite& suite(SuiteIndex index) const { return suites_[index]; }
  // Returns nothing if no class has a suite with this name.
  std::optional<SuiteIndex> find_suite(std::string_view name) const;
  // The place in that class of the first suite whose name is not below `name`.
  std::uint32_t place_of(std::uint32_t position, std::string_view name) const;

  // Returns false if the class exists, or if another class uses one of the names. Do not use the voyage after that.
  // The caller guarantees distinct names in natural order.
  bool add_class(const std::string& name, const std::vector<std::string>& suites);
  // The same for a class that may exist. Also returns false if the class has one of the names.
  bool add_suites(std::uint32_t position, const std::vector<std::string>& suites);
  // Returns the position of the class with this name, even if it has no suites yet.
  std::uint32_t find_or_add_class(const std::string& name);
  // Returns the suite with this name, even if its class has not been added yet.
  SuiteIndex find_or_add_suite(const std::string& name);

  // The caller guarantees that the suite is free.
  void occupy(SuiteIndex index, const BookingId& booking);
  void vacate(SuiteIndex index);
  void set_closed(SuiteIndex index, bool is_closed);

  std::size_t waiting() const { return waiting_; }  // in all classes
  void join_waitlist(std::uint32_t position, const Waiter& waiter);
  void leave_waitlist(std::uint32_t position, const Waiter& waiter);
  void drop_first_waiters(std::uint32_t position, std::size_t count);

 private:
  void update_free_set(const Suite& suite);

  std::string name_;
  std::map<std::string, std::uint32_t, std::less<>> class_at_;
  std::vector<SuiteClass> classes_;
  HashMap<SuiteIndex> suite_at_;
  std::vector<Suite> suites_;
  std::size_t size_ = 0, waiting_ = 0;
};

// One thread. References and pointers into it are valid until the next voyage is added.
class Inventory {
 public:
  // `hash_key` keys the tables of suite names, which operators choose.
  explicit Inventory(const HashKey& hash_key) : hash_key_(hash_key) {}

  // By name.
  const std::map<std::string, VoyageIndex, std::less<>>& voyages() const { return voyage_at_; }
  Voyage& voyage(VoyageIndex index) { return voyages_[index]; }
  const Voyage& voyage(VoyageIndex index) const { return voyages_[index]; }
  const Suite& suite(const Leg& leg) const { return voyages_[leg.voyage].suite(leg.suite); }
  std::optional<VoyageIndex> find(std::string_view name) const;
  const Voyage* find_voyage(std::string_view name) const;
  VoyageIndex find_or_add(const std::string& name);
  // The voyage that was added last, or any other if that one is closed. Null if there is none.
  const Voyage* latest() const;

  // Only the name of a closed voyage is kept.
  void close(const std::string& name);
  const std::set<std::string, std::less<>>& closed() const { return closed_; }

 private:
  HashKey hash_key_;
  std::map<std::string, VoyageIndex, std::less<>> voyage_at_;
  std::vector<Voyage> voyages_;
  std::vector<VoyageIndex> unused_;
  std::string latest_;
  std::set<std::string, std::less<>> closed_;
};

}  // namespace breakwater::booking
