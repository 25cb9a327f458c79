// The results of booking commands: plain values, with functions that any thread may call. Part of all three libraries.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "breakwater/types.hpp"

namespace breakwater::booking {

// Names a booking in the whole cluster: see is_booking_id(). The caller chooses it.
using BookingId = std::string;
// Returns true for 1 to 64 characters of A-Z, a-z, 0-9, '.', '_' and '-'. Never fails.
bool is_booking_id(std::string_view text);

// A job's fencing token: 1, 2, ... in the order of its leases. 0 is never granted.
using Token = std::uint64_t;
// The epoch of the cluster, or of one shard. Each begins at 0 and only grows.
using Epoch = std::uint64_t;

// Why the service refused a command. The numbers never change, because receipts contain them. docs/integrate/booking.md
// gives the order of the checks.
enum class Reason : std::uint8_t {
  none = 0,             // the command was accepted
  not_permitted,        // the client's role forbids it, or the booking belongs to another client
  malformed,            // the command does not decode, or exceeds a limit
  expired_request,      // the request is too old for its result to be kept; it may have executed
  number_reused,        // another request had this request number
  voyage_exists,        // the voyage has this class already, or the class has more suites than Extend asks for
  unknown_voyage,       // no such voyage was opened
  unknown_suite,        // the voyage has no such suite or class
  unknown_booking,      // no booking has this id
  booking_exists,       // this booking id is in use
  hold_expired,         // the booking was a hold, and its time is up
  suite_taken,          // another booking has the suite
  sold_out,             // the class has too few free suites
  lease_held,           // the job's lease is still running
  stale_token,          // the token does not belong to the running lease
  stale_epoch,          // the epoch is not the expected one
  too_many_holds,       // the client would exceed the setting max_holds_per_client
  too_much_at_once,     // the request costs too much work; send this command in a request of its own
  capacity_reached,     // the group would exceed the setting max_suites; close old voyages, or raise it
  voyage_closed,        // the voyage was closed for good
  suite_closed,         // the suite is not for sale
  still_waiting,        // the booking is on a waitlist, and has no suite yet
  waitlist_full,        // the client's share of this voyage's waitlists is used up
  not_held,             // only a hold can be prolonged
  hold_is_longer,       // the hold lasts longer already
  booking_cancelled,    // a Cancel with `tombstone` has blocked this id: see Guard::unless_cancelled
  too_many_tombstones,  // the client has blocked as many ids as it may; try again later
  no_single_suite,      // each voyage has room in the class, but only with a change of suite: see SplitView
};
// Returns the enumerator's name, such as "sold_out". The text is static. Never fails.
std::string_view name_of(Reason reason);

// The state of a suite, or of the booking that has it. A hold expires unless it is confirmed; a reservation does not.
// A closed suite is not for sale.
enum class SuiteState : std::uint8_t { free = 0, held = 1, reserved = 2, confirmed = 3, closed = 4 };
// Returns the enumerator's name, such as "held". The text is static. Never fails.
std::string_view name_of(SuiteState state);

// A class after Open or Extend. `suites` is its size.
struct OpenView {
  std::string voyage, suite_class;
  std::uint32_t suites = 0;
  bool operator==(const OpenView&) const = default;
};

// A booking that has a suite. After Cancel, it is the booking as it was, but with the state `free`.
struct BookingView {
  BookingId booking;
  std::vector<std::string> voyages;  // at least one, in the order in which the command named them
  std::string suite;
  std::string suite_class;  // the class of that suite on the first voyage
  ClientId owner;
  SuiteState state = SuiteState::reserved;
  std::optional<std::uint64_t> hold_expires_us = {};  // set for a hold: agreed time, in microseconds since the epoch
  bool operator==(const BookingView&) const = default;
};

// One suite of a VoyageView. `booking` is the booking that has it, if any.
struct SuiteView {
  std::string suite, suite_class;
  SuiteState state = SuiteState::free;
  std::optional<BookingId> booking;
  bool operator==(const SuiteView&) const = default;
};

// The suites of a voyage that a command asked for or changed.
struct VoyageView {
  std::string voyage;
  std::vector<SuiteView> suites;  // by class, then by number, then by name
  bool has_more = false;          // for the next page, send a Show whose `after` is the last of these suites
  bool operator==(const VoyageView&) const = default;
};

// A shard, after AssignShard or ShowShard.
struct ShardView {
  std::string shard;
  std::optional<std::string> owner;  // absent exactly at epoch 0, before the first assignment
  Epoch epoch = 0;
  bool operator==(const ShardView&) const = default;
};

// The running lease of a job.
struct LeaseView {
  std::string candidate;
  std::uint64_t expires_us = 0;  // agreed time, in microseconds since the Unix epoch
  bool operator==(const LeaseView&) const = default;
};

// A job after Acquire, Renew, Release, CheckFence or ShowJob.
struct JobView {
  std::string job;
  Token token = 0;                 // the highest token granted, or 0 if there is none
  std::optional<LeaseView> lease;  // absent unless a lease is running
  bool operator==(const JobView&) const = default;
};

// The cluster's epoch, after BumpEpoch or ShowEpoch.
struct EpochView {
  Epoch epoch = 0;
  bool operator==(const EpochView&) const = default;
};

// The bookings that a Party made.
struct PartyView {
  std::vector<BookingView> bookings;
  bool operator==(const PartyView&) const = default;
};

// A booking that is on a waitlist, and so has no suite.
struct WaitView {
  BookingId booking;
  std::string voyage, suite_class;
  ClientId owner;
  std::uint32_t place = 0;  // the position on the waitlist; 1 is next
  bool operator==(const WaitView&) const = default;
};

// A voyage after CloseVoyage.
struct ClosedView {
  std::string voyage;
  std::uint32_t bookings = 0;  // how many bookings had a suite on it; 0 if the voyage was closed before
  bool operator==(const ClosedView&) const = default;
};

// Comes with Reason::unknown_suite, and lists the classes that the voyage does have.
struct ClassesView {
  std::string voyage;
  std::vector<std::string> classes;  // the first 16, by name
  std::uint32_t count = 0;           // the total number of classes
  bool operator==(const ClassesView&) const = default;
};

// Comes with Reason::no_single_suite, and shows how the voyages would fit with changes of suite. It reserves nothing.
struct SplitView {
  // A suite for some voyages that follow each other in the command.
  struct Part {
    BookingId booking;
    std::string suite;
    std::vector<std::string> voyages;  // at least one
    bool operator==(const Part&) const = default;
  };
  std::vector<Part> parts;  // by booking, then by voyage, both in the order of the command
  // True if no split has fewer parts. False if the search reached its limit of work; the parts fit in any case.
  bool is_fewest = true;
  bool operator==(const SplitView&) const = default;
};

// The result of one command. The comment on each command says which view an accepted one gives.
struct Result {
  bool accepted = false;
  Reason reason = Reason::none;  // none exactly when accepted
  // Most refusals have no view. `unknown_suite` has a ClassesView. `booking_exists` has a BookingView, WaitView or
  // PartyView if, and only if, the client owns the bookings and they are exactly what the command asks for.
  // `no_single_suite` has a SplitView.
  std::variant<std::monostate, OpenView, BookingView, VoyageView, ShardView, JobView, EpochView, ClassesView, PartyView,
               WaitView, ClosedView, SplitView>
      view;
  bool operator==(const Result&) const = default;
};

// Returns the canonical bytes of a result, as the service produces them. Never fails.
Bytes encode(const Result& result);
// Decodes one of Client::Answer::results or VerifiedReceipt::results. Any bytes are safe to pass. Returns nothing for
// an unknown view, trailing bytes, or a name outside the limits.
std::optional<Result> decode_result(ByteView bytes);

}  // namespace breakwater::booking
