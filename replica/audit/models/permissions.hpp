// Tracks who may change which booking, using only the results. This model is independent of the booking machine, so
// that each exposes bugs in the other.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "breakwater/booking.hpp"
#include "breakwater/state_machine.hpp"

namespace breakwater::audit {

// Takes the results of one history, in order. It reports these violations, in one line each:
// - a client that is not an operator confirms, changes or cancels another client's booking, or opens or closes;
// - a new booking gets a closed suite or voyage, or a party gets only some of its suites;
// - a hold is longer than the rules allow, or its client has too many holds at a time;
// - a desk takes a lease or a shard, or bumps the epoch.
// A refusal is never a violation. One thread.
class PermissionModel {
 public:
  explicit PermissionModel(const ServiceSettings& rules = {}) : rules_(rules) {}

  // Sets the agreed time of the next slot.
  void at_time(AgreedTime now) { now_ = now; }
  struct Caller {
    ClientId client;
    ClientRole role;
  };
  // Records a result. Returns the violation, if there is one.
  std::optional<std::string> note(const Caller& caller, const booking::Command& command, const booking::Result& result);

 private:
  struct Booking {
    ClientId owner;
    std::uint64_t held_until_us = 0;  // 0: no hold
    std::string voyage;
  };
  std::uint64_t holds_of(ClientId client) const;
  std::optional<std::string> note_new(const Caller& caller, const booking::BookingView& view);
  std::optional<std::string> note_change(const Caller& caller, std::string_view kind, const booking::BookingView& view);

  ServiceSettings rules_;
  AgreedTime now_;
  std::map<booking::BookingNumber, Booking> bookings_;
  std::set<std::pair<std::string, std::string>> closed_;  // voyage and suite; no suite for a whole voyage
};

}  // namespace breakwater::audit
