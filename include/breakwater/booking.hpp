// The commands of the booking service. docs/integrate/booking.md gives their rules, and
// <breakwater/booking_results.hpp> their results. Part of all three libraries.
//
// Commands are plain values, and any thread may call the functions. The members kKind and fields() describe a command
// to our own encoders; like the namespace `detail`, they are not part of the API. Where a command has is_valid(), that
// checks how its fields combine. The service refuses an invalid command as Reason::malformed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "breakwater/booking_results.hpp"
#include "breakwater/state_machine.hpp"
#include "breakwater/types.hpp"
#include "breakwater/version.hpp"

namespace breakwater {
// The name of the booking service, as cluster.toml records it.
inline constexpr std::string_view kBookingService = "booking";
}  // namespace breakwater

namespace breakwater::booking {

// The name of a voyage, class, suite, shard, owner, job or candidate has 1 to this many bytes of printable UTF-8.
inline constexpr std::size_t kMaxNameBytes = 64;
// The most suites that Open and Extend can give to one class, and to one voyage.
inline constexpr std::uint32_t kMaxSuitesPerClass = 10000, kMaxSuitesPerVoyage = 20000;
// The most suites in the result of one Show.
inline constexpr std::uint32_t kSuitesPerPage = 1000;
// The most suite names in one Open or Extend.
inline constexpr std::size_t kMaxNamesPerOpen = 48;
// The most voyages of one booking.
inline constexpr std::size_t kMaxVoyagesPerBooking = 128;
// The most bookings in one Party.
inline constexpr std::size_t kMaxPartySize = 16;
// The longest lease. It is also the highest value of the setting max_hold_seconds, which limits holds.
inline constexpr std::uint64_t kMaxTtlSeconds = 366ull * 24 * 3600;

// Settings of the group: how many seconds a hold may last, and how many holds one client may have at a time.
inline constexpr ServiceSetting kMaxHoldSeconds{"max_hold_seconds", 7 * 24 * 3600};
inline constexpr ServiceSetting kMaxHoldsPerClient{"max_holds_per_client", 100};
// A setting of the group: how many suites all open voyages may have together. It bounds the replicas' memory.
inline constexpr ServiceSetting kMaxSuites{"max_suites", 10'000'000};

namespace detail {

enum class Effect {
  reads,          // changes nothing, and an engine may answer it without a slot
  needs_slot,     // the usual case
  fences_others,  // takes a lease or a shard, or ends an epoch, so that other writers are refused
};

// How a command describes itself. Its bytes, its JSON, its flags and its codec tests all follow from Kind and Field.
struct Kind {
  std::uint8_t number;    // the first byte; never reuse one
  std::string_view name;  // the subcommand of `book`, and "kind" in JSON
  Effect effect;
  std::string_view shown_by;  // the flag of `book show` that reveals whether the command took effect, or empty
  std::string_view help;
  std::uint32_t since_protocol_version = kOldestProtocolVersion;  // before that version it is `malformed`
};

// A command's fields() calls visit(Field, member) for each member except the guard, in the order of the bytes.
struct Field {
  const char* name;  // the key in JSON; the flag is the same with '-' for '_'
  const char* help;
  bool is_required;  // on the command line; JSON leaves out an optional field that is empty
};
constexpr Field field(const char* name, const char* help = "") { return {name, help, true}; }
constexpr Field optional_field(const char* name, const char* help = "") { return {name, help, false}; }

// True for 1 to kMaxVoyagesPerBooking different names.
bool are_voyages(const std::vector<std::string>& names);

}  // namespace detail

// Identifies the lease of a job by the fencing token that Acquire returned.
struct Fence {
  std::string job;
  Token token = 0;
  bool operator==(const Fence&) const = default;
};

// The conditions that a writer expects to hold when its command is applied. If one is false, the command is refused as
// stale_token, stale_epoch or booking_cancelled. An empty guard has no condition.
struct Guard {
  std::optional<Fence> fence = {};  // the writer holds the lease of this job
  std::optional<Epoch> epoch = {};  // this is the cluster's epoch
  bool unless_cancelled = false;    // no booking that the command makes has an id that Cancel::tombstone has blocked
  bool operator==(const Guard&) const = default;
};

// Adds a class of suites to a voyage, which it creates if needed: `class`-1 ... `class`-N, or the given names.
// Operators only. The result is an OpenView.
struct Open {
  std::string voyage, suite_class;
  std::uint32_t suites = 0;  // N; zero when names are given
  std::vector<std::string> names;

  static constexpr detail::Kind kKind{1, "open", detail::Effect::needs_slot, "voyage",
                                      "add suites of one class to a voyage (operator only)"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("voyage"), c.voyage);
    visit(detail::field("class"), c.suite_class);
    visit(detail::optional_field("suites", "how many suites; they are named CLASS-1 ... CLASS-N"), c.suites);
    visit(detail::optional_field("names", "the names of the suites, instead of --suites"), c.names);
  }
  bool is_valid() const { return names.size() <= kMaxNamesPerOpen; }
  bool operator==(const Open&) const = default;
};

// The suite to take, on all of the voyages or on none. Give either a suite or a class. A class means its lowest suite
// that is free on all of them: C-2 before C-10.
struct Target {
  std::vector<std::string> voyages;  // 1 to kMaxVoyagesPerBooking different ones
  std::optional<std::string> suite = {}, suite_class = {};

  static void fields(auto& c, const auto& visit) {
    visit(detail::field("voyages", "the booking gets the same suite on each voyage"), c.voyages);
    visit(detail::optional_field("suite", "a suite by name"), c.suite);
    visit(detail::optional_field("class", "the lowest free suite of this class"), c.suite_class);
  }
  bool is_valid() const { return detail::are_voyages(voyages) && suite.has_value() != suite_class.has_value(); }
  bool operator==(const Target&) const = default;
};

// Takes a suite for a new booking, which then belongs to the client. The result is a BookingView.
struct Reserve {
  Target target;
  BookingId booking;
  Guard guard = {};

  static constexpr detail::Kind kKind{2, "reserve", detail::Effect::needs_slot, "booking",
                                      "take a suite for a booking"};
  static void fields(auto& c, const auto& visit) {
    Target::fields(c.target, visit);
    visit(detail::field("booking"), c.booking);
  }
  bool is_valid() const { return target.is_valid() && is_booking_id(booking); }
  bool operator==(const Reserve&) const = default;
};

// Like Reserve, but the suite becomes free again after `ttl_seconds` (1 to the setting max_hold_seconds) of agreed
// time, unless the booking is confirmed. The result is a BookingView.
struct Hold {
  Target target;
  BookingId booking;
  std::uint64_t ttl_seconds = 0;
  Guard guard = {};

  static constexpr detail::Kind kKind{3, "hold", detail::Effect::needs_slot, "booking",
                                      "take a suite for a limited time"};
  static void fields(auto& c, const auto& visit) {
    Target::fields(c.target, visit);
    visit(detail::field("booking"), c.booking);
    visit(detail::field("ttl", "how many seconds the hold lasts"), c.ttl_seconds);
  }
  bool is_valid() const { return target.is_valid() && is_booking_id(booking); }
  bool operator==(const Hold&) const = default;
};

// Makes a reserved or held booking definite. Repeating it changes nothing. Only the owner or an operator may send it.
// The result is a BookingView.
struct Confirm {
  BookingId booking;
  Guard guard = {};

  static constexpr detail::Kind kKind{4, "confirm", detail::Effect::needs_slot, "booking", "confirm a booking"};
  static void fields(auto& c, const auto& visit) { visit(detail::field("booking"), c.booking); }
  bool is_valid() const { return is_booking_id(booking); }
  bool operator==(const Confirm&) const = default;
};

// Makes a hold last until `ttl_seconds` (1 to the setting max_hold_seconds) from now. It never shortens a hold. Only
// the owner or an operator may send it. The result is a BookingView.
struct Prolong {
  BookingId booking;
  std::uint64_t ttl_seconds = 0;
  Guard guard = {};

  static constexpr detail::Kind kKind{24, "prolong", detail::Effect::needs_slot, "booking", "make a hold last longer"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("booking"), c.booking);
    visit(detail::field("ttl", "the hold ends this many seconds from now"), c.ttl_seconds);
  }
  bool is_valid() const { return is_booking_id(booking); }
  bool operator==(const Prolong&) const = default;
};

// Frees the suite and the id of a booking. Only the owner or an operator may send it. The result is a BookingView, or a
// WaitView if the booking was on a waitlist.
struct Cancel {
  BookingId booking;
  Guard guard = {};
  // Blocks the id for the setting idempotency_window, but only against commands with Guard::unless_cancelled.
  bool tombstone = false;

  static constexpr detail::Kind kKind{5, "cancel", detail::Effect::needs_slot, "booking",
                                      "cancel a booking and free its suite"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("booking"), c.booking);
    visit(detail::optional_field("tombstone", "keep a late HTTP call from making the booking again"), c.tombstone);
  }
  bool is_valid() const { return is_booking_id(booking); }
  bool operator==(const Cancel&) const = default;
};

// Reads either a voyage (one suite, or a page of its suites; a VoyageView) or a booking (a BookingView or a WaitView).
struct Show {
  std::optional<std::string> voyage, suite;
  std::optional<BookingId> booking;
  std::optional<std::string> after = {};  // the page begins after this suite: see VoyageView::has_more

  static constexpr detail::Kind kKind{6, "show", detail::Effect::reads, "",
                                      "show a voyage's suites, a booking, a shard, a job or the epoch"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::optional_field("voyage"), c.voyage);
    visit(detail::optional_field("suite"), c.suite);
    visit(detail::optional_field("booking"), c.booking);
    visit(detail::optional_field("after", "list only the suites after this one"), c.after);
  }
  bool is_valid() const {
    return booking ? !voyage && !suite && !after && is_booking_id(*booking) : voyage && !(suite && after);
  }
  bool operator==(const Show&) const = default;
};

// Moves a booking to a suite, or to the lowest free suite of a class; give one of the two. Without `voyages`, the
// booking keeps its voyages. Its present suite counts as free. The booking is unchanged if it fits already, or if the
// command is refused. Only the owner or an operator may send the command. The result is a BookingView.
struct ChangeSuite {
  BookingId booking;
  std::vector<std::string> voyages;
  std::optional<std::string> suite = {}, suite_class = {};
  Guard guard = {};

  static constexpr detail::Kind kKind{17, "change", detail::Effect::needs_slot, "booking",
                                      "move a booking to another suite; if that is refused, it keeps its suite"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("booking"), c.booking);
    visit(detail::optional_field("voyages", "all voyages of the changed booking (default: as now)"), c.voyages);
    visit(detail::optional_field("suite", "a suite by name"), c.suite);
    visit(detail::optional_field("class", "the lowest free suite of this class"), c.suite_class);
  }
  bool is_valid() const {
    return is_booking_id(booking) && (voyages.empty() || detail::are_voyages(voyages)) &&
           suite.has_value() != suite_class.has_value();
  }
  bool operator==(const ChangeSuite&) const = default;
};

// Takes a suite for each of 1 to kMaxPartySize distinct bookings, or for none. Give either a class for all, or one
// suite for each. With `ttl_seconds`, the bookings are holds. The result is a PartyView.
struct Party {
  std::vector<std::string> voyages;  // of each booking, as in Target
  std::vector<BookingId> bookings;
  std::optional<std::string> suite_class;
  std::vector<std::string> suites;
  std::optional<std::uint64_t> ttl_seconds;
  Guard guard = {};

  static constexpr detail::Kind kKind{18, "party", detail::Effect::needs_slot, "booking",
                                      "take a suite for each of several bookings, or none at all"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("voyages", "each booking keeps one suite on all these voyages"), c.voyages);
    visit(detail::field("bookings", "the ids of the party's bookings, with commas"), c.bookings);
    visit(detail::optional_field("class", "the lowest free suites of this class"), c.suite_class);
    visit(detail::optional_field("suites", "one suite for each booking, by name"), c.suites);
    visit(detail::optional_field("ttl", "hold the suites for this many seconds, instead of reserving them"),
          c.ttl_seconds);
  }
  bool is_valid() const;
  bool operator==(const Party&) const = default;
};

// Reserves a suite of a class (a BookingView), or joins the class's waitlist if none is free (a WaitView).
struct Wait {
  std::string voyage, suite_class;
  BookingId booking;
  Guard guard = {};

  static constexpr detail::Kind kKind{19, "wait", detail::Effect::needs_slot, "booking",
                                      "reserve a suite of a class, or join its waitlist if none is free"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("voyage"), c.voyage);
    visit(detail::field("class"), c.suite_class);
    visit(detail::field("booking"), c.booking);
  }
  bool is_valid() const { return is_booking_id(booking); }
  bool operator==(const Wait&) const = default;
};

// Adds those of the suites that an existing class lacks, so repeating it changes nothing. The fields are those of Open.
// With `suites`, it is refused as voyage_exists unless the class then has exactly that many. Operators only. The result
// is an OpenView.
struct Extend {
  std::string voyage, suite_class;
  std::uint32_t suites = 0;
  std::vector<std::string> names;

  static constexpr detail::Kind kKind{20, "extend", detail::Effect::needs_slot, "voyage",
                                      "add suites to a class that exists (operator only)"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("voyage"), c.voyage);
    visit(detail::field("class"), c.suite_class);
    visit(detail::optional_field("suites", "the new total; the class then has CLASS-1 ... CLASS-N"), c.suites);
    visit(detail::optional_field("names", "the names of the new suites, instead of --suites"), c.names);
  }
  bool is_valid() const { return names.size() <= kMaxNamesPerOpen; }
  bool operator==(const Extend&) const = default;
};

// Stops selling a suite. A booking that has it keeps it. Operators only. The result is a VoyageView of that suite.
struct CloseSuite {
  std::string voyage, suite;

  static constexpr detail::Kind kKind{21, "close-suite", detail::Effect::needs_slot, "voyage",
                                      "stop selling a suite, and name the booking that has it (operator only)"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("voyage"), c.voyage);
    visit(detail::field("suite"), c.suite);
  }
  bool operator==(const CloseSuite&) const = default;
};

// Sells a closed suite again. Operators only. The result is a VoyageView of that suite.
struct ReopenSuite {
  std::string voyage, suite;

  static constexpr detail::Kind kKind{22, "reopen-suite", detail::Effect::needs_slot, "voyage",
                                      "sell a closed suite again (operator only)"};
  static void fields(auto& c, const auto& visit) { CloseSuite::fields(c, visit); }
  bool operator==(const ReopenSuite&) const = default;
};

// Closes a voyage for good, and removes its suites and bookings from the state. A booking with other voyages keeps
// those. Operators only. The result is a ClosedView.
struct CloseVoyage {
  std::string voyage;

  static constexpr detail::Kind kKind{23, "close-voyage", detail::Effect::needs_slot, "voyage",
                                      "close a voyage for good, and forget its suites and bookings (operator only)"};
  static void fields(auto& c, const auto& visit) { visit(detail::field("voyage"), c.voyage); }
  bool operator==(const CloseVoyage&) const = default;
};

// --- The control plane decides who may write: see docs/integrate/booking.md.

// Gives a shard to `owner` and raises its epoch by one, if that epoch is `expect_epoch`. Coordinators and operators
// only. The result is a ShardView.
struct AssignShard {
  std::string shard, owner;
  Epoch expect_epoch = 0;

  static constexpr detail::Kind kKind{8, "assign-shard", detail::Effect::fences_others, "shard",
                                      "give a shard to an owner, if its epoch is the expected one"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("shard"), c.shard);
    visit(detail::field("owner"), c.owner);
    visit(detail::field("expect_epoch", "the shard's current epoch; 0 at first"), c.expect_epoch);
  }
  bool operator==(const AssignShard&) const = default;
};

// Grants the lease of a job to `candidate` for `ttl_seconds` (1 to kMaxTtlSeconds), with the next fencing token. It is
// refused while a lease runs, even for the same candidate. Coordinators and operators only. The result is a JobView.
struct Acquire {
  std::string job, candidate;
  std::uint64_t ttl_seconds = 0;

  static constexpr detail::Kind kKind{9, "acquire", detail::Effect::fences_others, "job",
                                      "take the lease of a job, and get a new fencing token"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("job"), c.job);
    visit(detail::field("candidate", "the name of the worker that asks for the lease"), c.candidate);
    visit(detail::field("ttl", "how many seconds the lease lasts"), c.ttl_seconds);
  }
  bool operator==(const Acquire&) const = default;
};

// Makes the running lease with this token end `ttl_seconds` from now, even if that is sooner than before. Coordinators
// and operators only. The result is a JobView.
struct Renew {
  std::string job;
  Token token = 0;
  std::optional<std::uint64_t> ttl_seconds;  // if absent, the same as last time

  static constexpr detail::Kind kKind{10, "renew", detail::Effect::fences_others, "job",
                                      "make a lease end ttl seconds from now, even if that is sooner"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("job"), c.job);
    visit(detail::field("token", "the fencing token from `acquire`"), c.token);
    visit(detail::optional_field("ttl", "the lease's length in seconds (default: as last time)"), c.ttl_seconds);
  }
  bool operator==(const Renew&) const = default;
};

// Ends the running lease with this token. Coordinators and operators only. The result is a JobView.
struct Release {
  std::string job;
  Token token = 0;

  static constexpr detail::Kind kKind{11, "release", detail::Effect::fences_others, "job", "give up a lease"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("job"), c.job);
    visit(detail::field("token", "the fencing token from `acquire`"), c.token);
  }
  bool operator==(const Release&) const = default;
};

// Checks that a fencing token is valid now. The token may become stale right afterwards, so protect a write with a
// Guard. The result is a JobView.
struct CheckFence {
  std::string job;
  Token token = 0;

  static constexpr detail::Kind kKind{12, "check-fence", detail::Effect::needs_slot, "",
                                      "check that a token still holds its lease"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("job"), c.job);
    visit(detail::field("token", "the fencing token from `acquire`"), c.token);
  }
  bool operator==(const CheckFence&) const = default;
};

// Raises the cluster's epoch by one, if it is `expect`. Coordinators and operators only. The result is an EpochView.
struct BumpEpoch {
  Epoch expect = 0;

  static constexpr detail::Kind kKind{13, "bump-epoch", detail::Effect::fences_others, "epoch",
                                      "start the next epoch, if the current one is the expected one"};
  static void fields(auto& c, const auto& visit) {
    visit(detail::field("expect", "the current epoch; 0 at first"), c.expect);
  }
  bool operator==(const BumpEpoch&) const = default;
};

// Reads the owner and the epoch of a shard. The result is a ShardView.
struct ShowShard {
  std::string shard;

  static constexpr detail::Kind kKind{14, "show", detail::Effect::reads, "", ""};
  static void fields(auto& c, const auto& visit) { visit(detail::field("shard"), c.shard); }
  bool operator==(const ShowShard&) const = default;
};

// Reads the token and the lease of a job. The result is a JobView.
struct ShowJob {
  std::string job;

  static constexpr detail::Kind kKind{15, "show", detail::Effect::reads, "", ""};
  static void fields(auto& c, const auto& visit) { visit(detail::field("job"), c.job); }
  bool operator==(const ShowJob&) const = default;
};

// Reads the cluster's epoch. The result is an EpochView.
struct ShowEpoch {
  static constexpr detail::Kind kKind{16, "show", detail::Effect::reads, "", ""};
  static void fields(auto&, const auto&) {}
  bool operator==(const ShowEpoch&) const = default;
};

// Any command of the booking service.
using Command = std::variant<Open, Reserve, Hold, Confirm, Cancel, Show, AssignShard, Acquire, Renew, Release,
                             CheckFence, BumpEpoch, ShowShard, ShowJob, ShowEpoch, ChangeSuite, Party, Wait, Extend,
                             CloseSuite, ReopenSuite, CloseVoyage, Prolong>;

// Returns the canonical bytes of a command, for Client::send(). It checks nothing and never fails.
Bytes encode(const Command& command);
// Decodes a command, such as one from a receipt. Any bytes are safe to pass. Returns nothing for an unknown kind,
// trailing bytes, an invalid command, a guard on a kind that takes none, or a name outside the limits.
std::optional<Command> decode_command(ByteView bytes);

}  // namespace breakwater::booking
