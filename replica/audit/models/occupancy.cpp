#include "replica/audit/models/occupancy.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "booking/names.hpp"

namespace breakwater::audit {

static_assert(std::variant_size_v<booking::Command> == 22, "a new command: tell note() what it does to a suite");

// Holds end in the order of their time, and then of their number. That order says which waiter gets which suite.
void OccupancyModel::at_time(AgreedTime now) {
  std::set<std::pair<std::uint64_t, booking::BookingNumber>> over;
  for (const auto& [booking, expires_us] : hold_expires_us_) {
    if (expires_us <= now.value) over.emplace(expires_us, booking);
  }
  for (const auto& [expires_us, booking] : over) free(booking);
}

void OccupancyModel::free(booking::BookingNumber booking) {
  hold_expires_us_.erase(booking);
  if (const auto waits = waits_for_.extract(booking)) std::erase(waitlists_[waits.mapped()], booking);
  const auto suite = suite_of_.extract(booking);
  if (!suite) return;
  const auto occupant = occupied_.find(suite.mapped());
  if (occupant == occupied_.end() || occupant->second != booking) return;
  if (on_change) on_change(suite.mapped(), booking, false);
  occupied_.erase(occupant);
  offer(suite.mapped());
}

std::optional<DoubleSale> OccupancyModel::take(const booking::BookingView& view) {
  const SuiteId suite{view.voyage, view.suite};
  const auto [occupant, was_free] = occupied_.emplace(suite, view.booking);
  if (!was_free && occupant->second != view.booking) return DoubleSale{suite, {occupant->second, view.booking}};
  if (was_free && on_change) on_change(suite, view.booking, true);
  suite_of_[view.booking] = suite;
  if (view.hold_expires_us) hold_expires_us_[view.booking] = *view.hold_expires_us;
  return std::nullopt;
}

void OccupancyModel::offer(const SuiteId& suite) {
  if (waits_for_.empty() || !class_of_.contains(suite) || closed_.contains(suite) || occupied_.contains(suite)) return;
  std::deque<booking::BookingNumber>& waitlist = waitlists_[{suite.voyage, class_of_.at(suite)}];
  if (waitlist.empty()) return;
  waits_for_.erase(waitlist.front());
  take({waitlist.front(), suite.voyage, suite.suite, {}, {}});
  waitlist.pop_front();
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
  for (auto next = occupied_.lower_bound({voyage, ""}); next != occupied_.end() && next->first.voyage == voyage;)
    free((next++)->second);
}

std::optional<DoubleSale> OccupancyModel::note(const booking::Command& command, const booking::Result& result) {
  using namespace booking;
  if (!result.accepted) return std::nullopt;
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
  } else if (const auto* party = std::get_if<PartyView>(&result.view)) {
    std::optional<DoubleSale> twice;
    for (const BookingView& member : party->bookings) {
      if (auto sale = take(member)) twice = std::move(sale);
    }
    return twice;
  } else if (const auto* waits = std::get_if<WaitView>(&result.view)) {
    if (std::holds_alternative<Cancel>(command)) free(waits->booking);
    if (!std::holds_alternative<Wait>(command)) return std::nullopt;
    waitlists_[waits_for_[waits->booking] = {waits->voyage, waits->suite_class}].push_back(waits->booking);
  } else if (const auto* view = std::get_if<BookingView>(&result.view)) {
    return note_booking(command, *view);
  }
  return std::nullopt;
}

std::optional<DoubleSale> OccupancyModel::note_booking(const booking::Command& command, booking::BookingView view) {
  using namespace booking;
  if (waits_for_.contains(view.booking)) return take(view);  // it was served out of turn
  if (std::holds_alternative<Show>(command)) return std::nullopt;
  if (std::holds_alternative<Cancel>(command)) {
    free(view.booking);
  } else if (std::holds_alternative<Confirm>(command)) {
    hold_expires_us_.erase(view.booking);
  } else {
    const auto old = std::holds_alternative<ChangeSuite>(command) ? suite_of_.find(view.booking) : suite_of_.end();
    if (old != suite_of_.end() && old->second != SuiteId{view.voyage, view.suite}) {
      if (hold_expires_us_.contains(view.booking)) view.hold_expires_us = hold_expires_us_.at(view.booking);
      free(view.booking);
    }
    return take(view);
  }
  return std::nullopt;
}

}  // namespace breakwater::audit
