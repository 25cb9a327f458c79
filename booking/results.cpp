// Encodes and decodes booking results: a flag (accepted), the reason, the view's number, then the view's fields in the
// order of their declaration.
#include "booking/results.hpp"

#include <algorithm>

#include "booking/fields.hpp"

namespace breakwater::booking {

namespace {

// The index of the view in Result::view.
enum class View : std::uint8_t {
  none = 0,
  open = 1,
  booking = 2,
  voyage = 3,
  shard = 4,
  job = 5,
  epoch = 6,
  classes = 7,
  party = 8,
  wait = 9,
  closed = 10,
  split = 11
};

template <class E>
E get_enum(Reader& in, std::size_t count) {
  const std::uint8_t value = in.u8();
  if (value >= count) in.fail();
  return value < count ? static_cast<E>(value) : E{};
}

Writer& put_each(Writer& out, const auto&... names) {
  (put_name(out, names), ...);
  return out;
}

void put(Writer&, std::monostate) {}

void put(Writer& out, const OpenView& view) { put_each(out, view.voyage, view.suite_class).u32(view.suites); }

void put(Writer& out, const BookingView& view) {
  put_names(put_name(out, view.booking), view.voyages);
  put_each(out, view.suite, view.suite_class).u32(view.owner.value).u8(static_cast<std::uint8_t>(view.state));
  put_optional(out, view.hold_expires_us);
}

void put(Writer& out, const VoyageView& view) {
  put_name(out, view.voyage).u32(static_cast<std::uint32_t>(view.suites.size()));
  for (const SuiteView& suite : view.suites) {
    put_each(out, suite.suite, suite.suite_class).u8(static_cast<std::uint8_t>(suite.state));
    put_optional(out, suite.booking);
  }
  out.u8(view.has_more ? 1 : 0);
}

void put(Writer& out, const ShardView& view) {
  put_name(out, view.shard);
  put_optional(out, view.owner);
  out.u64(view.epoch);
}

void put(Writer& out, const JobView& view) {
  put_name(out, view.job).u64(view.token).u8(view.lease ? 1 : 0);
  if (view.lease) put_name(out, view.lease->candidate).u64(view.lease->expires_us);
}

void put(Writer& out, const EpochView& view) { out.u64(view.epoch); }

void put(Writer& out, const ClassesView& view) { put_names(put_name(out, view.voyage).u32(view.count), view.classes); }

void put(Writer& out, const PartyView& view) {
  out.u32(static_cast<std::uint32_t>(view.bookings.size()));
  for (const BookingView& booking : view.bookings) put(out, booking);
}

void put(Writer& out, const WaitView& view) {
  put_each(out, view.booking, view.voyage, view.suite_class).u32(view.owner.value).u32(view.place);
}

void put(Writer& out, const ClosedView& view) { put_name(out, view.voyage).u32(view.bookings); }

void put(Writer& out, const SplitView& view) {
  out.u32(static_cast<std::uint32_t>(view.parts.size()));
  for (const SplitView::Part& part : view.parts) put_names(put_each(out, part.booking, part.suite), part.voyages);
  out.u8(view.is_fewest ? 1 : 0);
}

SplitView get_split_view(Reader& in) {
  SplitView view;
  view.parts.resize(in.count(kMaxPartySize * kMaxVoyagesPerBooking, 7));
  for (SplitView::Part& part : view.parts) {
    part = {get_name(in), get_name(in), get_names(in, kMaxVoyagesPerBooking)};
    if (part.voyages.empty()) in.fail();
  }
  view.is_fewest = in.flag();
  return view;
}

BookingView get_booking_view(Reader& in) {
  BookingView view;
  view.booking = get_name(in);
  view.voyages = get_names(in, kMaxVoyagesPerBooking);
  if (view.voyages.empty()) in.fail();
  view.suite = get_name(in);
  view.suite_class = get_name(in);
  view.owner = ClientId(in.u32());
  view.state = get_enum<SuiteState>(in, kSuiteStateCount);
  view.hold_expires_us = get_optional_u64(in);
  return view;
}

PartyView get_party_view(Reader& in) {
  PartyView view;
  view.bookings.resize(in.count(kMaxPartySize, 15));
  for (BookingView& booking : view.bookings) booking = get_booking_view(in);
  return view;
}

VoyageView get_voyage_view(Reader& in) {
  VoyageView view;
  view.voyage = get_name(in);
  const std::uint32_t count = in.count(kMaxSuitesPerVoyage, 6);
  for (std::uint32_t i = 0; i < count && !in.failed(); ++i) {
    view.suites.push_back(
        {get_name(in), get_name(in), get_enum<SuiteState>(in, kSuiteStateCount), get_optional_name(in)});
  }
  view.has_more = get_enum<bool>(in, view.suites.empty() ? 1 : 2);
  return view;
}

ShardView get_shard_view(Reader& in) {
  ShardView view{get_name(in), get_optional_name(in), in.u64()};
  if (view.owner.has_value() != (view.epoch > 0)) in.fail();
  return view;
}

JobView get_job_view(Reader& in) {
  JobView view{get_name(in), in.u64(), std::nullopt};
  if (in.flag()) view.lease = LeaseView{get_name(in), in.u64()};
  if (view.lease && view.token == 0) in.fail();
  return view;
}

ClassesView get_classes_view(Reader& in) {
  ClassesView view;
  view.voyage = get_name(in);
  view.count = in.u32();
  view.classes = get_names(in, kMaxClassesNamed);
  return view;
}

}  // namespace

Bytes encode(const Result& result) {
  Writer out;
  out.u8(result.accepted ? 1 : 0).u8(static_cast<std::uint8_t>(result.reason));
  out.u8(static_cast<std::uint8_t>(result.view.index()));
  std::visit([&](const auto& view) { put(out, view); }, result.view);
  return out.take();
}

std::optional<Result> decode_result(ByteView bytes) {
  Reader in(bytes);
  Result result;
  result.accepted = in.flag();
  result.reason = get_enum<Reason>(in, kReasonCount);
  switch (static_cast<View>(in.u8())) {
    case View::none: break;
    case View::open: result.view = OpenView{get_name(in), get_name(in), in.u32()}; break;
    case View::booking: result.view = get_booking_view(in); break;
    case View::voyage: result.view = get_voyage_view(in); break;
    case View::shard: result.view = get_shard_view(in); break;
    case View::job: result.view = get_job_view(in); break;
    case View::epoch: result.view = EpochView{in.u64()}; break;
    case View::classes: result.view = get_classes_view(in); break;
    case View::party: result.view = get_party_view(in); break;
    case View::wait:
      result.view = WaitView{get_name(in), get_name(in), get_name(in), ClientId(in.u32()), in.u32()};
      break;
    case View::closed: result.view = ClosedView{get_name(in), in.u32()}; break;
    case View::split: result.view = get_split_view(in); break;
    default: in.fail();
  }
  if (result.accepted != (result.reason == Reason::none)) in.fail();
  if (std::holds_alternative<ClassesView>(result.view) && result.reason != Reason::unknown_suite) in.fail();
  if (std::holds_alternative<SplitView>(result.view) && result.reason != Reason::no_single_suite) in.fail();
  if (!in.finished()) return std::nullopt;
  return result;
}

namespace {

const VoyageView* list_in(const std::optional<Result>& result) {
  return result ? std::get_if<VoyageView>(&result->view) : nullptr;
}

// Sorted.
std::vector<BookingId> bookings_in(const VoyageView& list) {
  std::vector<BookingId> bookings;
  for (const SuiteView& suite : list.suites) {
    if (suite.booking) bookings.push_back(*suite.booking);
  }
  std::ranges::sort(bookings);
  return bookings;
}

}  // namespace

std::optional<Result> join_pages(Show show, const AskForPage& ask) {
  std::vector<SuiteView> suites;
  for (;;) {
    std::optional<Result> result = ask(show);
    if (result && result->reason == Reason::too_much_at_once) continue;
    auto* const page = result ? std::get_if<VoyageView>(&result->view) : nullptr;
    if (page == nullptr) return result;
    std::ranges::move(page->suites, std::back_inserter(suites));
    if (suites.size() > kMaxSuitesPerVoyage) return std::nullopt;  // only from a Raft leader that lies
    if (!page->has_more) {
      page->suites = std::move(suites);
      return result;
    }
    show.after = suites.back().suite;
  }
}

// Each page is read at its own slot, so a pass can meet a booking that moves twice, or miss it. A pass counts if it has
// no booking twice, and lacks none that both its neighbours have. Sales and cancellations never spoil a pass.
std::optional<Result> show_all_pages(const Show& show, const AskForPage& ask) {
  std::optional<Result> pass = join_pages(show, ask), candidate;
  if (list_in(pass) == nullptr || list_in(pass)->suites.size() <= kSuitesPerPage) return pass;

  for (std::vector<BookingId> before = bookings_in(*list_in(pass)), missing;;) {
    pass = join_pages(show, ask);
    if (list_in(pass) == nullptr) return pass;
    std::vector<BookingId> now = bookings_in(*list_in(pass));
    const auto is_back = [&](const BookingId& id) { return std::ranges::binary_search(now, id); };
    if (candidate && std::ranges::none_of(missing, is_back)) return candidate;

    before.erase(std::ranges::unique(before).begin(), before.end());
    missing.clear();
    std::ranges::set_difference(before, now, std::back_inserter(missing));
    const bool has_none_twice = std::ranges::adjacent_find(now) == now.end();
    if (has_none_twice && missing.empty()) return pass;
    candidate = has_none_twice ? std::move(pass) : std::nullopt;
    before = std::move(now);
  }
}

}  // namespace breakwater::booking
