// The booking commands for waitlists, and the operators' commands that add suites, or close suites and voyages.
#include <algorithm>

#include "booking/booking_machine.hpp"
#include "booking/results.hpp"
#include "core/protocol_rules.hpp"

namespace breakwater::booking {

// --- waitlists

namespace {

// A client may join while it holds fewer places than remain free on the voyage, so that no client can take them all.
bool has_room_to_wait(const Voyage& voyage, const CommandContext& context) {
  if (!rules_of(context).shares_among_clients) return voyage.waiting() < kMaxWaitingPerVoyage;
  return voyage.waiting_of(context.client) + voyage.waiting() < 2 * kMaxWaitingPerVoyage;
}

}  // namespace

Result BookingMachine::on(const Wait& wait, const CommandContext& context) {
  const Target target{{wait.voyage}, std::nullopt, wait.suite_class};
  Result taken = take_one(target, wait.booking, std::nullopt, wait.guard, context);
  if (taken.reason != Reason::sold_out && taken.reason != Reason::booking_exists) return taken;
  const auto [at, position] = find_class(target.voyages, wait.suite_class)->front();
  const Legs legs = {{at, position}};
  if (const std::optional<Booking> known = bookings_.find_live(wait.booking)) {
    if (known->state == BookingState::waiting && known->owner == context.client && known->legs == legs)
      taken.view = wait_view_of(*known);
    return taken;
  }
  Voyage& voyage = inventory_.voyage(at);
  if (!has_room_to_wait(voyage, context)) return refused(Reason::waitlist_full);
  if (const Reason reason = check_new_bookings(1, wait.guard, false, context); reason != Reason::none)
    return refused(reason);
  Booking booking = create(wait.booking, legs, context.client);
  booking.state = BookingState::waiting;
  booking.expires_us = voyage.suite_class(position).waitlist.next_ticket();
  voyage.join_waitlist(position, {booking.expires_us, bookings_.save(booking), context.client});
  emit(Event::Type::waitlisted, booking);
  return accepted(wait_view_of(booking));
}

// Gives free suites to waiting bookings. It runs in the step that frees a suite, so no other command can come between.
void BookingMachine::serve_waitlist(VoyageIndex at, std::uint32_t position) {
  Voyage& voyage = inventory_.voyage(at);
  const SuiteClass& suite_class = voyage.suite_class(position);
  while (!suite_class.waitlist.empty()) {
    const std::optional<std::uint32_t> rank = suite_class.free.lowest_from(0);
    if (!rank) break;
    Booking booking = bookings_.at(voyage.leave_waitlist(position, suite_class.waitlist[0].ticket).booking);
    booking.state = BookingState::reserved;
    booking.expires_us = 0;
    booking.legs.front().suite = suite_class.suites[*rank];
    save_and_occupy(booking);
    emit(Event::Type::reserved, booking);
  }
}

// True if an expired hold may free a suite for a waitlist. A read cannot hand that suite on. True is always safe.
bool BookingMachine::is_overdue(AgreedTime now) const {
  constexpr std::size_t kMaxInspected = 16;
  const auto has_waiters = [this](const Leg& leg) { return inventory_.voyage(leg.voyage).waiting() > 0; };
  std::size_t inspected = 0;
  for (auto hold = holds_.begin(); hold != holds_.end() && hold->first <= now.value; ++hold) {
    const Legs legs = bookings_.find(hold->second)->legs;
    inspected += legs.size();
    if (inspected > kMaxInspected || std::ranges::any_of(legs, has_waiters)) return true;
  }
  return false;
}

WaitView BookingMachine::wait_view_of(const Booking& booking) const {
  const Voyage& voyage = inventory_.voyage(booking.legs.front().voyage);
  const SuiteClass& wanted = voyage.suite_class(booking.legs.front().suite);
  const std::ptrdiff_t ahead = wanted.waitlist.ahead_of(booking.expires_us);
  return {booking.id, voyage.name(), wanted.name, booking.owner, static_cast<std::uint32_t>(ahead + 1)};
}

// --- what operators do

Result BookingMachine::on(const Extend& extend, const CommandContext& context) {
  if (context.role != ClientRole::operator_role) return refused(Reason::not_permitted);
  const std::vector<std::string> names = names_of(extend.suite_class, extend.suites, extend.names);
  if (names.empty()) return refused(Reason::malformed);
  const auto found = find_class({&extend.voyage, 1}, extend.suite_class);
  if (!found) return found.error();
  const auto [at, position] = found->front();
  const Voyage& voyage = inventory_.voyage(at);
  std::vector<std::string> added;
  for (const std::string& name : names) {
    const std::optional<SuiteIndex> known = voyage.find_suite(name);
    if (!known) added.push_back(name);
    else if (voyage.suite(*known).suite_class != position) return refused(Reason::malformed);
  }
  const std::size_t size = voyage.suite_class(position).suites.size() + added.size();
  if (size > kMaxSuitesPerClass || voyage.size() + added.size() > kMaxSuitesPerVoyage)
    return refused(Reason::malformed);
  if (extend.suites > 0 && size != extend.suites) return refused(Reason::voyage_exists);
  return add_suites(extend.voyage, extend.suite_class, added, Event::Type::extended, context);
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
  const auto found = find_suite({&voyage_name, 1}, name);
  if (!found) return found.error();
  const auto [at, index] = found->front();
  const Voyage& voyage = inventory_.voyage(at);
  const Suite& suite = voyage.suite(index);
  if (suite.is_closed != is_closed) {
    inventory_.set_closed({at, index}, is_closed);
    const Event::Type type = is_closed ? Event::Type::suite_closed : Event::Type::suite_reopened;
    Event event = suite.is_taken() ? event_of(type, bookings_.at(suite.booking), inventory_) : Event{type, {}};
    event.voyages = {voyage_name};
    event.suite_class = voyage.suite_class(suite.suite_class).name;
    event.suite = name;
    if (on_event) on_event(std::move(event));
    serve_waitlist(at, suite.suite_class);
  }
  return accepted(VoyageView{voyage_name, {line_of(voyage, index, context.now)}});
}

// Removes a voyage from a booking, and the booking itself if that was its last voyage.
void BookingMachine::drop_leg(Booking booking, VoyageIndex voyage) {
  if (std::erase_if(booking.legs, [&](const Leg& leg) { return leg.voyage == voyage; }) == 0) return;
  if (booking.legs.empty()) forget(booking);
  else bookings_.save(booking);
}

Result BookingMachine::on(const CloseVoyage& close, const CommandContext& context) {
  if (context.role != ClientRole::operator_role) return refused(Reason::not_permitted);
  ClosedView view{close.voyage};
  if (inventory_.closed().contains(close.voyage)) return accepted(std::move(view));
  const std::optional<VoyageIndex> at = inventory_.find(close.voyage);
  if (!at) return refused(Reason::unknown_voyage);
  const Voyage& voyage = inventory_.voyage(*at);
  for (const auto& [class_name, position] : voyage.classes()) {
    for (const Waiter& waiter : voyage.suite_class(position).waitlist)
      bookings_.erase(BookingId(bookings_.id_at(waiter.booking)));
  }
  for (SuiteIndex index = 0; index < voyage.size(); ++index) {
    if (!voyage.suite(index).is_taken()) continue;
    drop_leg(bookings_.at(voyage.suite(index).booking), *at);
    ++view.bookings;
  }
  for (auto next = expired_.all().begin(); next != expired_.all().end();)
    drop_leg(*bookings_.find((next++)->second), *at);
  inventory_.close(*at);
  if (on_event) on_event({Event::Type::closed, {close.voyage}});
  return accepted(std::move(view));
}

}  // namespace breakwater::booking
