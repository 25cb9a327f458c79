// The commands that give suites to bookings: reserve, hold, party and change. Every check comes before the first
// change, so nothing has to be undone.
#include <algorithm>
#include <array>

#include "booking/booking_machine.hpp"
#include "booking/results.hpp"
#include "booking/suite_search.hpp"
#include "core/mutant.hpp"

namespace breakwater::booking {

// --- names and suites

// `find` returns the position of a suite or class in one voyage. An unknown voyage counts before an unknown suite.
template <class Found>
std::expected<std::vector<Found>, Result> BookingMachine::find_legs(std::span<const std::string> voyages,
                                                                    const auto& find) const {
  std::vector<Found> legs;
  legs.reserve(voyages.size());
  for (const std::string& name : voyages) {
    const std::optional<VoyageIndex> at = inventory_.find(name);
    if (!at) return std::unexpected(no_such_voyage(name));
    legs.push_back({*at, 0});
  }
  for (Found& leg : legs) {
    const Voyage& voyage = inventory_.voyage(leg.voyage);
    const std::optional<std::uint32_t> found = find(voyage);
    if (!found) return std::unexpected(unknown_suite(voyage));
    leg = {leg.voyage, *found};
  }
  return legs;
}

std::expected<Legs, Result> BookingMachine::find_suite(std::span<const std::string> voyages,
                                                       std::string_view name) const {
  return find_legs<Leg>(voyages, [&](const Voyage& voyage) { return voyage.find_suite(name); });
}

std::expected<ClassLegs, Result> BookingMachine::find_class(std::span<const std::string> voyages,
                                                            std::string_view name) const {
  return find_legs<ClassLeg>(voyages, [&](const Voyage& voyage) { return voyage.find_class(name); });
}

ClassLegs BookingMachine::classes_of(const Legs& legs) const {
  ClassLegs classes;
  for (const Leg& leg : legs) classes.push_back({leg.voyage, inventory_.suite(leg).suite_class});
  return classes;
}

// Returns why the booking cannot have these suites. It may keep those that it has.
Reason BookingMachine::check_free(const Legs& legs, const BookingId& id) const {
  for (const Leg& leg : legs) {
    const Suite& suite = inventory_.suite(leg);
    if (suite.booking == id) continue;
    if (suite.is_closed) return Reason::suite_closed;
    if (suite.booking) return Reason::suite_taken;
    if (mutant(Mutant::first_voyage_only)) break;
  }
  return Reason::none;
}

void BookingMachine::occupy(const Legs& legs, const BookingId& id) {
  for (const Leg& leg : legs) {
    if (mutant(Mutant::first_voyage_only)) inventory_.voyage(leg.voyage).vacate(leg.suite);
    if (inventory_.suite(leg).booking != id) inventory_.voyage(leg.voyage).occupy(leg.suite, id);
  }
}

// --- new bookings

Result BookingMachine::on(const Reserve& reserve, const CommandContext& context) {
  return take_one(reserve.target, reserve.booking, std::nullopt, reserve.guard, context);
}

Result BookingMachine::on(const Hold& hold, const CommandContext& context) {
  return take_one(hold.target, hold.booking, hold.ttl_seconds, hold.guard, context);
}

Result BookingMachine::on(const Party& party, const CommandContext& context) {
  return take({party.bookings, party.voyages, party.suite_class, party.suites, party.ttl_seconds, party.guard},
              context);
}

// A party of one.
Result BookingMachine::take_one(const Target& target, const BookingId& id, std::optional<std::uint64_t> hold_seconds,
                                const Guard& guard, const CommandContext& context) {
  const auto suites = target.suite ? std::span(&*target.suite, 1) : std::span<const std::string>();
  Result result = take({{&id, 1}, target.voyages, target.suite_class, suites, hold_seconds, guard}, context);
  if (auto* const party = std::get_if<PartyView>(&result.view))
    result.view = BookingView(std::move(party->bookings[0]));
  return result;
}

Result BookingMachine::take(const NewBookings& asked, const CommandContext& context) {
  if (asked.hold_seconds && !is_hold_length(*asked.hold_seconds, context)) return refused(Reason::malformed);
  const std::size_t size = asked.ids.size();
  const auto classes = asked.suite_class ? find_class(asked.voyages, *asked.suite_class) : ClassLegs();
  if (!classes) return classes.error();
  std::vector<Legs> suites(size);  // for each booking
  for (std::size_t i = 0; i < asked.suites.size(); ++i) {
    auto legs = find_suite(asked.voyages, asked.suites[i]);
    if (!legs) return legs.error();
    suites[i] = std::move(*legs);
  }
  if (std::ranges::any_of(asked.ids, [&](const BookingId& id) { return find_live(id) != nullptr; }))
    return refuse_existing(asked, *classes, suites, context.client);
  const auto was_cancelled = [&](const BookingId& id) {
    return tombstones_.find(tombstone_of(id), context.now) && !mutant(Mutant::tombstone_ignored);
  };
  if (asked.guard.unless_cancelled && std::ranges::any_of(asked.ids, was_cancelled))
    return refused(Reason::booking_cancelled);

  SuiteSearch search(inventory_, *classes, search_work_left_);
  for (std::size_t i = 0; i < size; ++i) {
    if (asked.suite_class) {
      auto legs = search.next();
      if (!legs) return refused(legs.error());
      suites[i] = std::move(*legs);
    } else if (const Reason reason = check_free(suites[i], asked.ids[i]); reason != Reason::none) {
      return refused(reason);
    }
  }
  std::array<std::uint16_t, kMaxPartySize> buckets{};
  std::ranges::transform(asked.ids, buckets.begin(), bucket_of);
  const Reason reason =
      check_new_bookings({buckets.data(), size}, asked.guard, asked.hold_seconds.has_value(), context);
  if (reason != Reason::none) return refused(reason);

  PartyView view;
  for (std::size_t i = 0; i < size; ++i) {
    const BookingId& id = asked.ids[i];
    Booking& booking = create(id, buckets[i], std::move(suites[i]), context.client);
    occupy(booking.legs, id);
    if (asked.hold_seconds) hold(id, booking, *asked.hold_seconds, context.now);
    emit(asked.hold_seconds ? Event::Type::held : Event::Type::reserved, id, booking);
    view.bookings.push_back(view_of(id, booking));
  }
  return accepted(std::move(view));
}

// The refusal shows the bookings only if the command repeats what made them.
Result BookingMachine::refuse_existing(const NewBookings& asked, const ClassLegs& classes,
                                       const std::vector<Legs>& suites, ClientId client) const {
  PartyView view;
  for (std::size_t i = 0; i < asked.ids.size(); ++i) {
    const Booking* const booking = find_live(asked.ids[i]);
    const bool is_same = booking != nullptr && booking->owner == client && booking->state != BookingState::waiting &&
                         booking->hold_seconds == asked.hold_seconds.value_or(0) &&
                         (asked.suite_class ? std::ranges::is_permutation(classes_of(booking->legs), classes)
                                            : std::ranges::is_permutation(booking->legs, suites[i]));
    if (!is_same) return refused(Reason::booking_exists);
    view.bookings.push_back(view_of(asked.ids[i], *booking));
  }
  return {false, Reason::booking_exists, std::move(view)};
}

// The last checks before new bookings are made. `buckets` has the bucket of each.
Reason BookingMachine::check_new_bookings(std::span<const std::uint16_t> buckets, const Guard& guard, bool are_held,
                                          const CommandContext& context) const {
  if (const Reason stale = control_.check_guard(guard, context.now); stale != Reason::none) return stale;
  if (are_held && !mutant(Mutant::holds_uncounted)) {
    const auto held = holds_of_.find(context.client);
    const std::uint64_t holds = held == holds_of_.end() ? 0 : held->second;
    if (holds + buckets.size() > context.settings.get(kMaxHoldsPerClient)) return Reason::too_many_holds;
  }
  const auto has_capacity = [&](std::uint16_t bucket) { return bucket_quota_.has_capacity(context.client, bucket); };
  return std::ranges::all_of(buckets, has_capacity) ? Reason::none : Reason::crowded_id;
}

// Returns null also for an expired hold.
const BookingMachine::Booking* BookingMachine::find_live(const BookingId& id) const {
  const Booking* const known = bookings_.find(id);
  return known != nullptr && known->state != BookingState::expired ? known : nullptr;
}

// Replaces an expired hold with that id.
BookingMachine::Booking& BookingMachine::create(const BookingId& id, std::uint16_t bucket, Legs legs, ClientId owner) {
  const auto [booking, is_new] = bookings_.insert(id, {.legs = {}, .owner = owner, .bucket = bucket});
  if (!is_new) {
    forget(id);
    return create(id, bucket, std::move(legs), owner);
  }
  booking->legs = std::move(legs);
  bucket_quota_.add(owner, booking->bucket);
  note_creation(id, *booking);
  return *booking;
}

// --- changes

// The booking keeps its suite if that has the class on the same voyages. Otherwise its suite is one of the candidates.
std::expected<Legs, Reason> BookingMachine::lowest_suite_for(const BookingId& id, const Booking& booking,
                                                             std::span<const std::string> voyages,
                                                             const ClassLegs& classes) {
  const std::string& name = inventory_.suite(booking.legs.front()).name;
  const std::expected<Legs, Result> own = find_suite(voyages, name);
  const bool own_fits = own && classes_of(*own) == classes && check_free(*own, id) == Reason::none &&
                        std::ranges::none_of(*own, [&](const Leg& leg) { return inventory_.suite(leg).is_closed; });
  if (own_fits && std::ranges::is_permutation(*own, booking.legs)) return *own;
  std::expected<Legs, Reason> lowest = SuiteSearch(inventory_, classes, search_work_left_).next();
  const bool own_is_lowest =
      lowest ? NaturalLess()(name, inventory_.suite(lowest->front()).name) : lowest.error() == Reason::sold_out;
  if (own_fits && own_is_lowest) return *own;
  return lowest;
}

Result BookingMachine::on(const ChangeSuite& change, const CommandContext& context) {
  const BookingId& id = change.booking;
  Booking* const booking = bookings_.find(id);
  if (const Reason reason = check_change(booking, change.guard, context); reason != Reason::none)
    return refused(reason);
  if (booking->state == BookingState::waiting) return refused(Reason::still_waiting);
  const std::vector<std::string> voyages = change.voyages.empty() ? voyages_of(booking->legs) : change.voyages;
  std::expected<Legs, Reason> legs;
  if (change.suite) {
    const auto named = find_suite(voyages, *change.suite);
    if (!named) return named.error();
    legs = *named;
  } else {
    const auto classes = find_class(voyages, *change.suite_class);
    if (!classes) return classes.error();
    legs = lowest_suite_for(id, *booking, voyages, *classes);
  }
  if (const Reason reason = legs ? check_free(*legs, id) : legs.error(); reason != Reason::none) return refused(reason);
  if (std::ranges::is_permutation(*legs, booking->legs)) return accepted(view_of(id, *booking));

  const Legs before = std::exchange(booking->legs, *legs);
  occupy(booking->legs, id);
  note_change(id, *booking);
  if (on_event) {
    Event event = event_of(Event::Type::changed, id, *booking);
    event.from_voyages = voyages_of(before);
    event.from_suite = inventory_.suite(before.front()).name;
    on_event(std::move(event));
  }
  for (const Leg& leg : before) {
    if (std::ranges::find(*legs, leg) == legs->end()) release(leg);
  }
  return accepted(view_of(id, *booking));
}

}  // namespace breakwater::booking
