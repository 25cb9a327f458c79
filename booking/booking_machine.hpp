// The booking state machine: suites, bookings and holds, and who may write them.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "booking/bookings.hpp"
#include "booking/control_plane.hpp"
#include "booking/event.hpp"
#include "booking/expired_holds.hpp"
#include "booking/inventory/inventory.hpp"
#include "booking/names.hpp"
#include "breakwater/booking.hpp"
#include "breakwater/state_machine.hpp"
#include "core/sessions/expiring_table.hpp"

namespace breakwater::booking {

// This many expired holds are remembered, so that a command for one of them gets `hold_expired`. Beyond that, the
// client with the most expired holds loses its oldest, which then gives `unknown_booking`.
inline constexpr std::size_t kExpiredHoldsKept = 10000;

// The rules (docs/integrate/booking.md explains them; for leases, shards and the epoch, see booking/control_plane.hpp):
// - Booking ids are cluster-wide. A booking holds at most one suite, the same on each of its voyages.
// - After `cancel`, or after its hold expired, an id may reserve or hold again.
// - Only operators may `open`. Only operators and coordinators may send commands that can block other writers.
// - A booking belongs to the client that made it. Only that client or an operator may change it in any way.
// - A client has a limited number of holds at a time, each of limited length (ServiceSettings).
// - Opening a class that the voyage already has gives `voyage_exists`. A suite name that is given twice, or that
//   another class of the voyage uses, gives `malformed`.
// - Asking for a class that the voyage does not have gives `unknown_suite`.
// - A hold whose time is up (agreed time >= expiry) frees its suite before the next command of any kind is applied.
// - `confirm` of a confirmed booking is accepted again.
// - A command that costs more than is left of its request's work budget gives `too_much_at_once`, and does not start.
// - A suite that becomes free goes to the first booking on its class's waitlist, in the same step.
// - Suites beyond the setting max_suites give `capacity_reached`.
// One thread.
class BookingMachine final : public StateMachine {
 public:
  Applied apply(ByteView command, const CommandContext& context) override;
  std::uint64_t extra_work(ByteView command, const CommandContext& context) const override;
  FollowUp follow_up(ByteView command, const CommandContext& context) const override;
  void prefetch(std::span<const ByteView> commands) const override;
  bool only_reads(ByteView command) const override;
  Applied read(ByteView command, const CommandContext& context) const override;
  bool is_overdue(AgreedTime now) const override;
  bool set_time_back(AgreedTime from, const CommandContext& context) override;
  std::vector<Bytes> take_changed() override;
  std::optional<Bytes> leaf(ByteView key) const override;
  bool load_leaf(ByteView key, ByteView value) override;
  bool finish_loading() override;
  void clear() override;
  double tombstone_usage(const ServiceSettings& settings, AgreedTime now) const override {
    return tombstones_.usage(settings.get(kIdempotencyTableBytes), now);
  }
  std::uint64_t capacity_used_percent(const ServiceSettings& settings) const override {
    return std::max<std::uint64_t>(100 * inventory_.suites() / settings.get(kMaxSuites),
                                   100 * inventory_.voyages().size() / kMaxOpenVoyages);
  }

  Result apply_command(const Command& command, const CommandContext& context);

  // Called with each change, in order. clear() does not reset it.
  std::function<void(Event)> on_event;
  // Like the command `show`, but it agrees with the events: an overdue hold still shows until a command has ended it.
  Result show(const Show& query) const { return on(query, CommandContext{}); }
  const Inventory& inventory() const { return inventory_; }
  const Bookings& bookings() const { return bookings_; }
  std::optional<AgreedTime> next_expiry() const {
    return holds_.empty() ? std::nullopt : std::optional(AgreedTime(holds_.begin()->first));
  }

  // The first `limit` suites of a voyage, and how many it has. For an unknown name, summarizes the voyage that was
  // added last instead. Returns nothing if there is no voyage.
  struct VoyageSummary {
    VoyageView first;
    std::size_t suites;
  };
  std::optional<VoyageSummary> summarize_voyage(std::string_view name, std::size_t limit, AgreedTime now) const;

 private:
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
  Result add_suites(const std::string& voyage, const std::string& suite_class, const std::vector<std::string>& names,
                    Event::Type type, const CommandContext& context);
  Result set_closed(const std::string& voyage, const std::string& suite, bool is_closed, const CommandContext& context);

  // The bookings that `reserve`, `hold`, `party` or `wait` ask for (booking/sales.cpp), as views into the command.
  struct NewBookings {
    std::span<const BookingId> ids;
    std::span<const std::string> voyages;
    std::optional<std::string_view> suite_class;
    std::span<const std::string> suites;  // one for each id, unless there is a class
    std::optional<std::uint64_t> hold_seconds;
    const Guard& guard;
    bool is_party = false;  // otherwise there is one id, and the result shows its booking alone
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
  Result make_bookings(const NewBookings& asked, std::span<Legs> suites, const CommandContext& context);
  Result refuse_class(Reason reason, std::span<const BookingId> ids, const ClassLegs& classes, const Legs& own,
                      const CommandContext& context);
  Result refuse_existing(const NewBookings& asked, const ClassLegs& classes, const std::vector<Legs>& suites,
                         ClientId client) const;
  Reason check_new_bookings(std::size_t count, const Guard& guard, bool are_held, const CommandContext& context) const;
  std::expected<Legs, Reason> lowest_suite_for(const Booking& booking, std::span<const std::string> voyages,
                                               const ClassLegs& classes, const CommandContext& context);
  Booking create(const BookingId& id, Legs legs, ClientId owner);
  void save_and_occupy(const Booking& booking);
  void release(const Leg& leg);
  void drop_leg(Booking booking, VoyageIndex voyage);
  static bool is_hold_length(std::uint64_t seconds, const CommandContext& context);
  void hold(Booking& booking, std::uint64_t seconds, AgreedTime now);
  static Digest tombstone_of(const BookingId& id);
  void serve_waitlist(VoyageIndex voyage, std::uint32_t suite_class);
  Result no_such_voyage(std::string_view name) const;
  static Result unknown_suite(const Voyage& voyage);
  static std::vector<std::string> names_of(const std::string& suite_class, std::uint32_t suites,
                                           const std::vector<std::string>& names);
  void emit(Event::Type type, const Booking& booking) const {
    if (on_event) on_event(event_of(type, booking, inventory_));
  }
  WaitView wait_view_of(const Booking& booking) const;
  Result read_command(const Command& command, const CommandContext& context) const;
  Result show_voyage(const Show& show, AgreedTime now) const;
  VoyageView page_of(const Voyage& voyage, std::optional<SuiteIndex> after, std::size_t limit, AgreedTime now) const;
  template <class Run>
  Applied answer(ByteView bytes, const CommandContext& context, const Run& run) const;
  std::uint64_t extra_work(const Command& command, const CommandContext& context) const;
  Reason check_change(const std::optional<Booking>& booking, const Guard& guard, const CommandContext& context) const;
  Reason check_prolong(const std::optional<Booking>& booking, const Prolong& prolong,
                       const CommandContext& context) const;
  SuiteView line_of(const Voyage& voyage, SuiteIndex index, AgreedTime now) const;
  void expire_holds(const CommandContext& context);
  void begin_hold(const Booking& booking);
  void end_hold(const Booking& booking);
  // True if the booking is a hold whose time is up. A read changes nothing, so it may find such a hold before a command
  // has expired it. The read may then also report an old expired hold that expire_holds() would have forgotten.
  static bool is_over(const Booking& booking, AgreedTime now) {
    return booking.state == BookingState::expired ||
           (booking.state == BookingState::held && booking.expires_us <= now.value);
  }
  BookingView view_of(Booking booking) const;
  void forget(const Booking& booking);
  bool index_booking(BookingRow row);

  Inventory inventory_;
  Bookings bookings_;
  ByExpiry holds_;                              // current holds
  std::map<ClientId, std::uint64_t> holds_of_;  // the number of current holds per owner; never zero
  ExpiredHolds expired_;                        // at most kExpiredHoldsKept
  ExpiringTable tombstones_{"bt", ExpiringTable::Sharing::max_min};
  ControlPlane control_;
  std::uint64_t search_work_left_ = 0;  // what is left of the current command's work budget
};

}  // namespace breakwater::booking
