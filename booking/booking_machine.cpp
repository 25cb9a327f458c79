#include "booking/booking_machine.hpp"

#include <algorithm>

#include <fmt/format.h>
#include "booking/command_kind.hpp"
#include "booking/results.hpp"
#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "core/request.hpp"
#include "core/sessions.hpp"

namespace breakwater::booking {

namespace {

bool guards_ownership() { return !mutant(Mutant::bookings_for_all); }
bool limits_holds() { return !mutant(Mutant::holds_uncounted); }
bool keeps_desks_from_fencing() { return !mutant(Mutant::any_desk_bars); }
bool counts_listed_work() { return !mutant(Mutant::work_uncharged); }

std::optional<Command> decode_under(ByteView bytes, const CommandContext& context) {
  std::optional<Command> command = decode_command(bytes);
  if (command && describe_kind(*command).since_rules > context.rules_version) command.reset();
  return command;
}

template <class C>
constexpr bool kOnlyReads = C::kKind.effect == Effect::reads;
template <class C>
constexpr bool kFencesOthers = C::kKind.effect == Effect::fences_others;

static_assert(kMaxSuitesPerVoyage * kWorkPerSuiteListed <= kMaxExtraWork, "any voyage can be shown");
static_assert(kMaxSuitesPerClass * kWorkPerSuiteOpened <= kMaxExtraWork, "any class can be opened");
constexpr std::size_t kLineBytes = 2 * (4 + kMaxNameBytes) + 1 + 1 + 8;        // of an encoded SuiteView
constexpr std::size_t kMaxOtherBytes = 64 + kMaxPartySize * (kLineBytes + 9);  // of a party, the longest of the others
static_assert(kMaxExtraWork / kWorkPerSuiteListed * kLineBytes + kMaxCommandsPerRequest * kMaxOtherBytes <=
                  kMaxCachedBytesPerClient,
              "the answer to one request fits in a session and in a frame");

}  // namespace

// The names that `open` or `extend` asks for, in natural order; empty when they are not well-formed.
std::vector<std::string> BookingMachine::names_of(const std::string& suite_class, std::uint32_t suites,
                                                  const std::vector<std::string>& names) {
  std::vector<std::string> all = names;
  if (suites > kMaxSuitesPerClass || (suites > 0 && !names.empty())) return {};
  for (std::uint32_t i = 1; i <= suites; ++i) all.push_back(fmt::format("{}-{}", suite_class, i));
  if (suites > 0 && !is_name(all.back())) return {};  // the number made it too long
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
  BookingMachine empty(hash_key_);
  empty.on_event = std::move(on_event);
  *this = std::move(empty);
}

Applied BookingMachine::apply(ByteView bytes, const CommandContext& context) {
  expire_holds(context.now);
  return answer(bytes, context, [&](const Command& command) { return apply_command(command, context); });
}

bool BookingMachine::only_reads(ByteView bytes) const {
  const std::optional<Command> command = decode_command(bytes);
  return command && std::visit([]<class C>(const C&) { return kOnlyReads<C>; }, *command);
}

Applied BookingMachine::read(ByteView bytes, const CommandContext& context) const {
  return answer(bytes, context, [&](const Command& command) { return read_command(command, context); });
}

// Stays within the request's budget, because the cost of a command is known before it runs.
template <class Run>
Applied BookingMachine::answer(ByteView bytes, const CommandContext& context, const Run& run) const {
  const std::optional<Command> command = decode_under(bytes, context);
  if (!command) return {encode(refused(Reason::malformed))};
  const std::uint64_t work = extra_work(*command, context);
  if (work > context.extra_work_left) return {encode(refused(Reason::too_much_at_once))};
  return {encode(run(*command)), work};
}

std::uint64_t BookingMachine::extra_work(ByteView bytes, const CommandContext& context) const {
  const std::optional<Command> command = decode_under(bytes, context);
  return command ? extra_work(*command, context) : 0;
}

// A command that a quick check refuses costs no extra work.
std::uint64_t BookingMachine::extra_work(const Command& command, const CommandContext& context) const {
  if (!counts_listed_work()) return 0;
  if (const auto* const open = std::get_if<Open>(&command)) {
    const bool is_begun = context.role == ClientRole::operator_role && open->suites <= kMaxSuitesPerClass;
    return is_begun ? (open->suites + open->names.size()) * kWorkPerSuiteOpened : 0;
  }
  // These two may touch a whole voyage, so each takes all that a request has.
  if (std::holds_alternative<Extend>(command) || std::holds_alternative<CloseVoyage>(command))
    return context.role == ClientRole::operator_role ? kMaxExtraWork : 0;

  const auto* const show = std::get_if<Show>(&command);
  if (show == nullptr || !show->voyage || show->suite) return 0;
  const Voyage* const voyage = inventory_.find_voyage(*show->voyage);
  return voyage == nullptr ? 0 : voyage->size() * kWorkPerSuiteListed;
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
  expire_holds(context.now);
  if (context.role == ClientRole::reader) {
    const bool is_read_only = std::visit([]<class C>(const C&) { return kOnlyReads<C>; }, command);
    if (!is_read_only) return refused(Reason::not_permitted);
  }
  return std::visit(
      [&]<class C>(const C& c) {
        if constexpr (kFencesOthers<C>) {
          if (context.role == ClientRole::writer && keeps_desks_from_fencing()) return refused(Reason::not_permitted);
        }
        if constexpr (requires { control_.on(c, context.now); }) return control_.on(c, context.now);
        else return on(c, context);
      },
      command);
}

void BookingMachine::expire_holds(AgreedTime now) {
  while (!holds_.empty() && holds_.begin()->first <= now.value) {
    const auto [expires_us, number] = *holds_.begin();
    Booking& booking = *bookings_.find(number);
    end_hold(number, booking);
    booking.state = BookingState::expired;
    emit(Event::Type::hold_expired, number, booking);
    release(booking.voyage, booking.suite);
    expired_.emplace(expires_us, number);
    note_change(number, booking);
    if (expired_.size() > kExpiredHoldsKept) forget(expired_.begin()->second);
  }
}

void BookingMachine::begin_hold(BookingNumber number, const Booking& booking) {
  holds_.emplace(booking.expires_us, number);
  ++holds_of_[booking.owner];
}

void BookingMachine::end_hold(BookingNumber number, const Booking& booking) {
  holds_.erase({booking.expires_us, number});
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
  const bool added = inventory_.voyage(inventory_.find_or_add(open.voyage)).add_class(open.suite_class, names);
  BW_ASSERT(added);  // the names are distinct, and no class uses any of them
  changed_.insert(class_key(open.voyage, open.suite_class));
  if (on_event)
    on_event({.type = Event::Type::opened, .voyage = open.voyage, .suite_class = open.suite_class, .suites = names});
  return accepted(OpenView{open.voyage, open.suite_class, static_cast<std::uint32_t>(names.size())});
}

Result BookingMachine::on(const Reserve& reserve, const CommandContext& context) {
  return take(reserve.target, reserve.booking, reserve.guard, std::nullopt, context);
}

Result BookingMachine::on(const Hold& hold, const CommandContext& context) {
  if (hold.ttl_seconds == 0 || hold.ttl_seconds > context.settings.get(kMaxHoldSeconds))
    return refused(Reason::malformed);
  return take(hold.target, hold.booking, hold.guard, hold.ttl_seconds, context);
}

Result BookingMachine::take(const Target& target, BookingNumber number, const Guard& guard,
                            std::optional<std::uint64_t> ttl_seconds, const CommandContext& context) {
  const std::expected<Choice, Result> choice = choose(target);
  if (!choice) return choice.error();
  Reason reason = exists(number) ? Reason::booking_exists : check_suite(*choice);
  if (reason == Reason::none) reason = check_new_bookings({&number, 1}, guard, ttl_seconds.has_value(), context);
  return reason == Reason::none ? accepted(sell(number, *choice, ttl_seconds, context)) : refused(reason);
}

std::expected<BookingMachine::Choice, Result> BookingMachine::choose(const Target& target) const {
  const std::optional<VoyageIndex> at = inventory_.find(target.voyage);
  if (!at) return std::unexpected(no_such_voyage(target.voyage));
  const Voyage& voyage = inventory_.voyage(*at);
  if (target.suite) {
    const std::optional<SuiteIndex> index = voyage.find_suite(*target.suite);
    if (!index) return std::unexpected(unknown_suite(voyage));
    return Choice{*at, voyage.suite(*index).suite_class, index};
  }
  const std::optional<std::uint32_t> position = voyage.find_class(*target.suite_class);
  if (!position) return std::unexpected(unknown_suite(voyage));
  const SuiteClass& all = voyage.suite_class(*position);
  return Choice{*at, *position, all.free.empty() ? std::nullopt : std::optional(all.suites[all.free.lowest()])};
}

Reason BookingMachine::check_suite(const Choice& choice) const {
  if (!choice.suite) return Reason::sold_out;
  const Suite& suite = inventory_.voyage(choice.voyage).suite(*choice.suite);
  return suite.is_closed ? Reason::suite_closed : suite.booking ? Reason::suite_taken : Reason::none;
}

// The last checks before new bookings are made.
Reason BookingMachine::check_new_bookings(std::span<const BookingNumber> numbers, const Guard& guard, bool are_held,
                                          const CommandContext& context) const {
  if (const Reason stale = control_.check_guard(guard, context.now); stale != Reason::none) return stale;
  if (are_held && limits_holds()) {
    const auto held = holds_of_.find(context.client);
    const std::uint64_t holds = held == holds_of_.end() ? 0 : held->second;
    if (holds + numbers.size() > context.settings.get(kMaxHoldsPerClient)) return Reason::too_many_holds;
  }
  const auto has_capacity = [&](BookingNumber number) {
    return bucket_quota_.has_capacity(context.client, bucket_of(number));
  };
  return std::ranges::all_of(numbers, has_capacity) ? Reason::none : Reason::crowded_number;
}

bool BookingMachine::exists(BookingNumber number) const {
  const Booking* const known = bookings_.find(number);
  return known != nullptr && known->state != BookingState::expired;
}

// Replaces an expired hold of that number.
BookingMachine::Booking& BookingMachine::create(BookingNumber number, VoyageIndex voyage, ClientId owner) {
  const auto [booking, is_new] =
      bookings_.insert(number, {.voyage = voyage, .owner = owner, .bucket = bucket_of(number)});
  if (!is_new) {
    forget(number);
    return create(number, voyage, owner);
  }
  bucket_quota_.add(owner, booking->bucket);
  note_creation(number, *booking);
  return *booking;
}

// The caller has made all checks.
BookingView BookingMachine::sell(BookingNumber number, const Choice& choice, std::optional<std::uint64_t> ttl_seconds,
                                 const CommandContext& context) {
  Booking& booking = create(number, choice.voyage, context.client);
  booking.suite = *choice.suite;
  inventory_.voyage(choice.voyage).occupy(booking.suite, number);
  BookingView view = view_of(number, booking);
  if (ttl_seconds) {
    booking.state = BookingState::held;
    view.hold_expires_us = booking.expires_us = context.now.value + *ttl_seconds * 1'000'000;
    begin_hold(number, booking);
  }
  emit(ttl_seconds ? Event::Type::held : Event::Type::reserved, number, booking);
  return view;
}

void BookingMachine::release(VoyageIndex voyage, SuiteIndex suite) {
  inventory_.voyage(voyage).vacate(suite);
  serve_waitlist(voyage, inventory_.voyage(voyage).suite(suite).suite_class);
}

BookingView BookingMachine::view_of(BookingNumber number, const Booking& booking) const {
  return {number, inventory_.voyage(booking.voyage).name(), suite_of(booking).name, std::nullopt, std::nullopt};
}

// Returns the reason why the client may not confirm or cancel the booking, or Reason::none if it may.
Reason BookingMachine::check_change(const Booking* booking, const Guard& guard, const CommandContext& context) const {
  if (booking == nullptr) return Reason::unknown_booking;
  const bool is_own = booking->owner == context.client || context.role == ClientRole::operator_role;
  if (!is_own && guards_ownership()) return Reason::not_permitted;
  if (booking->state == BookingState::expired) return Reason::hold_expired;
  return control_.check_guard(guard, context.now);
}

Result BookingMachine::on(const Confirm& confirm, const CommandContext& context) {
  Booking* const booking = bookings_.find(confirm.booking);
  if (const Reason reason = check_change(booking, confirm.guard, context); reason != Reason::none) {
    return refused(reason);
  }
  if (booking->state == BookingState::waiting) return refused(Reason::still_waiting);
  if (booking->state == BookingState::held) end_hold(confirm.booking, *booking);
  booking->expires_us = 0;
  if (std::exchange(booking->state, BookingState::confirmed) != BookingState::confirmed) {
    note_change(confirm.booking, *booking);
    emit(Event::Type::confirmed, confirm.booking, *booking);
  }
  return accepted(view_of(confirm.booking, *booking));
}

Result BookingMachine::on(const Cancel& cancel, const CommandContext& context) {
  const Booking* const booking = bookings_.find(cancel.booking);
  if (const Reason reason = check_change(booking, cancel.guard, context); reason != Reason::none) {
    return refused(reason);
  }
  emit(Event::Type::cancelled, cancel.booking, *booking);
  Result result;
  if (booking->state == BookingState::waiting) {
    result = accepted(wait_view_of(cancel.booking, *booking));
    inventory_.voyage(booking->voyage).leave_waitlist(booking->suite, {booking->expires_us, cancel.booking});
  } else {
    result = accepted(view_of(cancel.booking, *booking));
    release(booking->voyage, booking->suite);
  }
  forget(cancel.booking);
  return result;
}

Result BookingMachine::on(const Show& show, const CommandContext& context) const {
  if (show.voyage) return show_voyage(show, context.now);
  const Booking* const booking = bookings_.find(*show.booking);
  if (booking == nullptr) return refused(Reason::unknown_booking);
  if (is_over(*booking, context.now)) return refused(Reason::hold_expired);
  if (booking->state == BookingState::waiting) return accepted(wait_view_of(*show.booking, *booking));
  BookingView view = view_of(*show.booking, *booking);
  view.state = static_cast<SuiteState>(booking->state);
  if (booking->state == BookingState::held) view.hold_expires_us = booking->expires_us;
  return accepted(std::move(view));
}

Result BookingMachine::show_voyage(const Show& show, AgreedTime now) const {
  const Voyage* const voyage = inventory_.find_voyage(*show.voyage);
  if (voyage == nullptr) return no_such_voyage(*show.voyage);
  if (show.suite) {
    const std::optional<SuiteIndex> index = voyage->find_suite(*show.suite);
    if (!index) return unknown_suite(*voyage);
    return accepted(VoyageView{*show.voyage, {line_of(*voyage, voyage->suite(*index), now)}});
  }
  VoyageView view{*show.voyage, {}};
  view.suites.reserve(voyage->size());
  for (const auto& [class_name, position] : voyage->classes()) {
    for (const SuiteIndex index : voyage->suite_class(position).suites) {
      view.suites.push_back(line_of(*voyage, voyage->suite(index), now));
    }
  }
  return accepted(std::move(view));
}

SuiteView BookingMachine::line_of(const Voyage& voyage, const Suite& suite, AgreedTime now) const {
  SuiteView line{suite.name, voyage.suite_class(suite.suite_class).name, SuiteState::free, std::nullopt};
  if (suite.is_closed) line.state = SuiteState::closed;
  if (!suite.booking) return line;
  const Booking& booking = *bookings_.find(*suite.booking);
  if (is_over(booking, now)) return line;
  if (!suite.is_closed) line.state = static_cast<SuiteState>(booking.state);
  line.booking = suite.booking;
  return line;
}

// Removes the record of a booking whose suite is already free. A booking that was created and removed between two
// checkpoints does not count as a change.
void BookingMachine::forget(BookingNumber number) {
  const Booking booking = bookings_.extract(number);
  if (booking.state == BookingState::held) end_hold(number, booking);
  expired_.erase({booking.expires_us, number});
  if (booking.change != Change::none) --changes_;
  if (booking.change != Change::created) gone_.insert(number);
  bucket_quota_.remove(booking.owner, booking.bucket);
}

void BookingMachine::note_change(BookingNumber number, Booking& booking) {
  if (booking.change != Change::none) return;
  booking.change = Change::changed;
  dirty_.push_back(number);
  ++changes_;
}

void BookingMachine::note_creation(BookingNumber number, Booking& booking) {
  constexpr std::size_t kDirtySlack = 16384;
  if (dirty_.size() >= 2 * changes_ + kDirtySlack) compact_dirty();
  booking.change = gone_.erase(number) > 0 ? Change::changed : Change::created;
  dirty_.push_back(number);
  ++changes_;
}

// Sorts `dirty_`, and removes duplicates and the bookings that are unchanged or gone.
void BookingMachine::compact_dirty() {
  std::ranges::sort(dirty_);
  const auto repeated = std::ranges::unique(dirty_);
  dirty_.erase(repeated.begin(), repeated.end());
  std::erase_if(dirty_, [&](BookingNumber number) {
    const Booking* const booking = bookings_.find(number);
    return booking == nullptr || booking->change == Change::none;
  });
}

std::optional<BookingMachine::VoyageSummary> BookingMachine::summarize_voyage(std::string_view name, std::size_t limit,
                                                                              AgreedTime now) const {
  if (inventory_.latest() == nullptr) return std::nullopt;
  const Voyage& voyage = inventory_.find(name) ? *inventory_.find_voyage(name) : *inventory_.latest();
  VoyageSummary summary{{voyage.name(), {}}, voyage.size()};
  for (const auto& [class_name, position] : voyage.classes()) {
    for (const SuiteIndex index : voyage.suite_class(position).suites) {
      if (summary.first.suites.size() == limit) return summary;
      summary.first.suites.push_back(line_of(voyage, voyage.suite(index), now));
    }
  }
  return summary;
}

std::vector<BookingMachine::Occupied> BookingMachine::occupied() const {
  std::vector<Occupied> out;
  for (const auto& [voyage_name, at] : inventory_.voyages()) {
    const Voyage& voyage = inventory_.voyage(at);
    const auto first = static_cast<std::ptrdiff_t>(out.size());
    for (const auto& [class_name, position] : voyage.classes()) {
      for (const SuiteIndex index : voyage.suite_class(position).suites) {
        const Suite& suite = voyage.suite(index);
        if (!suite.booking) continue;
        const auto state = static_cast<SuiteState>(bookings_.find(*suite.booking)->state);
        out.push_back({voyage_name, suite.name, *suite.booking, state});
      }
    }
    std::ranges::sort(out.begin() + first, out.end(), NaturalLess{}, &Occupied::suite);
  }
  return out;
}

}  // namespace breakwater::booking
