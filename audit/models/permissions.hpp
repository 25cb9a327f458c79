// Tracks who may change which booking, using only the results. This model is independent of the booking machine, so
// that each exposes bugs in the other.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "breakwater/booking.hpp"
#include "breakwater/state_machine.hpp"

namespace breakwater::audit {

// Takes the results of one history, in order. It reports these violations, in one line each:
// - a client that is no operator confirms, prolongs, changes or cancels another's booking, or changes the inventory;
// - a new booking gets a closed suite or voyage, or reuses a cancelled id although its command says `unless_cancelled`;
// - a result shows other voyages, suites or classes than the command asks for, or a wrong owner;
// - a refusal shows a booking of another client;
// - a hold is longer than the settings allow, or is shortened, or its client has too many holds at a time;
// - a desk (a client with the role `writer`) takes a lease or a shard, or bumps the epoch.
// A refusal that shows no booking is never a violation. One thread.
class PermissionModel {
 public:
  explicit PermissionModel(const ServiceSettings& settings = {}) : settings_(settings) {}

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
    std::vector<std::string> voyages;
  };
  std::uint64_t holds_of(ClientId client) const;
  bool is_too_long(const booking::BookingView& hold) const;
  void note_inventory(const booking::Command& command);
  std::optional<std::string> note_new(const Caller& caller, const booking::Guard& guard,
                                      const booking::BookingView& view);
  std::optional<std::string> note_known(const Caller& caller, const booking::Command& command,
                                        const booking::Result& result, const booking::BookingView& view);

  ServiceSettings settings_;
  AgreedTime now_;
  std::map<booking::BookingId, Booking> bookings_;
  std::set<std::pair<std::string, std::string>> closed_;  // voyage and suite; no suite for a whole voyage
  std::map<std::pair<ClientId, booking::BookingId>, std::uint64_t> tombstones_;  // expiry, by owner and cancelled id
};

}  // namespace breakwater::audit
