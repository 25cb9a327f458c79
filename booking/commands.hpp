// Booking commands: types and canonical bytes. Their results are in booking/results.hpp.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "booking/command_kind.hpp"
#include "booking/limits.hpp"
#include "booking/results.hpp"
#include "core/bytes.hpp"

namespace breakwater::booking {

// The conditions that a writer expects to be true. If one is false when the command is applied, the command is refused
// as stale. An empty guard has no condition.
struct Fence {
  std::string job;
  Token token = 0;
  bool operator==(const Fence&) const = default;
};
struct Guard {
  std::optional<Fence> fence;  // the writer holds the lease of this job
  std::optional<Epoch> epoch;  // this is the cluster's epoch
  bool operator==(const Guard&) const = default;
};

// Adds suites of one class to a voyage: `class`-1 ... `class`-N, or the given names.
struct Open {
  std::string voyage, suite_class;
  std::uint32_t suites = 0;  // N; zero when names are given
  std::vector<std::string> names;

  static constexpr Kind kKind{1, "open", Effect::needs_slot, "voyage",
                              "add suites of one class to a voyage (operator only)"};
  static void fields(auto& c, const auto& visit) {
    visit(field("voyage"), c.voyage);
    visit(field("class"), c.suite_class);
    visit(optional_field("suites", "how many suites; they are named CLASS-1 ... CLASS-N"), c.suites);
    visit(optional_field("names", "the names of the suites, instead of --suites"), c.names);
  }
  bool operator==(const Open&) const = default;
};
// The suite to take. Give either a suite or a class. A class means its lowest free suite, in numeric order.
struct Target {
  std::string voyage;
  std::optional<std::string> suite, suite_class;

  static void fields(auto& c, const auto& visit) {
    visit(field("voyage"), c.voyage);
    visit(optional_field("suite", "a suite by name"), c.suite);
    visit(optional_field("class", "the lowest free suite of this class"), c.suite_class);
  }
  bool is_valid() const { return suite.has_value() != suite_class.has_value(); }
  bool operator==(const Target&) const = default;
};
struct Reserve {
  Target target;
  BookingNumber booking = 0;
  Guard guard = {};

  static constexpr Kind kKind{2, "reserve", Effect::needs_slot, "booking", "take a suite for a booking"};
  static void fields(auto& c, const auto& visit) {
    Target::fields(c.target, visit);
    visit(field("booking"), c.booking);
  }
  bool is_valid() const { return target.is_valid(); }
  bool operator==(const Reserve&) const = default;
};
struct Hold {
  Target target;
  BookingNumber booking = 0;
  std::uint64_t ttl_seconds = 0;
  Guard guard = {};

  static constexpr Kind kKind{3, "hold", Effect::needs_slot, "booking", "take a suite for a limited time"};
  static void fields(auto& c, const auto& visit) {
    Target::fields(c.target, visit);
    visit(field("booking"), c.booking);
    visit(field("ttl", "seconds"), c.ttl_seconds);
  }
  bool is_valid() const { return target.is_valid(); }
  bool operator==(const Hold&) const = default;
};
struct Confirm {
  BookingNumber booking = 0;
  Guard guard = {};

  static constexpr Kind kKind{4, "confirm", Effect::needs_slot, "booking", "confirm a booking"};
  static void fields(auto& c, const auto& visit) { visit(field("booking"), c.booking); }
  bool operator==(const Confirm&) const = default;
};
struct Cancel {
  BookingNumber booking = 0;
  Guard guard = {};

  static constexpr Kind kKind{5, "cancel", Effect::needs_slot, "booking", "cancel a booking and free its suite"};
  static void fields(auto& c, const auto& visit) { visit(field("booking"), c.booking); }
  bool operator==(const Cancel&) const = default;
};
// Give either a voyage (for one suite or all of them) or a booking.
struct Show {
  std::optional<std::string> voyage, suite;
  std::optional<BookingNumber> booking;

  static constexpr Kind kKind{6, "show", Effect::reads, "",
                              "show a voyage's suites, a booking, a shard, a job or the epoch"};
  static void fields(auto& c, const auto& visit) {
    visit(optional_field("voyage"), c.voyage);
    visit(optional_field("suite"), c.suite);
    visit(optional_field("booking"), c.booking);
  }
  bool is_valid() const { return voyage.has_value() != booking.has_value() && (voyage || !suite); }
  bool operator==(const Show&) const = default;
};

// --- what a booking site needs

// Without a voyage, the booking stays on its own. A booking that has such a suite already keeps it.
struct ChangeSuite {
  BookingNumber booking = 0;
  std::optional<std::string> voyage, suite, suite_class;
  Guard guard = {};

  static constexpr Kind kKind{17, "change", Effect::needs_slot, "booking",
                              "move a booking to another suite; if that is refused, it keeps its suite"};
  static void fields(auto& c, const auto& visit) {
    visit(field("booking"), c.booking);
    visit(optional_field("voyage", "another voyage (default: the booking's own)"), c.voyage);
    visit(optional_field("suite", "a suite by name"), c.suite);
    visit(optional_field("class", "the lowest free suite of this class"), c.suite_class);
  }
  bool is_valid() const { return suite.has_value() != suite_class.has_value(); }
  bool operator==(const ChangeSuite&) const = default;
};
// Give either a class for all bookings, or one suite for each.
struct Party {
  std::string voyage;
  std::vector<BookingNumber> bookings;
  std::optional<std::string> suite_class;
  std::vector<std::string> suites;
  std::optional<std::uint64_t> ttl_seconds;
  Guard guard = {};

  static constexpr Kind kKind{18, "party", Effect::needs_slot, "voyage",
                              "take a suite for each of several bookings, or none at all"};
  static void fields(auto& c, const auto& visit) {
    visit(field("voyage"), c.voyage);
    visit(field("bookings", "their numbers"), c.bookings);
    visit(optional_field("class", "the lowest free suites of this class"), c.suite_class);
    visit(optional_field("suites", "one suite for each booking, by name"), c.suites);
    visit(optional_field("ttl", "hold the suites for this many seconds, instead of reserving them"), c.ttl_seconds);
  }
  bool is_valid() const {
    const std::size_t size = bookings.size();
    return size > 0 && size <= kMaxPartySize && std::set(bookings.begin(), bookings.end()).size() == size &&
           suites.size() == (suite_class ? 0 : size) && std::set(suites.begin(), suites.end()).size() == suites.size();
  }
  bool operator==(const Party&) const = default;
};
struct Wait {
  std::string voyage, suite_class;
  BookingNumber booking = 0;
  Guard guard = {};

  static constexpr Kind kKind{19, "wait", Effect::needs_slot, "booking",
                              "reserve a suite of a class, or join its waitlist if none is free"};
  static void fields(auto& c, const auto& visit) {
    visit(field("voyage"), c.voyage);
    visit(field("class"), c.suite_class);
    visit(field("booking"), c.booking);
  }
  bool operator==(const Wait&) const = default;
};
// Adds those of the suites that the class does not have yet. So repeating it changes nothing.
struct Extend {
  std::string voyage, suite_class;
  std::uint32_t suites = 0;
  std::vector<std::string> names;

  static constexpr Kind kKind{20, "extend", Effect::needs_slot, "voyage",
                              "add suites to a class that exists (operator only)"};
  static void fields(auto& c, const auto& visit) {
    visit(field("voyage"), c.voyage);
    visit(field("class"), c.suite_class);
    visit(optional_field("suites", "N: the class then has CLASS-1 ... CLASS-N"), c.suites);
    visit(optional_field("names", "the names of the new suites, instead of --suites"), c.names);
  }
  bool operator==(const Extend&) const = default;
};
// A booking keeps a suite that is closed, and the result names it.
struct CloseSuite {
  std::string voyage, suite;

  static constexpr Kind kKind{21, "close-suite", Effect::needs_slot, "voyage",
                              "stop selling a suite, and name the booking that has it (operator only)"};
  static void fields(auto& c, const auto& visit) {
    visit(field("voyage"), c.voyage);
    visit(field("suite"), c.suite);
  }
  bool operator==(const CloseSuite&) const = default;
};
struct ReopenSuite {
  std::string voyage, suite;

  static constexpr Kind kKind{22, "reopen-suite", Effect::needs_slot, "voyage",
                              "sell a closed suite again (operator only)"};
  static void fields(auto& c, const auto& visit) { CloseSuite::fields(c, visit); }
  bool operator==(const ReopenSuite&) const = default;
};
struct CloseVoyage {
  std::string voyage;

  static constexpr Kind kKind{23, "close-voyage", Effect::needs_slot, "voyage",
                              "close a voyage for good, and forget its suites and bookings (operator only)"};
  static void fields(auto& c, const auto& visit) { visit(field("voyage"), c.voyage); }
  bool operator==(const CloseVoyage&) const = default;
};

// --- the control plane (booking/control_plane.hpp has the rules)

struct AssignShard {
  std::string shard, owner;
  Epoch expect_epoch = 0;

  static constexpr Kind kKind{8, "assign-shard", Effect::fences_others, "shard",
                              "give a shard to an owner, if its epoch is the expected one"};
  static void fields(auto& c, const auto& visit) {
    visit(field("shard"), c.shard);
    visit(field("owner"), c.owner);
    visit(field("expect_epoch", "the shard's current epoch; 0 at first"), c.expect_epoch);
  }
  bool operator==(const AssignShard&) const = default;
};
struct Acquire {
  std::string job, candidate;
  std::uint64_t ttl_seconds = 0;

  static constexpr Kind kKind{9, "acquire", Effect::fences_others, "job",
                              "take the lease of a job, and get a new fencing token"};
  static void fields(auto& c, const auto& visit) {
    visit(field("job"), c.job);
    visit(field("candidate", "who will do the job"), c.candidate);
    visit(field("ttl", "seconds"), c.ttl_seconds);
  }
  bool operator==(const Acquire&) const = default;
};
struct Renew {
  std::string job;
  Token token = 0;
  std::optional<std::uint64_t> ttl_seconds;  // if absent, the same as last time

  static constexpr Kind kKind{10, "renew", Effect::fences_others, "job", "extend a lease, counted from now"};
  static void fields(auto& c, const auto& visit) {
    visit(field("job"), c.job);
    visit(field("token", "the fencing token from `acquire`"), c.token);
    visit(optional_field("ttl", "seconds (default: the same as last time)"), c.ttl_seconds);
  }
  bool operator==(const Renew&) const = default;
};
struct Release {
  std::string job;
  Token token = 0;

  static constexpr Kind kKind{11, "release", Effect::fences_others, "job", "give up a lease"};
  static void fields(auto& c, const auto& visit) {
    visit(field("job"), c.job);
    visit(field("token", "the fencing token from `acquire`"), c.token);
  }
  bool operator==(const Release&) const = default;
};
struct CheckFence {
  std::string job;
  Token token = 0;

  static constexpr Kind kKind{12, "check-fence", Effect::needs_slot, "", "check that a token still holds its lease"};
  static void fields(auto& c, const auto& visit) {
    visit(field("job"), c.job);
    visit(field("token", "the fencing token from `acquire`"), c.token);
  }
  bool operator==(const CheckFence&) const = default;
};
struct BumpEpoch {
  Epoch expect = 0;

  static constexpr Kind kKind{13, "bump-epoch", Effect::fences_others, "epoch",
                              "start the next epoch, if the current one is the expected one"};
  static void fields(auto& c, const auto& visit) { visit(field("expect", "the current epoch; 0 at first"), c.expect); }
  bool operator==(const BumpEpoch&) const = default;
};
struct ShowShard {
  std::string shard;

  static constexpr Kind kKind{14, "show", Effect::reads, "", ""};
  static void fields(auto& c, const auto& visit) { visit(field("shard"), c.shard); }
  bool operator==(const ShowShard&) const = default;
};
struct ShowJob {
  std::string job;

  static constexpr Kind kKind{15, "show", Effect::reads, "", ""};
  static void fields(auto& c, const auto& visit) { visit(field("job"), c.job); }
  bool operator==(const ShowJob&) const = default;
};
struct ShowEpoch {
  static constexpr Kind kKind{16, "show", Effect::reads, "", ""};
  static void fields(auto&, const auto&) {}
  bool operator==(const ShowEpoch&) const = default;
};

using Command = std::variant<Open, Reserve, Hold, Confirm, Cancel, Show, AssignShard, Acquire, Renew, Release,
                             CheckFence, BumpEpoch, ShowShard, ShowJob, ShowEpoch, ChangeSuite, Party, Wait, Extend,
                             CloseSuite, ReopenSuite, CloseVoyage>;

// Calls `visit` with the type of each command.
void for_each_kind(const auto& visit) {
  [&]<class... C>(std::variant<C...>*) { (visit(std::type_identity<C>{}), ...); }(static_cast<Command*>(nullptr));
}

const Kind& describe_kind(const Command& command);
std::string_view kind_of(const Command& command);  // as on the command line: "open", ..., "assign-shard", ...
Guard guard_of(const Command& command);            // empty for kinds that take no guard

// Canonical bytes. Decoding refuses unknown kinds, trailing bytes, a guard on a kind that takes no guard, and names
// outside the limits.
Bytes encode(const Command& command);
std::optional<Command> decode_command(ByteView bytes);

}  // namespace breakwater::booking
