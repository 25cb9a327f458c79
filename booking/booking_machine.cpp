#include "booking/booking_machine.hpp"

#include <algorithm>

#include "replication/assert.hpp"
#include "replication/mutant.hpp"
#include "replication/request.hpp"
#include "replication/sessions.hpp"

namespace breakwater::booking {

namespace {

bool guards_ownership() { return !mutant(Mutant::bookings_for_all); }
bool limits_holds() { return !mutant(Mutant::holds_uncounted); }
bool keeps_desks_from_barring() { return !mutant(Mutant::any_desk_bars); }
bool counts_listed_work() { return !mutant(Mutant::work_uncharged); }

Bytes class_key(const std::string& voyage, const std::string& suite_class) {
  return Writer().u8('b').u8('c').text(voyage).text(suite_class).take();
}

// The names that `open` asks for; empty when they are not well-formed.
std::vector<std::string> names_of(const Open& open) {
  if (!open.names.empty()) {
    std::set<std::string> distinct(open.names.begin(), open.names.end());
    return open.suites == 0 && distinct.size() == open.names.size() ? open.names : std::vector<std::string>{};
  }
  std::vector<std::string> names;
  if (open.suites > kMaxSuitesPerClass) return names;
  for (std::uint32_t i = 1; i <= open.suites; ++i) names.push_back(open.suite_class + "-" + std::to_string(i));
  if (!names.empty() && !is_name(names.back())) names.clear();  // the number made it too long
  return names;
}

template <class C>
constexpr bool kOnlyReads = C::kKind.effect == Effect::reads;
template <class C>
constexpr bool kBarsOthers = C::kKind.effect == Effect::bars_others;

static_assert(kMaxSuitesPerVoyage * kWorkPerSuiteListed <= kMaxExtraWork, "any voyage can be shown");
static_assert(kMaxSuitesPerClass * kWorkPerSuiteOpened <= kMaxExtraWork, "any class can be opened");
constexpr std::size_t kLineBytes = 2 * (4 + kMaxNameBytes) + 1 + 1 + 8;                     // of an encoded SuiteView
constexpr std::size_t kMostOtherBytes = 64 + (kMaxClassesNamed + 1) * (4 + kMaxNameBytes);  // of any other result
static_assert(kMaxExtraWork / kWorkPerSuiteListed * kLineBytes + kMaxCommandsPerRequest * kMostOtherBytes <=
                  kMaxCachedBytesPerClient,
              "the answer to one request fits in a session and in a frame");

Result unknown_suite(const Voyage& voyage) {
  ClassesView view{voyage.name(), {}, static_cast<std::uint32_t>(voyage.classes().size())};
  for (const auto& [name, position] : voyage.classes()) {
    if (view.classes.size() == kMaxClassesNamed) break;
    view.classes.push_back(name);
  }
  return {false, Reason::unknown_suite, std::move(view)};
}

}  // namespace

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
  const std::optional<Command> command = decode_command(bytes);
  if (!command) return {encode(refused(Reason::malformed))};
  const std::uint64_t work = extra_work(*command, context);
  if (work > context.extra_work_left) return {encode(refused(Reason::too_much_at_once))};
  return {encode(run(*command)), work};
}

std::uint64_t BookingMachine::extra_work(ByteView bytes, const CommandContext& context) const {
  const std::optional<Command> command = decode_command(bytes);
  return command ? extra_work(*command, context) : 0;
}

// A command that a quick check refuses costs no extra work.
std::uint64_t BookingMachine::extra_work(const Command& command, const CommandContext& context) const {
  if (!counts_listed_work()) return 0;
  if (const auto* const open = std::get_if<Open>(&command)) {
    const bool is_begun = context.role == ClientRole::operator_role && open->suites <= kMaxSuitesPerClass;
    return is_begun ? (open->suites + open->names.size()) * kWorkPerSuiteOpened : 0;
  }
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
    const bool only_asks = std::visit([]<class C>(const C&) { return kOnlyReads<C>; }, command);
    if (!only_asks) return refused(Reason::not_permitted);
  }
  return std::visit(
      [&]<class C>(const C& c) {
        if constexpr (kBarsOthers<C>) {
          if (context.role == ClientRole::desk && keeps_desks_from_barring()) return refused(Reason::not_permitted);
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
    inventory_.voyage(booking.voyage).vacate(booking.suite);
    end_hold(number, booking);
    booking.state = BookingState::expired;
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
  std::vector<std::string> names = names_of(open);
  if (names.empty()) return refused(Reason::malformed);
  if (const Voyage* const voyage = inventory_.find_voyage(open.voyage)) {
    const auto own = voyage->classes().find(open.suite_class);
    const bool clash = std::ranges::any_of(names, [&](const std::string& name) {
      const std::optional<SuiteIndex> suite = voyage->find_suite(name);
      return suite && (own == voyage->classes().end() || voyage->suite(*suite).suite_class != own->second);
    });
    if (clash) return refused(Reason::malformed);
    if (own != voyage->classes().end()) return refused(Reason::voyage_exists);
    if (voyage->size() + names.size() > kMaxSuitesPerVoyage) return refused(Reason::malformed);
  }
  std::ranges::sort(names, NaturalLess{});
  const bool added = inventory_.voyage(inventory_.find_or_add(open.voyage)).add_class(open.suite_class, names);
  BW_ASSERT(added);  // the names are distinct, and no class uses any of them
  changed_.insert(class_key(open.voyage, open.suite_class));
  return accepted(OpenView{open.voyage, open.suite_class, static_cast<std::uint32_t>(names.size())});
}

Result BookingMachine::on(const Reserve& reserve, const CommandContext& context) {
  Booking booking;
  booking.owner = context.client;
  return take(reserve.target, reserve.booking, reserve.guard, booking, context);
}

Result BookingMachine::on(const Hold& hold, const CommandContext& context) {
  if (hold.ttl_seconds == 0 || hold.ttl_seconds > context.rules.max_hold_seconds) return refused(Reason::malformed);
  Booking booking;
  booking.owner = context.client;
  booking.state = BookingState::held;
  booking.expires_us = context.now.value + hold.ttl_seconds * 1'000'000;
  return take(hold.target, hold.booking, hold.guard, booking, context);
}

// `booking` is the booking to create. Only its suite is still missing.
Result BookingMachine::take(const Target& target, BookingNumber number, const Guard& guard, Booking booking,
                            const CommandContext& context) {
  const std::optional<VoyageIndex> at = inventory_.find(target.voyage);
  if (!at) return refused(Reason::unknown_voyage);
  Voyage& voyage = inventory_.voyage(*at);
  std::optional<SuiteIndex> index;
  const SuiteClass* suite_class = nullptr;
  if (target.suite) {
    index = voyage.find_suite(*target.suite);
    if (!index) return unknown_suite(voyage);
  } else {
    suite_class = voyage.find_class(*target.suite_class);
    if (suite_class == nullptr) return unknown_suite(voyage);
  }
  const Booking* const known = bookings_.find(number);
  if (known != nullptr && known->state != BookingState::expired) return refused(Reason::booking_exists);
  if (suite_class != nullptr) {
    if (suite_class->free.empty()) return refused(Reason::sold_out);
    index = suite_class->suites[suite_class->free.lowest()];
  }
  if (voyage.suite(*index).booking) return refused(Reason::suite_taken);
  if (const Reason stale = control_.judge(guard, context.now); stale != Reason::none) return refused(stale);
  const bool is_held = booking.state == BookingState::held;
  if (is_held && limits_holds()) {
    const auto held = holds_of_.find(context.client);
    const std::uint64_t holds = held == holds_of_.end() ? 0 : held->second;
    if (holds >= context.rules.max_holds_per_client) return refused(Reason::too_many_holds);
  }
  booking.bucket = bucket_of(number);
  if (!spread_.has_room(booking.owner, booking.bucket)) return refused(Reason::crowded_number);
  if (known != nullptr) forget(number);
  spread_.add(booking.owner, booking.bucket);
  voyage.occupy(*index, number);
  booking.voyage = *at;
  booking.suite = *index;
  note_creation(number, bookings_[number] = booking);
  if (is_held) begin_hold(number, booking);
  BookingView view = view_of(number, booking);
  if (is_held) view.hold_expires_us = booking.expires_us;
  return accepted(std::move(view));
}

BookingView BookingMachine::view_of(BookingNumber number, const Booking& booking) const {
  return {number, inventory_.voyage(booking.voyage).name(), suite_of(booking).name, std::nullopt, std::nullopt};
}

// Returns the reason why the client may not confirm or cancel the booking, or Reason::none if it may.
Reason BookingMachine::judge_change(const Booking* booking, const Guard& guard, const CommandContext& context) const {
  if (booking == nullptr) return Reason::unknown_booking;
  const bool is_own = booking->owner == context.client || context.role == ClientRole::operator_role;
  if (!is_own && guards_ownership()) return Reason::not_permitted;
  if (booking->state == BookingState::expired) return Reason::hold_expired;
  return control_.judge(guard, context.now);
}

Result BookingMachine::on(const Confirm& confirm, const CommandContext& context) {
  Booking* const booking = bookings_.find(confirm.booking);
  if (const Reason reason = judge_change(booking, confirm.guard, context); reason != Reason::none) {
    return refused(reason);
  }
  if (booking->state == BookingState::held) end_hold(confirm.booking, *booking);
  if (booking->state != BookingState::confirmed) note_change(confirm.booking, *booking);
  booking->state = BookingState::confirmed;
  booking->expires_us = 0;
  return accepted(view_of(confirm.booking, *booking));
}

Result BookingMachine::on(const Cancel& cancel, const CommandContext& context) {
  const Booking* const booking = bookings_.find(cancel.booking);
  if (const Reason reason = judge_change(booking, cancel.guard, context); reason != Reason::none) {
    return refused(reason);
  }
  BookingView view = view_of(cancel.booking, *booking);
  inventory_.voyage(booking->voyage).vacate(booking->suite);
  forget(cancel.booking);
  return accepted(std::move(view));
}

Result BookingMachine::on(const Show& show, const CommandContext& context) const {
  if (show.voyage) return show_voyage(show, context.now);
  const Booking* const booking = bookings_.find(*show.booking);
  if (booking == nullptr) return refused(Reason::unknown_booking);
  if (is_over(*booking, context.now)) return refused(Reason::hold_expired);
  BookingView view = view_of(*show.booking, *booking);
  view.state = static_cast<SuiteState>(booking->state);
  if (booking->state == BookingState::held) view.hold_expires_us = booking->expires_us;
  return accepted(std::move(view));
}

Result BookingMachine::show_voyage(const Show& show, AgreedTime now) const {
  const Voyage* const voyage = inventory_.find_voyage(*show.voyage);
  if (voyage == nullptr) return refused(Reason::unknown_voyage);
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
  if (!suite.booking) return line;
  const Booking& booking = *bookings_.find(*suite.booking);
  if (is_over(booking, now)) return line;
  line.state = static_cast<SuiteState>(booking.state);
  line.booking = suite.booking;
  return line;
}

// Removes the record of a booking whose suite is already free. A booking that was created and removed between two
// checkpoints does not count as a change.
void BookingMachine::forget(BookingNumber number) {
  const Booking& booking = *bookings_.find(number);
  if (booking.state == BookingState::held) end_hold(number, booking);
  expired_.erase({booking.expires_us, number});
  if (booking.change != Change::none) --changes_;
  if (booking.change != Change::created) gone_.insert(number);
  spread_.remove(booking.owner, booking.bucket);
  bookings_.erase(number);
}

void BookingMachine::note_change(BookingNumber number, Booking& booking) {
  if (booking.change != Change::none) return;
  booking.change = Change::changed;
  noted_.push_back(number);
  ++changes_;
}

void BookingMachine::note_creation(BookingNumber number, Booking& booking) {
  constexpr std::size_t kNotedBesides = 16384;
  if (noted_.size() >= 2 * changes_ + kNotedBesides) sweep_noted();
  booking.change = gone_.erase(number) > 0 ? Change::changed : Change::created;
  noted_.push_back(number);
  ++changes_;
}

// Sorts `noted_`, and removes duplicates and the bookings that are unchanged or gone.
void BookingMachine::sweep_noted() {
  std::ranges::sort(noted_);
  const auto repeated = std::ranges::unique(noted_);
  noted_.erase(repeated.begin(), repeated.end());
  std::erase_if(noted_, [&](BookingNumber number) {
    const Booking* const booking = bookings_.find(number);
    return booking == nullptr || booking->change == Change::none;
  });
}

std::optional<BookingMachine::Glance> BookingMachine::glance_at(std::string_view name, std::size_t most,
                                                                AgreedTime now) const {
  if (inventory_.voyages().empty()) return std::nullopt;
  const auto last = static_cast<VoyageIndex>(inventory_.voyages().size() - 1);
  const Voyage& voyage = inventory_.voyage(inventory_.find(name).value_or(last));
  Glance glance{{voyage.name(), {}}, voyage.size()};
  for (const auto& [class_name, position] : voyage.classes()) {
    for (const SuiteIndex index : voyage.suite_class(position).suites) {
      if (glance.first.suites.size() == most) return glance;
      glance.first.suites.push_back(line_of(voyage, voyage.suite(index), now));
    }
  }
  return glance;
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
