// The booking state machine: decodes each command, computes its cost in work, runs it, and ends expired holds.
#include "booking/booking_machine.hpp"

#include <algorithm>

#include <fmt/format.h>
#include "booking/command_kind.hpp"
#include "booking/results.hpp"
#include "core/mutant.hpp"
#include "core/protocol_rules.hpp"
#include "core/request.hpp"
#include "core/sessions/sessions.hpp"
#include "crypto/hash/digest.hpp"

namespace breakwater::booking {

namespace {

constexpr std::uint64_t kSecond = 1'000'000;

std::optional<Command> decode_under(ByteView bytes, const CommandContext& context) {
  std::optional<Command> command = decode_command(bytes);
  if (command && describe_kind(*command).since_protocol_version > context.protocol_version) command.reset();
  return command;
}

template <class C>
constexpr bool kOnlyReads = C::kKind.effect == Effect::reads;
template <class C>
constexpr bool kFencesOthers = C::kKind.effect == Effect::fences_others;

static_assert(kSuitesPerPage * kWorkPerSuiteListed <= kMaxExtraWork, "any page can be shown");
static_assert(kMaxSuitesPerClass * kWorkPerSuiteOpened <= kMaxExtraWork, "any class can be opened");
constexpr std::size_t kNameBytes = 1 + kMaxNameBytes;
constexpr std::size_t kLineBytes = 3 * kNameBytes + 1 + 1;                        // of an encoded SuiteView
constexpr std::size_t kMaxOtherBytes = 64 + (1 + kMaxClassesNamed) * kNameBytes;  // of a ClassesView, the longest
static_assert(kMaxVoyagesPerBooking * kNameBytes + 2 * kMaxPartySize * kNameBytes + 256 <= kMaxCommandBytes);
static_assert(kMaxExtraWork / kWorkPerSuiteListed * kLineBytes + kMaxCommandsPerRequest * kMaxOtherBytes <=
                  kMaxCachedBytesPerSession,
              "the answer to one request fits in a session and in a frame");

}  // namespace

// The names that `open` or `extend` asks for, in natural order; empty when they are not well-formed.
std::vector<std::string> BookingMachine::names_of(const std::string& suite_class, std::uint32_t suites,
                                                  const std::vector<std::string>& names) {
  std::vector<std::string> all = names;
  if (suites > kMaxSuitesPerClass || (suites > 0 && !names.empty())) return {};
  for (std::uint32_t i = 1; i <= suites; ++i) all.push_back(fmt::format("{}-{}", suite_class, i));
  if (suites > 0 && !is_name(all.back())) return {};  // the number made the last name too long
  if (suites > 0) return all;
  std::ranges::sort(all, NaturalLess{});
  if (std::ranges::adjacent_find(all) != all.end()) all.clear();
  return all;
}

Result BookingMachine::unknown_suite(const Voyage& voyage) {
  ClassesView view{voyage.name(), {}, static_cast<std::uint32_t>(voyage.classes().size())};
  for (const auto& [name, position] : voyage.classes()) {
    if (view.classes.size() == kMaxClassesNamed) break;
    view.classes.push_back(name);
  }
  return {false, Reason::unknown_suite, std::move(view)};
}

Result BookingMachine::no_such_voyage(std::string_view name) const {
  return refused(inventory_.closed().contains(name) ? Reason::voyage_closed : Reason::unknown_voyage);
}

void BookingMachine::clear() {
  BookingMachine empty;
  empty.on_event = std::move(on_event);
  *this = std::move(empty);
}

Applied BookingMachine::apply(ByteView bytes, const CommandContext& context) {
  expire_holds(context);
  tombstones_.drop_expired_page(context.now);
  return answer(bytes, context, [&](const Command& command, std::uint64_t& work_left) {
    CommandContext rest = context;
    rest.extra_work_left = work_left;
    Result result = apply_command(command, rest);
    work_left = search_work_left_;
    return result;
  });
}

bool BookingMachine::only_reads(ByteView bytes) const {
  const std::optional<Command> command = decode_command(bytes);
  return command && std::visit([]<class C>(const C&) { return kOnlyReads<C>; }, *command);
}

Applied BookingMachine::read(ByteView bytes, const CommandContext& context) const {
  return answer(bytes, context, [&](const Command& command, std::uint64_t&) { return read_command(command, context); });
}

// Runs a command within the request's work budget. The cost is known in advance, except that of a search for a suite.
// That search comes before any change, and stops when it has used up the budget.
template <class Run>
Applied BookingMachine::answer(ByteView bytes, const CommandContext& context, const Run& run) const {
  const std::optional<Command> command = decode_under(bytes, context);
  if (!command) return {encode(refused(Reason::malformed))};
  const std::uint64_t work = extra_work(*command, context);
  if (work > context.extra_work_left) return {encode(refused(Reason::too_much_at_once)), 0, true};
  std::uint64_t work_left = context.extra_work_left - work;
  const Result result = run(*command, work_left);
  return {encode(result), context.extra_work_left - work_left, result.reason == Reason::too_much_at_once};
}

std::uint64_t BookingMachine::extra_work(ByteView bytes, const CommandContext& context) const {
  const std::optional<Command> command = decode_under(bytes, context);
  return command ? extra_work(*command, context) : 0;
}

// Returns a command's cost beyond kWorkPerCommand. A command that a quick check refuses costs nothing extra.
std::uint64_t BookingMachine::extra_work(const Command& command, const CommandContext& context) const {
  if (mutant(Mutant::work_uncharged)) return 0;
  const bool is_operator = context.role == ClientRole::operator_role;
  const bool charges_full_work = rules_of(context).charges_full_work;
  const std::uint64_t per_voyage = charges_full_work ? kWorkPerVoyage : 1;
  const auto of_voyages = [&](std::size_t count) { return (std::max<std::uint64_t>(count, 1) - 1) * per_voyage; };
  const auto of_booking = [&](const BookingId& id) {
    const std::optional<Booking> booking = bookings_.find(id);
    return booking ? of_voyages(booking->legs.size()) : 0;
  };
  return std::visit(
      [&]<class C>(const C& c) -> std::uint64_t {
        if constexpr (OneOf<C, Open>) {
          if (!is_operator || c.suites > kMaxSuitesPerClass) return 0;
          if (!charges_full_work) return (c.suites + c.names.size()) * kWorkPerSuiteOpened;
          const Voyage* const voyage = inventory_.find_voyage(c.voyage);
          const bool merges = voyage != nullptr && !voyage->find_class(c.suite_class);  // a repeat changes nothing
          return work_to_open(c.suites + c.names.size(), merges ? voyage->size() : 0);
        } else if constexpr (OneOf<C, Extend, CloseVoyage>) {
          return is_operator ? kMaxExtraWork : 0;  // each may touch a whole voyage
        } else if constexpr (OneOf<C, Reserve, Hold>) {
          return of_voyages(c.target.voyages.size());
        } else if constexpr (OneOf<C, Party>) {
          return c.bookings.size() * (of_voyages(c.voyages.size()) + kWorkPerPartyMember) - kWorkPerPartyMember;
        } else if constexpr (OneOf<C, Confirm, Prolong, Cancel>) {
          return of_booking(c.booking);
        } else if constexpr (OneOf<C, ChangeSuite>) {
          return of_booking(c.booking) + of_voyages(c.voyages.size());
        } else if constexpr (OneOf<C, Show>) {
          if (c.booking) return of_booking(*c.booking);
          const Voyage* const voyage = c.suite ? nullptr : inventory_.find_voyage(*c.voyage);
          return voyage == nullptr ? 0 : std::min<std::size_t>(voyage->size(), kSuitesPerPage) * kWorkPerSuiteListed;
        } else {
          return 0;
        }
      },
      command);
}

Result BookingMachine::read_command(const Command& command, const CommandContext& context) const {
  return std::visit(
      [&]<class C>(const C& c) {
        if constexpr (std::is_same_v<C, Show>) return on(c, context);
        else if constexpr (kOnlyReads<C>) return control_.on(c, context.now);
        else return refused(Reason::malformed);
      },
      command);
}

Result BookingMachine::apply_command(const Command& command, const CommandContext& context) {
  expire_holds(context);
  search_work_left_ = context.extra_work_left;
  if (context.role == ClientRole::reader && describe_kind(command).effect != Effect::reads)
    return refused(Reason::not_permitted);
  return std::visit(
      [&]<class C>(const C& c) {
        if constexpr (kFencesOthers<C>) {
          if (context.role == ClientRole::writer && !mutant(Mutant::any_desk_bars))
            return refused(Reason::not_permitted);
        }
        if constexpr (requires { control_.on(c, context.now); }) return control_.on(c, context.now);
        else return on(c, context);
      },
      command);
}

void BookingMachine::expire_holds(const CommandContext& context) {
  while (!holds_.empty() && holds_.begin()->first <= context.now.value) {
    Booking booking = *bookings_.find(holds_.begin()->second);
    end_hold(booking);
    booking.state = BookingState::expired;
    bookings_.save(booking);
    emit(Event::Type::hold_expired, booking);
    for (const Leg& leg : booking.legs) release(leg);
    expired_.insert(booking);
    if (expired_.all().size() <= kExpiredHoldsKept) continue;
    const bool is_by_owner = rules_of(context).shares_among_clients;
    forget(*bookings_.find(is_by_owner ? expired_.oldest_of_largest_owner() : expired_.oldest()));
  }
}

// A hold that was due stays due, so the new group's first command ends it, and the change feed shows that. Any other
// hold ends at most its length from now. That is never sooner than its owner could expect by a correct clock.
bool BookingMachine::set_time_back(AgreedTime from, const CommandContext& context) {
  for (const auto& [expires_us, id] : ByExpiry(holds_)) {
    Booking booking = *bookings_.find(id);
    const std::uint64_t seconds_left = is_over(booking, from) ? 0 : booking.hold_seconds;
    end_hold(booking);
    booking.expires_us = std::min(expires_us, context.now.value + seconds_left * kSecond);
    begin_hold(booking);
    bookings_.save(booking);
  }

  tombstones_.keep_unexpired(from, context.now.plus(idempotency_window_us(context.settings)), context);
  control_.set_time_back(from, context.now);
  return true;
}

bool BookingMachine::is_hold_length(std::uint64_t seconds, const CommandContext& context) {
  return seconds > 0 && seconds <= context.settings.get(kMaxHoldSeconds);
}

void BookingMachine::hold(Booking& booking, std::uint64_t seconds, AgreedTime now) {
  booking.state = BookingState::held;
  booking.hold_seconds = static_cast<std::uint32_t>(seconds);
  booking.expires_us = now.value + seconds * kSecond;
  begin_hold(booking);
}

void BookingMachine::begin_hold(const Booking& booking) {
  holds_.emplace(booking.expires_us, booking.id);
  ++holds_of_[booking.owner];
}

void BookingMachine::end_hold(const Booking& booking) {
  holds_.erase({booking.expires_us, booking.id});
  const auto held = holds_of_.find(booking.owner);
  if (--held->second == 0) holds_of_.erase(held);
}

Result BookingMachine::on(const Open& open, const CommandContext& context) {
  if (context.role != ClientRole::operator_role) return refused(Reason::not_permitted);
  const std::vector<std::string> names = names_of(open.suite_class, open.suites, open.names);
  if (names.empty()) return refused(Reason::malformed);
  if (inventory_.closed().contains(open.voyage)) return refused(Reason::voyage_closed);
  if (const Voyage* const voyage = inventory_.find_voyage(open.voyage)) {
    const std::optional<std::uint32_t> own = voyage->find_class(open.suite_class);
    const bool clash = std::ranges::any_of(names, [&](const std::string& name) {
      const std::optional<SuiteIndex> suite = voyage->find_suite(name);
      return suite && voyage->suite(*suite).suite_class != own;
    });
    if (clash) return refused(Reason::malformed);
    if (own) return refused(Reason::voyage_exists);
    if (voyage->size() + names.size() > kMaxSuitesPerVoyage) return refused(Reason::malformed);
  }
  return add_suites(open.voyage, open.suite_class, names, Event::Type::opened, context);
}

// The caller guarantees that `names` are new to the voyage. They may be empty if the class exists.
Result BookingMachine::add_suites(const std::string& voyage, const std::string& suite_class,
                                  const std::vector<std::string>& names, Event::Type type,
                                  const CommandContext& context) {
  if (!names.empty()) {
    const bool has_too_many_voyages = inventory_.voyages().size() == kMaxOpenVoyages && !inventory_.find(voyage);
    if (has_too_many_voyages || inventory_.suites() + names.size() > context.settings.get(kMaxSuites))
      return refused(Reason::capacity_reached);
    inventory_.add_suites(voyage, suite_class, names);
    if (on_event) on_event({.type = type, .voyages = {voyage}, .suite_class = suite_class, .suites = names});
  }
  const auto [at, position] = find_class({&voyage, 1}, suite_class)->front();
  serve_waitlist(at, position);
  const std::size_t size = inventory_.voyage(at).suite_class(position).suites.size();
  return accepted(OpenView{voyage, suite_class, static_cast<std::uint32_t>(size)});
}

void BookingMachine::release(const Leg& leg) {
  inventory_.voyage(leg.voyage).vacate(leg.suite);
  serve_waitlist(leg.voyage, inventory_.suite(leg).suite_class);
}

// The caller guarantees that the booking has a suite.
BookingView BookingMachine::view_of(Booking booking) const {
  const Leg& first = booking.legs.front();
  const Suite& suite = inventory_.suite(first);
  return {std::move(booking.id),
          inventory_.voyage_names(booking.legs),
          std::string(inventory_.suite_name(first)),
          inventory_.voyage(first.voyage).suite_class(suite.suite_class).name,
          booking.owner,
          static_cast<SuiteState>(booking.state),
          booking.state == BookingState::held ? std::optional(booking.expires_us) : std::nullopt};
}

// Returns the reason why the client may not change the booking, or Reason::none if it may.
Reason BookingMachine::check_change(const std::optional<Booking>& booking, const Guard& guard,
                                    const CommandContext& context) const {
  if (!booking) return Reason::unknown_booking;
  const bool is_own = booking->owner == context.client || context.role == ClientRole::operator_role;
  if (!is_own && !mutant(Mutant::bookings_for_all)) return Reason::not_permitted;
  if (is_over(*booking, context.now)) return Reason::hold_expired;
  return control_.check_guard(guard, context.now);
}

FollowUp BookingMachine::follow_up(ByteView bytes, const CommandContext& context) const {
  const std::optional<Command> command = decode_under(bytes, context);
  if (!command) return FollowUp::none;
  if (const auto* prolong = std::get_if<Prolong>(&*command)) {
    if (check_prolong(bookings_.find(prolong->booking), *prolong, context) == Reason::none) return FollowUp::continues;
  } else if (const auto* confirm = std::get_if<Confirm>(&*command)) {
    const std::optional<Booking> booking = bookings_.find(confirm->booking);
    if (check_change(booking, confirm->guard, context) == Reason::none &&
        (booking->state == BookingState::held || booking->state == BookingState::reserved))
      return FollowUp::finishes;
  } else if (const auto* cancel = std::get_if<Cancel>(&*command)) {
    if (check_change(bookings_.find(cancel->booking), cancel->guard, context) == Reason::none)
      return FollowUp::finishes;
  }
  return FollowUp::none;
}

Result BookingMachine::on(const Confirm& confirm, const CommandContext& context) {
  std::optional<Booking> booking = bookings_.find(confirm.booking);
  if (const Reason reason = check_change(booking, confirm.guard, context); reason != Reason::none) {
    return refused(reason);
  }
  if (booking->state == BookingState::waiting) return refused(Reason::still_waiting);
  if (booking->state == BookingState::held) end_hold(*booking);
  booking->expires_us = 0;
  if (std::exchange(booking->state, BookingState::confirmed) != BookingState::confirmed) {
    bookings_.save(*booking);
    emit(Event::Type::confirmed, *booking);
  }
  return accepted(view_of(std::move(*booking)));
}

Reason BookingMachine::check_prolong(const std::optional<Booking>& booking, const Prolong& prolong,
                                     const CommandContext& context) const {
  if (!is_hold_length(prolong.ttl_seconds, context)) return Reason::malformed;
  if (const Reason reason = check_change(booking, prolong.guard, context); reason != Reason::none) return reason;
  if (booking->state == BookingState::waiting) return Reason::still_waiting;
  if (booking->state != BookingState::held) return Reason::not_held;
  return context.now.value + prolong.ttl_seconds * kSecond < booking->expires_us ? Reason::hold_is_longer
                                                                                 : Reason::none;
}

Result BookingMachine::on(const Prolong& prolong, const CommandContext& context) {
  std::optional<Booking> booking = bookings_.find(prolong.booking);
  if (const Reason reason = check_prolong(booking, prolong, context); reason != Reason::none) return refused(reason);
  end_hold(*booking);
  hold(*booking, prolong.ttl_seconds, context.now);
  bookings_.save(*booking);
  emit(Event::Type::prolonged, *booking);
  return accepted(view_of(std::move(*booking)));
}

Digest BookingMachine::tombstone_of(const BookingId& id) { return hash("tombstone", as_bytes(id)); }

Result BookingMachine::on(const Cancel& cancel, const CommandContext& context) {
  const std::optional<Booking> booking = bookings_.find(cancel.booking);
  if (const Reason reason = check_change(booking, cancel.guard, context); reason != Reason::none)
    return refused(reason);
  if (cancel.tombstone) {
    // A cancellation succeeds even if the table stays full, because check_new_bookings() then refuses the client's new
    // bookings. So the table overflows by at most one record per booking.
    const bool has_room = tombstones_.make_room(context.settings.get(kIdempotencyTableBytes), context);
    if (!has_room && !rules_of(context).always_cancels) return refused(Reason::too_many_tombstones);
    tombstones_.add(tombstone_of(cancel.booking), {}, context.now.plus(idempotency_window_us(context.settings)),
                    context);
  }
  emit(Event::Type::cancelled, *booking);
  Result result;
  if (booking->state == BookingState::waiting) {
    result = accepted(wait_view_of(*booking));
    const auto [voyage, position] = booking->legs.front();
    inventory_.voyage(voyage).leave_waitlist(position, booking->expires_us);
  } else {
    BookingView view = view_of(*booking);
    view.state = SuiteState::free;
    view.hold_expires_us.reset();
    result = accepted(std::move(view));
    for (const Leg& leg : booking->legs) release(leg);
  }
  forget(*booking);
  return result;
}

Result BookingMachine::on(const Show& show, const CommandContext& context) const {
  if (show.voyage) return show_voyage(show, context.now);
  std::optional<Booking> booking = bookings_.find(*show.booking);
  if (!booking) return refused(Reason::unknown_booking);
  if (is_over(*booking, context.now)) return refused(Reason::hold_expired);
  if (booking->state == BookingState::waiting) return accepted(wait_view_of(*booking));
  return accepted(view_of(std::move(*booking)));
}

Result BookingMachine::show_voyage(const Show& show, AgreedTime now) const {
  const Voyage* const voyage = inventory_.find_voyage(*show.voyage);
  if (voyage == nullptr) return no_such_voyage(*show.voyage);
  if (show.suite) {
    const std::optional<SuiteIndex> index = voyage->find_suite(*show.suite);
    if (!index) return unknown_suite(*voyage);
    return accepted(VoyageView{*show.voyage, {line_of(*voyage, *index, now)}});
  }
  const std::optional<SuiteIndex> after = show.after ? voyage->find_suite(*show.after) : std::nullopt;
  if (show.after && !after) return unknown_suite(*voyage);
  return accepted(page_of(*voyage, after, kSuitesPerPage, now));
}

VoyageView BookingMachine::page_of(const Voyage& voyage, std::optional<SuiteIndex> after, std::size_t limit,
                                   AgreedTime now) const {
  VoyageView page{voyage.name(), {}};
  auto next = voyage.classes().begin();
  std::size_t rank = 0;
  if (after) {
    next = voyage.classes().find(voyage.suite_class(voyage.suite(*after).suite_class).name);
    rank = voyage.suite(*after).rank + 1;
  }
  for (; next != voyage.classes().end(); ++next, rank = 0) {
    for (const SuiteIndex index : std::span(voyage.suite_class(next->second).suites).subspan(rank)) {
      page.has_more = page.suites.size() == limit;
      if (page.has_more) return page;
      page.suites.push_back(line_of(voyage, index, now));
    }
  }
  return page;
}

SuiteView BookingMachine::line_of(const Voyage& voyage, SuiteIndex index, AgreedTime now) const {
  const Suite& suite = voyage.suite(index);
  SuiteView line{std::string(voyage.suite_name(index)), voyage.suite_class(suite.suite_class).name,
                 suite.is_closed ? SuiteState::closed : SuiteState::free, std::nullopt};
  if (!suite.is_taken()) return line;
  Booking booking = bookings_.without_legs(suite.booking);
  if (is_over(booking, now)) return line;
  if (!suite.is_closed) line.state = static_cast<SuiteState>(booking.state);
  line.booking = std::move(booking.id);
  return line;
}

// Removes the record of a booking whose suite is already free.
void BookingMachine::forget(const Booking& booking) {
  if (booking.state == BookingState::held) end_hold(booking);
  if (booking.state == BookingState::expired) expired_.erase(booking);
  bookings_.erase(booking.id);
}

std::optional<BookingMachine::VoyageSummary> BookingMachine::summarize_voyage(std::string_view name, std::size_t limit,
                                                                              AgreedTime now) const {
  if (inventory_.latest() == nullptr) return std::nullopt;
  const Voyage& voyage = inventory_.find(name) ? *inventory_.find_voyage(name) : *inventory_.latest();
  return VoyageSummary{page_of(voyage, std::nullopt, limit, now), voyage.size()};
}

}  // namespace breakwater::booking
