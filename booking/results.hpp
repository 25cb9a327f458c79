// Results of booking commands: reasons, views, canonical bytes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "booking/limits.hpp"
#include "core/bytes.hpp"

namespace breakwater::booking {

// The numbers never change, because receipts contain them. docs/booking.md gives the order of the checks.
enum class Reason : std::uint8_t {
  none = 0,
  not_permitted,
  malformed,
  expired_request,
  number_reused,
  voyage_exists,
  unknown_voyage,
  unknown_suite,
  unknown_booking,
  booking_exists,
  hold_expired,
  suite_taken,
  sold_out,
  lease_held,
  stale_token,
  stale_epoch,
  too_many_holds,
  too_much_at_once,
  crowded_number,
  voyage_closed,
  suite_closed,
  still_waiting,
  waitlist_full,
};
inline constexpr std::size_t kReasonCount = 23;
std::string_view name_of(Reason reason);

enum class SuiteState : std::uint8_t { free = 0, held = 1, reserved = 2, confirmed = 3, closed = 4 };
inline constexpr std::size_t kSuiteStateCount = 5;
std::string_view name_of(SuiteState state);

struct OpenView {  // for open and extend: the size of the class
  std::string voyage, suite_class;
  std::uint32_t suites = 0;
  bool operator==(const OpenView&) const = default;
};
struct BookingView {  // for reserve, hold, change, confirm, cancel, show --booking
  BookingNumber booking = 0;
  std::string voyage, suite;
  std::optional<SuiteState> state;               // for show --booking
  std::optional<std::uint64_t> hold_expires_us;  // for a held booking, in agreed time
  bool operator==(const BookingView&) const = default;
};
struct SuiteView {
  std::string suite, suite_class;
  SuiteState state = SuiteState::free;
  std::optional<BookingNumber> booking;
  bool operator==(const SuiteView&) const = default;
};
struct VoyageView {  // for show --voyage, close-suite, reopen-suite
  std::string voyage;
  std::vector<SuiteView> suites;  // by class, then by number, then by name
  bool operator==(const VoyageView&) const = default;
};
struct ShardView {  // for assign-shard, show --shard
  std::string shard;
  std::optional<std::string> owner;  // absent exactly at epoch 0, before the first assignment
  Epoch epoch = 0;
  bool operator==(const ShardView&) const = default;
};
struct LeaseView {
  std::string candidate;
  std::uint64_t expires_us = 0;  // agreed time
  bool operator==(const LeaseView&) const = default;
};
struct JobView {  // for acquire, renew, release, check-fence, show --job: the job after the command
  std::string job;
  Token token = 0;                 // the highest token granted, or 0 if there is none
  std::optional<LeaseView> lease;  // while it runs
  bool operator==(const JobView&) const = default;
};
struct EpochView {  // for bump-epoch, show --epoch
  Epoch epoch = 0;
  bool operator==(const EpochView&) const = default;
};
struct PartyView {
  std::vector<BookingView> bookings;
  bool operator==(const PartyView&) const = default;
};
struct WaitView {  // for wait, cancel and show --booking, if the booking has no suite
  BookingNumber booking = 0;
  std::string voyage, suite_class;
  std::uint32_t place = 0;  // 1 is next
  bool operator==(const WaitView&) const = default;
};
struct ClosedView {  // for close-voyage
  std::string voyage;
  std::uint32_t bookings = 0;  // that had a suite; 0 if the voyage was closed before
  bool operator==(const ClosedView&) const = default;
};

struct ClassesView {  // for the refusal `unknown_suite`: the classes that the voyage does have
  std::string voyage;
  std::vector<std::string> classes;  // the first kMaxClassesNamed, by name
  std::uint32_t count = 0;           // the total number of classes
  bool operator==(const ClassesView&) const = default;
};
inline constexpr std::size_t kMaxClassesNamed = 16;

struct Result {
  bool accepted = false;
  Reason reason = Reason::none;  // none exactly when accepted
  // A refusal has either no view or a ClassesView.
  std::variant<std::monostate, OpenView, BookingView, VoyageView, ShardView, JobView, EpochView, ClassesView, PartyView,
               WaitView, ClosedView>
      view;
  bool operator==(const Result&) const = default;
};

inline Result refused(Reason reason) { return {false, reason, {}}; }
inline Result accepted(decltype(Result::view) view) { return {true, Reason::none, std::move(view)}; }

// Canonical bytes. Decoding refuses unknown views, left-over bytes and names outside the limits.
Bytes encode(const Result& result);
std::optional<Result> decode_result(ByteView bytes);

}  // namespace breakwater::booking
