#include "audit/occupancy.hpp"

namespace breakwater::audit {

static_assert(std::variant_size_v<booking::Command> == 15, "a new command: tell note() what it does to a suite");

void Occupancy::at_time(AgreedTime now) {
  std::vector<booking::BookingNumber> over;
  for (const auto& [booking, expires_us] : hold_expires_us_) {
    if (expires_us <= now.value) over.push_back(booking);
  }
  for (const booking::BookingNumber booking : over) free(booking);
}

void Occupancy::free(booking::BookingNumber booking) {
  hold_expires_us_.erase(booking);
  const auto suite = suite_of_.find(booking);
  if (suite == suite_of_.end()) return;
  const auto occupant = occupied_.find(suite->second);
  if (occupant != occupied_.end() && occupant->second == booking) {
    if (on_change) on_change(suite->second, booking, false);
    occupied_.erase(occupant);
  }
  suite_of_.erase(suite);
}

std::optional<DoubleSale> Occupancy::note(const booking::Command& command, const booking::Result& result) {
  const auto* view = std::get_if<booking::BookingView>(&result.view);
  if (!result.accepted || view == nullptr) return std::nullopt;
  if (std::holds_alternative<booking::Cancel>(command)) {
    free(view->booking);
  } else if (std::holds_alternative<booking::Confirm>(command)) {
    hold_expires_us_.erase(view->booking);
  } else if (!std::holds_alternative<booking::Show>(command)) {
    const SuiteId suite{view->voyage, view->suite};
    const auto [occupant, was_free] = occupied_.emplace(suite, view->booking);
    if (!was_free && occupant->second != view->booking) return DoubleSale{suite, {occupant->second, view->booking}};
    if (was_free && on_change) on_change(suite, view->booking, true);
    suite_of_[view->booking] = suite;
    if (view->hold_expires_us) hold_expires_us_[view->booking] = *view->hold_expires_us;
  }
  return std::nullopt;
}

}  // namespace breakwater::audit
