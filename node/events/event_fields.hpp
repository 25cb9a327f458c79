// Turns batches, results and configurations into the fields of trace events.
#pragma once

#include <span>

#include "booking/booking_machine.hpp"
#include "core/sessions/call.hpp"
#include "node/events/event.hpp"
#include "replica/application.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater::events {

inline constexpr std::size_t kMaxSuitesShown = 120;

// Returns nothing if the command names no booking.
std::optional<booking::BookingId> booking_of(const booking::Command& command);

// Returns the booking that asks for a suite, as pages name it. For any other command, the text is empty.
std::string subject_of(const booking::Command& command);

// Returns the event fields of `batch` (null counts as empty): how many service commands it has, and the first in words,
// with their subjects.
std::map<std::string, Value> fields_of(const BatchPtr& batch);

// A booking command of a new request, and what happened to it in this slot.
struct BookingOutcome {
  booking::Command command;
  CallStatus status;
  std::optional<booking::Result> result;  // only if the command has just run
};
// Calls `visit` with the outcome of each booking command in `answers`, until it returns false.
void for_each_outcome(std::span<const Application::Answer> answers,
                      const std::function<bool(const BookingOutcome&)>& visit);
// Returns the outcome as one sentence, without a full stop.
std::string describe_outcome(const BookingOutcome& outcome);

// Returns the fields of a `suites` event, for the first suites of `voyage`. If that voyage is unknown, it takes the one
// that was opened last. Returns nothing if there is no voyage at all.
std::optional<std::map<std::string, Value>> suites_of(const booking::BookingMachine& machine, const std::string& voyage,
                                                      AgreedTime now);

// Returns the event that describes a configuration. It lists the members' public keys only if `has_real_keys`.
Event group_event(const ChainEntry& chain_entry, std::uint64_t ms, bool has_real_keys = true);

}  // namespace breakwater::events
