#include "audit/rights.hpp"

#include <algorithm>

namespace breakwater::audit {

static_assert(std::variant_size_v<booking::Command> == 15, "a new command: tell note() who may send it");

std::uint64_t Rights::holds_of(ClientId client) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(bookings_, [&](const auto& entry) {
    return entry.second.owner == client && entry.second.held_until_us > now_.value;
  }));
}

std::optional<std::string> Rights::note(const Asker& asker, const booking::Command& command,
                                        const booking::Result& result) {
  if (!result.accepted) return std::nullopt;
  const std::string who = "client " + std::to_string(asker.client.value);
  const std::string_view kind = kind_of(command);
  const bool bars_others = std::holds_alternative<booking::JobView>(result.view) ||
                           std::holds_alternative<booking::ShardView>(result.view) ||
                           std::holds_alternative<booking::EpochView>(result.view);
  if (bars_others) {
    const bool only_asks = kind == "show" || kind == "check-fence";
    if (only_asks || asker.role != ClientRole::desk) return std::nullopt;
    return who + ", a desk, was allowed to " + std::string(kind);
  }
  const auto* const view = std::get_if<booking::BookingView>(&result.view);
  if (view == nullptr || kind == "show") return std::nullopt;

  const std::string what = " booking " + std::to_string(view->booking);
  if (kind == "reserve" || kind == "hold") {
    bookings_[view->booking] = {asker.client, view->hold_expires_us.value_or(0)};
    if (kind == "reserve") return std::nullopt;
    if (*view->hold_expires_us > now_.value + rules_.max_hold_seconds * 1'000'000)
      return who + " got too long a hold for" + what;
    if (holds_of(asker.client) > rules_.max_holds_per_client) return who + " holds too many suites with" + what;
    return std::nullopt;
  }
  const auto known = bookings_.find(view->booking);
  const bool is_own = known != bookings_.end() && known->second.owner == asker.client;
  if (kind == "cancel") bookings_.erase(view->booking);
  else if (kind == "confirm" && known != bookings_.end()) known->second.held_until_us = 0;
  if (is_own || asker.role == ClientRole::operator_role) return std::nullopt;
  return who + " was allowed to " + std::string(kind) + what + ", which another client made";
}

}  // namespace breakwater::audit
