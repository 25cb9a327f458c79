// The audit's model of who has which suite. It shares no code with the booking machine, so it can expose its bugs.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "booking/event.hpp"
#include "breakwater/booking.hpp"
#include "breakwater/state_table.hpp"
#include "core/ids.hpp"

namespace breakwater::audit {

struct SuiteId {
  std::string voyage, suite;
  auto operator<=>(const SuiteId&) const = default;
};

// A suite that two bookings hold at once.
struct DoubleSale {
  SuiteId suite;
  std::set<booking::BookingId> bookings;
  SequenceNumber sequence = {};  // the last slot that made one of these sales; OccupancyModel does not know it
  bool operator==(const DoubleSale&) const = default;
};

// Takes the results of one history, in order. No result tells who got a suite from a waitlist, so the model works that
// out itself. If the service gave the suite to another booking, that shows as a double sale. One thread.
class OccupancyModel {
 public:
  // Takes the state at which the history begins, as booking::StateEvents describes it. Call it before any result.
  void inherit(const booking::Event& event);
  // Sets the agreed time of the next slot, and frees the expired holds.
  void at_time(AgreedTime now);
  // Records a result. Returns the double sales that it causes, one for each voyage and suite.
  std::vector<DoubleSale> note(const booking::Command& command, const booking::Result& result);

  // Called with each suite that a booking gets (true) or gives back.
  std::function<void(const SuiteId&, const booking::BookingId&, bool gets)> on_change;

 private:
  using ClassId = std::pair<std::string, std::string>;  // voyage and class
  void free(const booking::BookingId& booking);
  void end_hold(const booking::BookingId& booking);
  const booking::BookingId* occupant_of(const SuiteId& suite) const;  // null if it is free
  void vacate(const SuiteId& suite);
  std::vector<DoubleSale> double_sales_of(const booking::BookingView& view) const;
  std::vector<DoubleSale> take(const booking::BookingView& view);
  std::vector<DoubleSale> note_booking(const booking::Command& command, bool is_accepted,
                                       const booking::BookingView& view);
  void offer(const SuiteId& suite);
  void add_suites(const ClassId& suite_class, std::uint32_t count, std::vector<std::string> names);
  void close_voyage(const std::string& voyage);

  std::map<SuiteId, std::string> class_of_;
  std::set<SuiteId> closed_;
  std::map<ClassId, std::deque<booking::BookingId>> waitlists_;
  std::map<booking::BookingId, ClassId> waits_for_;
  std::map<std::string, std::unordered_map<std::string, booking::BookingId>> occupied_;  // by voyage, then by suite
  std::unordered_map<booking::BookingId, std::vector<SuiteId>, KeyedHash> suites_of_;    // one on each of its voyages
  std::map<booking::BookingId, std::uint64_t> hold_expires_us_;
  std::set<std::pair<std::uint64_t, booking::BookingId>> holds_;  // `hold_expires_us_`, ordered by expiry
};

}  // namespace breakwater::audit
