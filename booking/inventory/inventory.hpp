// All suites, by voyage and class, and the booking that holds each one.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "booking/inventory/voyage.hpp"

namespace breakwater::booking {

// The number of a voyage, which is the same on all replicas. A new voyage gets the lowest that is not in use.
using VoyageIndex = std::uint32_t;

// A suite on one voyage. A booking has a leg for each of its voyages, and all these legs have the same suite name.
struct Leg {
  VoyageIndex voyage;
  SuiteIndex suite;
  bool operator==(const Leg&) const = default;
};
using Legs = std::vector<Leg>;

// A class on one voyage.
struct ClassLeg {
  VoyageIndex voyage;
  std::uint32_t suite_class;  // the class's number within the voyage
  bool operator==(const ClassLeg&) const = default;
};
using ClassLegs = std::vector<ClassLeg>;

// Only the operators' changes are saved, in table(). Who has or waits for a suite is derived from the bookings.
// References into the inventory are valid until suites are added. One thread.
class Inventory {
 public:
  const std::map<std::string, VoyageIndex, std::less<>>& voyages() const { return voyage_at_; }
  bool has(VoyageIndex index) const { return index < voyages_.size() && voyages_[index].has_value(); }
  Voyage& voyage(VoyageIndex index) { return *voyages_[index]; }
  const Voyage& voyage(VoyageIndex index) const { return *voyages_[index]; }
  const Suite& suite(const Leg& leg) const { return voyage(leg.voyage).suite(leg.suite); }
  std::string_view suite_name(const Leg& leg) const { return voyage(leg.voyage).suite_name(leg.suite); }
  std::vector<std::string> voyage_names(const Legs& legs) const;
  std::optional<VoyageIndex> find(std::string_view name) const;
  const Voyage* find_voyage(std::string_view name) const;
  // For prefetching: the voyage that most likely has this name, or null. It does not read that voyage's memory.
  const std::optional<Voyage>* guess(std::string_view name) const {
    const VoyageIndex index = by_hash_[first_bucket(name)];
    return index == kNoVoyage ? nullptr : &voyages_[index];
  }
  // The voyage that was added last, or any other if that one is closed. Null if there is none.
  const Voyage* latest() const;
  std::uint64_t suites() const { return suites_; }  // the number of suites on all open voyages
  const std::set<std::string, std::less<>>& closed() const { return closed_; }

  // Adds the voyage and the class too, if they are new. The caller guarantees what Voyage::add_suites() checks.
  void add_suites(const std::string& voyage, const std::string& suite_class, const std::vector<std::string>& names);
  void set_closed(const Leg& leg, bool is_closed);
  // Removes a voyage for good. Only its name is kept.
  void close(VoyageIndex index);

  StateTable& table() { return table_; }
  const StateTable& table() const { return table_; }
  // Rebuilds the voyages from the loaded table. Returns false if its records do not decode, or contradict each other.
  bool finish_loading();

 private:
  static constexpr VoyageIndex kNoVoyage = UINT32_MAX;

  void add_to_hash_table(const std::string& name, VoyageIndex index);
  std::size_t first_bucket(std::string_view name) const { return next_bucket(std::hash<std::string_view>()(name)); }
  std::size_t next_bucket(std::size_t at) const { return (at + 1) & (by_hash_.size() - 1); }
  bool insert_suites(VoyageIndex index, const std::string& voyage, const std::string& suite_class,
                     const std::vector<std::string>& names);
  bool load_record(std::string_view key, ByteView value);

  StateTable table_{"bi"};
  std::map<std::string, VoyageIndex, std::less<>> voyage_at_;
  // A hash table of the voyages for find(), with linear probing. Only operators choose names, so the hash needs no key.
  std::vector<VoyageIndex> by_hash_{kNoVoyage};  // its size is a power of two
  std::size_t hashed_ = 0;                       // how many buckets are filled
  std::vector<std::optional<Voyage>> voyages_;   // nothing: the number is not in use
  std::set<VoyageIndex> unused_;                 // the numbers of the empty entries of `voyages_`
  std::uint64_t suites_ = 0;
  std::string latest_;
  std::set<std::string, std::less<>> closed_;
};

}  // namespace breakwater::booking
