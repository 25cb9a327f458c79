// The booking state machine: suites, bookings and holds, and who may write them.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "booking/bucket_quota.hpp"
#include "booking/control_plane.hpp"
#include "booking/event.hpp"
#include "booking/inventory.hpp"
#include "booking/names.hpp"
#include "breakwater/booking.hpp"
#include "breakwater/state_machine.hpp"
#include "core/expiring_table.hpp"
#include "crypto/hash_map.hpp"

namespace breakwater::booking {

// This many of the latest expired holds are kept, so that a command for one of them gets `hold_expired`. Older holds
// become unknown bookings again.
inline constexpr std::size_t kExpiredHoldsKept = 10000;

// The rules (docs/booking.md explains them; for leases, shards and the epoch, see booking/control_plane.hpp):
// - Booking ids are cluster-wide. A booking holds at most one suite, the same on each of its voyages.
// - After `cancel`, or after its hold expired, an id may reserve or hold again.
// - Only operators may `open`. Only operators and coordinators may send commands that can block other writers.
// - A booking belongs to the client that made it. Only that client or an operator may change it in any way.
// - A client has a limited number of holds at a time, each of limited length (ServiceSettings).
// - Opening a class that the voyage already has gives `voyage_exists`. A suite name that is given twice, or that
//   another class of the voyage uses, gives `malformed`.
// - Asking for a class that the voyage does not have gives `unknown_suite`.
// - A hold whose time is up (agreed time >= expiry) frees its suite before the next command is applied, whatever that
//   command is.
// - `confirm` of a confirmed booking is accepted again.
// - A command that needs more work than its request has left gives `too_much_at_once`, and does not start.
// - A suite that becomes free goes to the first booking on its class's waitlist, in the same step.
// One thread. booking/leaves.cpp describes the leaves.
class BookingMachine final : public StateMachine {
 public:
  // `seed` is any number that clients do not know. It keys the hash tables and affects no result, so it may differ
  // between replicas. The default is only for input that the caller makes itself, as in tests and simulations.
  explicit BookingMachine(std::uint64_t seed = 0) : BookingMachine(hash_key_from(seed)) {}
  // Copying 400,000 bookings takes 160 ms, so no answer may depend on a copy.
  BookingMachine(const BookingMachine&) = delete;
  BookingMachine(BookingMachine&&) = default;
  BookingMachine& operator=(BookingMachine&&) = default;

  Applied apply(ByteView command, const CommandContext& context) override;
  std::uint64_t extra_work(ByteView command, const CommandContext& context) const override;
  bool only_reads(ByteView command) const override;
  Applied read(ByteView command, const CommandContext& context) const override;
  bool is_overdue(AgreedTime now) const override;
  std::vector<Bytes> take_changed() override;
  std::optional<Bytes> leaf(ByteView key) const override;
  std::size_t changes() const override { return changes_ + gone_.size(); }
  bool load_leaf(ByteView key, ByteView value) override;
  void clear() override;

  Result apply_command(const Command& command, const CommandContext& context);

  // Called with each change, in order. It stays after clear().
  std::function<void(Event)> on_event;
  // Reports the present state, as events that would lead to it.
  void replay_state(const std::function<void(Event)>& emit) const;
  // Like the command `show`, but a hold counts until a command has ended it. So the result agrees with the events so
  // far.
  Result show(const Show& query) const { return on(query, CommandContext{}); }
  const Inventory& inventory() const { return inventory_; }
  std::optional<AgreedTime> next_expiry() const;

  // The booking's bucket in the state tree.
  static std::uint16_t bucket_of(const BookingId& id);

  struct Occupied {
    std::string voyage, suite;
    BookingId booking;
    SuiteState state;
  };
  // Every suite that is not free, by voyage and suite.
  std::vector<Occupied> occupied() const;
  // The first `limit` suites of a voyage, and how many it has. An unknown name stands for the voyage that this machine
  // added last. Returns nothing if there is no voyage.
  struct VoyageSummary {
    VoyageView first;
    std::size_t suites;
  };
  std::optional<VoyageSummary> summarize_voyage(std::string_view name, std::size_t limit, AgreedTime now) const;

 private:
  explicit BookingMachine(const HashKey& key) : hash_key_(key), inventory_(key), bookings_(key) {}

  enum class BookingState : std::uint8_t { held = 1, reserved = 2, confirmed = 3, expired = 4, waiting = 5 };
  enum class Change : std::uint8_t { none, created, changed };  // since the last take_changed()
  struct Booking {
    Legs legs;  // at least one; while it waits: one, with the position of its class in place of a suite
    ClientId owner;
    BookingState state = BookingState::reserved;
    Change change = Change::none;
    std::uint16_t bucket = 0;        // of its leaf
    std::uint32_t hold_seconds = 0;  // as last asked for, also after `confirm`; 0 if it never was a hold
    std::uint64_t expires_us = 0;    // of a hold, current or expired; while it waits: its ticket
  };
  using ByExpiry = std::set<std::pair<std::uint64_t, BookingId>>;

  Result on(const Open& open, const CommandContext& context);
  Result on(const Reserve& reserve, const CommandContext& context);
  Result on(const Hold& hold, const CommandContext& context);
  Result on(const Confirm& confirm, const CommandContext& context);
  Result on(const Prolong& prolong, const CommandContext& context);
  Result on(const Cancel& cancel, const CommandContext& context);
  Result on(const Show& show, const CommandContext& context) const;
  Result on(const ChangeSuite& change, const CommandContext& context);
  Result on(const Party& party, const CommandContext& context);
  Result on(const Wait& wait, const CommandContext& context);
  Result on(const Extend& extend, const CommandContext& context);
  Result on(const CloseSuite& close, const CommandContext& context);
  Result on(const ReopenSuite& reopen, const CommandContext& context);
  Result on(const CloseVoyage& close, const CommandContext& context);
  Result set_closed(const std::string& voyage, const std::string& suite, bool is_closed, const CommandContext& context);

  // booking/sales.cpp: what `reserve`, `hold`, `party` and `wait` ask for. It refers to the command.
  struct NewBookings {
    std::span<const BookingId> ids;
    std::span<const std::string> voyages;
    std::optional<std::string_view> suite_class;
    std::span<const std::string> suites;  // one for each id, unless there is a class
    std::optional<std::uint64_t> hold_seconds;
    const Guard& guard;
  };
  std::expected<Legs, Result> find_suite(std::span<const std::string> voyages, std::string_view name) const;
  std::expected<ClassLegs, Result> find_class(std::span<const std::string> voyages, std::string_view name) const;
  template <class Found>
  std::expected<std::vector<Found>, Result> find_legs(std::span<const std::string> voyages, const auto& find) const;
  ClassLegs classes_of(const Legs& legs) const;
  Reason check_free(const Legs& legs, const BookingId& id) const;
  Result take(const NewBookings& asked, const CommandContext& context);
  Result take_one(const Target& target, const BookingId& id, std::optional<std::uint64_t> hold_seconds,
                  const Guard& guard, const CommandContext& context);
  Result refuse_existing(const NewBookings& asked, const ClassLegs& classes, const std::vector<Legs>& suites,
                         ClientId client) const;
  Reason check_new_bookings(std::span<const std::uint16_t> buckets, const Guard& guard, bool are_held,
                            const CommandContext& context) const;
  std::expected<Legs, Reason> lowest_suite_for(const BookingId& id, const Booking& booking,
                                               std::span<const std::string> voyages, const ClassLegs& classes);
  const Booking* find_live(const BookingId& id) const;
  Booking& create(const BookingId& id, std::uint16_t bucket, Legs legs, ClientId owner);
  void occupy(const Legs& legs, const BookingId& id);
  void release(const Leg& leg);
  void drop_leg(const BookingId& id, VoyageIndex voyage);
  static bool is_hold_length(std::uint64_t seconds, const CommandContext& context);
  void hold(const BookingId& id, Booking& booking, std::uint64_t seconds, AgreedTime now);
  static Digest tombstone_of(const BookingId& id);
  void serve_waitlist(VoyageIndex voyage, std::uint32_t suite_class);
  Result no_such_voyage(std::string_view name) const;
  static Result unknown_suite(const Voyage& voyage);
  static std::vector<std::string> names_of(const std::string& suite_class, std::uint32_t suites,
                                           const std::vector<std::string>& names);
  Event event_of(Event::Type type, const BookingId& id, const Booking& booking) const;
  void emit(Event::Type type, const BookingId& id, const Booking& booking) const {
    if (on_event) on_event(event_of(type, id, booking));
  }
  WaitView wait_view_of(const BookingId& id, const Booking& booking) const;
  Result read_command(const Command& command, const CommandContext& context) const;
  Result show_voyage(const Show& show, AgreedTime now) const;
  VoyageView page_of(const Voyage& voyage, std::optional<SuiteIndex> after, std::size_t limit, AgreedTime now) const;
  template <class Run>
  Applied answer(ByteView bytes, const CommandContext& context, const Run& run) const;
  std::uint64_t extra_work(const Command& command, const CommandContext& context) const;
  Reason check_change(const Booking* booking, const Guard& guard, const CommandContext& context) const;
  SuiteView line_of(const Voyage& voyage, const Suite& suite, AgreedTime now) const;
  void expire_holds(AgreedTime now);
  void begin_hold(const BookingId& id, const Booking& booking);
  void end_hold(const BookingId& id, const Booking& booking);
  // A read changes nothing, so it may find a hold whose time is up but which no command has expired yet. The result
  // differs in only one way: the read may still report an old expired hold that expire_holds() would forget.
  static bool is_over(const Booking& booking, AgreedTime now) {
    return booking.state == BookingState::expired ||
           (booking.state == BookingState::held && booking.expires_us <= now.value);
  }
  std::vector<std::string> voyages_of(const Legs& legs) const;
  BookingView view_of(const BookingId& id, const Booking& booking) const;
  void forget(BookingId id);
  void note_change(const BookingId& id, Booking& booking);
  void note_creation(const BookingId& id, Booking& booking);
  void compact_dirty();
  static Bytes class_key(const std::string& voyage, const std::string& suite_class);
  static Bytes closed_suite_key(const std::string& voyage, const std::string& suite);
  static Bytes closed_voyage_key(const std::string& voyage);
  bool load_closure(ByteView key, ByteView value);
  bool load_class(ByteView key, ByteView value);
  bool load_booking(ByteView key, ByteView value);

  HashKey hash_key_;
  Inventory inventory_;
  HashMap<Booking> bookings_;
  ByExpiry holds_;                              // current holds
  std::map<ClientId, std::uint64_t> holds_of_;  // the number of current holds per owner; never zero
  ByExpiry expired_;                            // at most kExpiredHoldsKept
  BucketQuota bucket_quota_;
  ExpiringTable tombstones_{"bt"};
  ControlPlane control_;
  std::uint64_t search_work_left_ = 0;  // of the command that is being applied
  // These track changes since the last take_changed(): a list that includes every booking with a Change (and may
  // include others and duplicates), the number of such bookings, and the bookings that existed then but are now gone.
  std::vector<BookingId> dirty_;
  std::size_t changes_ = 0;
  std::set<BookingId> gone_;
  std::set<Bytes> changed_;  // other leaves
};

}  // namespace breakwater::booking
