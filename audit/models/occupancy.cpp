#include "audit/models/occupancy.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "booking/names.hpp"

namespace breakwater::audit {

static_assert(std::variant_size_v<booking::Command> == 23, "a new command: tell note() what it does to a suite");

void OccupancyModel::inherit(const booking::Event& event) {
  using Type = booking::Event::Type;
  const std::string& voyage = event.voyages.front();
  if (event.type == Type::opened) {
    add_suites({voyage, event.suite_class}, 0, event.suites);
  } else if (event.type == Type::suite_closed) {
    closed_.insert({voyage, event.suite});
  } else if (event.booking && event.type == Type::waitlisted) {
    waitlists_[waits_for_[*event.booking] = {voyage, event.suite_class}].push_back(*event.booking);
  } else if (event.booking) {
    booking::BookingView view{*event.booking, event.voyages, event.suite, {}, {}};
    if (event.type == Type::held) view.hold_expires_us = event.hold_expires_us;
    take(view);
  }
}

// Holds end in the order of their time, and then of their id. That order says which waiter gets which suite.
void OccupancyModel::at_time(AgreedTime now) {
  while (!holds_.empty() && holds_.begin()->first <= now.value) free(booking::BookingId(holds_.begin()->second));
}

void OccupancyModel::end_hold(const booking::BookingId& booking) {
  if (const auto hold = hold_expires_us_.extract(booking)) holds_.erase({hold.mapped(), booking});
}

void OccupancyModel::free(const booking::BookingId& booking) {
  end_hold(booking);
  if (const auto waits = waits_for_.extract(booking)) std::erase(waitlists_[waits.mapped()], booking);
  const auto suites = suites_of_.extract(booking);
  if (!suites) return;
  for (const SuiteId& suite : suites.mapped()) vacate(suite);
}

const booking::BookingId* OccupancyModel::occupant_of(const SuiteId& suite) const {
  const auto voyage = occupied_.find(suite.voyage);
  if (voyage == occupied_.end()) return nullptr;
  const auto occupant = voyage->second.find(suite.suite);
  return occupant == voyage->second.end() ? nullptr : &occupant->second;
}

void OccupancyModel::vacate(const SuiteId& suite) {
  const auto occupant = occupied_.at(suite.voyage).extract(suite.suite);
  if (on_change) on_change(suite, occupant.mapped(), false);
  offer(suite);
}

std::vector<DoubleSale> OccupancyModel::double_sales_of(const booking::BookingView& view) const {
  std::vector<DoubleSale> twice;
  for (const std::string& voyage : view.voyages) {
    const booking::BookingId* const occupant = occupant_of({voyage, view.suite});
    if (occupant != nullptr && *occupant != view.booking)
      twice.push_back({{voyage, view.suite}, {*occupant, view.booking}});
  }
  return twice;
}

// The booking gets the suite on each voyage on which no other booking has it, and gives back any other suite.
std::vector<DoubleSale> OccupancyModel::take(const booking::BookingView& view) {
  std::vector<SuiteId> suites;
  for (const std::string& voyage : view.voyages) {
    const auto [occupant, was_free] = occupied_[voyage].try_emplace(view.suite, view.booking);
    if (was_free && on_change) on_change({voyage, view.suite}, view.booking, true);
    if (occupant->second == view.booking) suites.push_back({voyage, view.suite});
  }
  if (view.hold_expires_us) {
    end_hold(view.booking);
    holds_.emplace(hold_expires_us_[view.booking] = *view.hold_expires_us, view.booking);
  }
  for (const SuiteId& old : std::exchange(suites_of_[view.booking], suites)) {
    if (std::ranges::count(suites, old) == 0) vacate(old);
  }
  return suites.size() == view.voyages.size() ? std::vector<DoubleSale>() : double_sales_of(view);
}

void OccupancyModel::offer(const SuiteId& suite) {
  if (waits_for_.empty() || !class_of_.contains(suite) || closed_.contains(suite) || occupant_of(suite) != nullptr)
    return;
  std::deque<booking::BookingId>& waitlist = waitlists_[{suite.voyage, class_of_.at(suite)}];
  if (waitlist.empty()) return;
  waits_for_.erase(waitlist.front());
  const booking::BookingView served{waitlist.front(), {suite.voyage}, suite.suite, {}, {}};
  waitlist.pop_front();
  take(served);
}

void OccupancyModel::add_suites(const ClassId& suite_class, std::uint32_t count, std::vector<std::string> names) {
  for (std::uint32_t i = 1; i <= count; ++i) names.push_back(fmt::format("{}-{}", suite_class.second, i));
  std::ranges::sort(names, booking::NaturalLess{});
  for (const std::string& name : names) {
    if (class_of_.emplace(SuiteId{suite_class.first, name}, suite_class.second).second)
      offer({suite_class.first, name});
  }
}

void OccupancyModel::close_voyage(const std::string& voyage) {
  const auto erase_suites = [&](auto& suites) {
    suites.erase(suites.lower_bound({voyage, ""}), suites.lower_bound({voyage + '\0', ""}));
  };
  erase_suites(class_of_);
  erase_suites(closed_);
  erase_suites(waitlists_);
  std::erase_if(waits_for_, [&](const auto& entry) { return entry.second.first == voyage; });
  for (const auto& [name, booking] : std::map(occupied_[voyage].begin(), occupied_[voyage].end())) {
    const SuiteId suite{voyage, name};
    std::erase(suites_of_.at(booking), suite);
    vacate(suite);
    if (suites_of_.at(booking).empty()) free(booking);
  }
  occupied_.erase(voyage);
}

std::vector<DoubleSale> OccupancyModel::note(const booking::Command& command, const booking::Result& result) {
  using namespace booking;
  if (const auto* view = std::get_if<BookingView>(&result.view)) return note_booking(command, result.accepted, *view);
  std::vector<DoubleSale> twice;
  if (const auto* party = std::get_if<PartyView>(&result.view)) {
    for (const BookingView& member : party->bookings)
      std::ranges::move(note_booking(command, result.accepted, member), std::back_inserter(twice));
  }
  if (!result.accepted) return twice;
  if (const auto* open = std::get_if<Open>(&command)) {
    add_suites({open->voyage, open->suite_class}, open->suites, open->names);
  } else if (const auto* extend = std::get_if<Extend>(&command)) {
    add_suites({extend->voyage, extend->suite_class}, extend->suites, extend->names);
  } else if (const auto* close = std::get_if<CloseSuite>(&command)) {
    closed_.insert({close->voyage, close->suite});
  } else if (const auto* reopen = std::get_if<ReopenSuite>(&command)) {
    closed_.erase({reopen->voyage, reopen->suite});
    offer({reopen->voyage, reopen->suite});
  } else if (const auto* end = std::get_if<CloseVoyage>(&command)) {
    close_voyage(end->voyage);
  } else if (const auto* waits = std::get_if<WaitView>(&result.view)) {
    if (std::holds_alternative<Cancel>(command)) free(waits->booking);
    if (std::holds_alternative<Wait>(command))
      waitlists_[waits_for_[waits->booking] = {waits->voyage, waits->suite_class}].push_back(waits->booking);
  }
  return twice;
}

std::vector<DoubleSale> OccupancyModel::note_booking(const booking::Command& command, bool is_accepted,
                                                     const booking::BookingView& view) {
  using namespace booking;
  if (waits_for_.contains(view.booking)) return take(view);  // it was served out of turn
  // A refusal sells nothing, but the booking that it shows tells a customer that the suite is theirs.
  if (!is_accepted) return double_sales_of(view);
  if (std::holds_alternative<Cancel>(command)) free(view.booking);
  else if (std::holds_alternative<Confirm>(command)) end_hold(view.booking);
  else if (!std::holds_alternative<Show>(command)) return take(view);
  return {};
}

}  // namespace breakwater::audit
