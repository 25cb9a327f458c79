// The commands of a booking site: changes, parties, waitlists, more suites, and closed suites and voyages.
#include <algorithm>

#include "booking/booking_machine.hpp"
#include "booking/results.hpp"
#include "core/assert.hpp"

namespace breakwater::booking {

Result BookingMachine::on(const ChangeSuite& change, const CommandContext& context) {
  Booking* const booking = bookings_.find(change.booking);
  if (const Reason reason = check_change(booking, change.guard, context); reason != Reason::none)
    return refused(reason);
  if (booking->state == BookingState::waiting) return refused(Reason::still_waiting);
  const Booking before = *booking;
  const std::string& old_voyage = inventory_.voyage(before.voyage).name();
  const auto choice = choose({change.voyage.value_or(old_voyage), change.suite, change.suite_class});
  if (!choice) return choice.error();
  const auto result = [&] {
    BookingView view = view_of(change.booking, *booking);
    if (booking->state == BookingState::held) view.hold_expires_us = booking->expires_us;
    return accepted(std::move(view));
  };
  const Suite& old = suite_of(before);
  const bool fits =
      change.suite ? choice->suite == before.suite : choice->suite_class == old.suite_class && !old.is_closed;
  if (choice->voyage == before.voyage && fits) return result();
  if (const Reason reason = check_suite(*choice); reason != Reason::none) return refused(reason);
  booking->voyage = choice->voyage;
  booking->suite = *choice->suite;
  inventory_.voyage(booking->voyage).occupy(booking->suite, change.booking);
  note_change(change.booking, *booking);
  if (on_event) {
    Event event = event_of(Event::Type::changed, change.booking, *booking);
    event.from_voyage = old_voyage;
    event.from_suite = old.name;
    on_event(std::move(event));
  }
  release(before.voyage, before.suite);
  return result();
}

// Every check comes before the first sale, so nothing has to be undone.
Result BookingMachine::on(const Party& party, const CommandContext& context) {
  const std::optional<std::uint64_t> ttl = party.ttl_seconds;
  if (ttl && (*ttl == 0 || *ttl > context.settings.get(kMaxHoldSeconds))) return refused(Reason::malformed);
  const std::size_t size = party.bookings.size();
  const auto choose_for = [&](std::size_t i) {
    return choose({party.voyage, party.suite_class ? std::nullopt : std::optional(party.suites[i]), party.suite_class});
  };
  Reason reason = Reason::none;
  for (std::size_t i = 0; i < size; ++i) {
    const auto choice = choose_for(i);
    if (!choice) return choice.error();
    if (reason == Reason::none) reason = check_suite(*choice);
    if (party.suite_class && inventory_.voyage(choice->voyage).suite_class(choice->suite_class).free.size() < size)
      reason = Reason::sold_out;
  }
  if (std::ranges::any_of(party.bookings, [&](BookingNumber n) { return exists(n); })) reason = Reason::booking_exists;
  if (reason == Reason::none) reason = check_new_bookings(party.bookings, party.guard, ttl.has_value(), context);
  if (reason != Reason::none) return refused(reason);
  PartyView view;
  for (std::size_t i = 0; i < size; ++i) view.bookings.push_back(sell(party.bookings[i], *choose_for(i), ttl, context));
  return accepted(std::move(view));
}

// --- waitlists

Result BookingMachine::on(const Wait& wait, const CommandContext& context) {
  const Target target{wait.voyage, std::nullopt, wait.suite_class};
  Result taken = take(target, wait.booking, wait.guard, std::nullopt, context);
  if (taken.reason != Reason::sold_out) return taken;
  const Choice choice = *choose(target);
  Voyage& voyage = inventory_.voyage(choice.voyage);
  if (voyage.waiting() >= kMaxWaitingPerVoyage) return refused(Reason::waitlist_full);
  if (const Reason reason = check_new_bookings({&wait.booking, 1}, wait.guard, false, context); reason != Reason::none)
    return refused(reason);
  const std::vector<Waiter>& waitlist = voyage.suite_class(choice.suite_class).waitlist;
  Booking& booking = create(wait.booking, choice.voyage, context.client);
  booking.state = BookingState::waiting;
  booking.suite = choice.suite_class;
  booking.expires_us = waitlist.empty() ? 1 : waitlist.back().ticket + 1;
  voyage.join_waitlist(choice.suite_class, {booking.expires_us, wait.booking});
  emit(Event::Type::waitlisted, wait.booking, booking);
  return accepted(wait_view_of(wait.booking, booking));
}

// Runs in the step that frees a suite. So no other command can come between, not even one of the same request.
void BookingMachine::serve_waitlist(VoyageIndex at, std::uint32_t position) {
  if (position == Suite::kNoClass) return;
  Voyage& voyage = inventory_.voyage(at);
  const SuiteClass& suite_class = voyage.suite_class(position);
  std::size_t served = 0;
  for (; served < suite_class.waitlist.size() && !suite_class.free.empty(); ++served) {
    const Waiter& first = suite_class.waitlist[served];
    Booking& booking = *bookings_.find(first.booking);
    booking.state = BookingState::reserved;
    booking.expires_us = 0;
    booking.suite = suite_class.suites[suite_class.free.lowest()];
    voyage.occupy(booking.suite, first.booking);
    note_change(first.booking, booking);
    emit(Event::Type::reserved, first.booking, booking);
  }
  voyage.drop_first_waiters(position, served);
}

// A read cannot serve a waitlist. This inspects only a few holds, because asking for a slot is always safe.
bool BookingMachine::is_overdue(AgreedTime now) const {
  constexpr int kMaxInspected = 16;
  int inspected = 0;
  for (auto hold = holds_.begin(); hold != holds_.end() && hold->first <= now.value; ++hold) {
    if (++inspected > kMaxInspected || inventory_.voyage(bookings_.find(hold->second)->voyage).waiting() > 0)
      return true;
  }
  return false;
}

WaitView BookingMachine::wait_view_of(BookingNumber number, const Booking& booking) const {
  const Voyage& voyage = inventory_.voyage(booking.voyage);
  const SuiteClass& wanted = voyage.suite_class(booking.suite);
  const auto ahead =
      std::ranges::lower_bound(wanted.waitlist, Waiter{booking.expires_us, number}) - wanted.waitlist.begin();
  return {number, voyage.name(), wanted.name, static_cast<std::uint32_t>(ahead + 1)};
}

// --- what operators do

Result BookingMachine::on(const Extend& extend, const CommandContext& context) {
  if (context.role != ClientRole::operator_role) return refused(Reason::not_permitted);
  const std::vector<std::string> names = names_of(extend.suite_class, extend.suites, extend.names);
  if (names.empty()) return refused(Reason::malformed);
  const auto choice = choose({extend.voyage, std::nullopt, extend.suite_class});
  if (!choice) return choice.error();
  Voyage& voyage = inventory_.voyage(choice->voyage);
  std::vector<std::string> added;
  for (const std::string& name : names) {
    const std::optional<SuiteIndex> known = voyage.find_suite(name);
    if (!known) added.push_back(name);
    else if (voyage.suite(*known).suite_class != choice->suite_class) return refused(Reason::malformed);
  }
  const std::size_t size = voyage.suite_class(choice->suite_class).suites.size() + added.size();
  if (size > kMaxSuitesPerClass || voyage.size() + added.size() > kMaxSuitesPerVoyage)
    return refused(Reason::malformed);
  if (!added.empty()) {
    const bool is_added = voyage.add_suites(choice->suite_class, added);
    BW_ASSERT(is_added);
    changed_.insert(class_key(extend.voyage, extend.suite_class));
    if (on_event)
      on_event(
          {.type = Event::Type::extended, .voyage = extend.voyage, .suite_class = extend.suite_class, .suites = added});
    serve_waitlist(choice->voyage, choice->suite_class);
  }
  return accepted(OpenView{extend.voyage, extend.suite_class, static_cast<std::uint32_t>(size)});
}

Result BookingMachine::on(const CloseSuite& close, const CommandContext& context) {
  return set_closed(close.voyage, close.suite, true, context);
}

Result BookingMachine::on(const ReopenSuite& reopen, const CommandContext& context) {
  return set_closed(reopen.voyage, reopen.suite, false, context);
}

Result BookingMachine::set_closed(const std::string& voyage_name, const std::string& name, bool is_closed,
                                  const CommandContext& context) {
  if (context.role != ClientRole::operator_role) return refused(Reason::not_permitted);
  const auto choice = choose({voyage_name, name, std::nullopt});
  if (!choice) return choice.error();
  Voyage& voyage = inventory_.voyage(choice->voyage);
  const Suite& suite = voyage.suite(*choice->suite);
  if (suite.is_closed != is_closed) {
    voyage.set_closed(*choice->suite, is_closed);
    changed_.insert(closed_suite_key(voyage_name, name));
    const Event::Type type = is_closed ? Event::Type::suite_closed : Event::Type::suite_reopened;
    if (suite.booking) emit(type, *suite.booking, *bookings_.find(*suite.booking));
    else if (on_event) on_event({type, voyage_name, voyage.suite_class(suite.suite_class).name, name});
    serve_waitlist(choice->voyage, choice->suite_class);
  }
  return accepted(VoyageView{voyage_name, {line_of(voyage, suite, context.now)}});
}

Result BookingMachine::on(const CloseVoyage& close, const CommandContext& context) {
  if (context.role != ClientRole::operator_role) return refused(Reason::not_permitted);
  ClosedView view{close.voyage};
  if (inventory_.closed().contains(close.voyage)) return accepted(std::move(view));
  const std::optional<VoyageIndex> at = inventory_.find(close.voyage);
  if (!at) return refused(Reason::unknown_voyage);
  const Voyage& voyage = inventory_.voyage(*at);
  for (const auto& [class_name, position] : voyage.classes()) {
    changed_.insert(class_key(close.voyage, class_name));
    for (const Waiter& waiter : voyage.suite_class(position).waitlist) forget(waiter.booking);
    for (const SuiteIndex index : voyage.suite_class(position).suites) {
      const Suite& suite = voyage.suite(index);
      if (suite.is_closed) changed_.insert(closed_suite_key(close.voyage, suite.name));
      if (!suite.booking) continue;
      forget(*suite.booking);
      ++view.bookings;
    }
  }
  for (auto next = expired_.begin(); next != expired_.end();) {
    const BookingNumber number = (next++)->second;
    if (bookings_.find(number)->voyage == *at) forget(number);
  }
  inventory_.close(close.voyage);
  changed_.insert(closed_voyage_key(close.voyage));
  if (on_event) on_event({Event::Type::closed, close.voyage});
  return accepted(std::move(view));
}

}  // namespace breakwater::booking
