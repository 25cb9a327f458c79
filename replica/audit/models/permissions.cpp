#include "replica/audit/models/permissions.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "booking/command_kind.hpp"
#include "booking/limits.hpp"

namespace breakwater::audit {

static_assert(std::variant_size_v<booking::Command> == 22, "a new command: tell note() who may send it");

std::uint64_t PermissionModel::holds_of(ClientId client) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(bookings_, [&](const auto& entry) {
    return entry.second.owner == client && entry.second.held_until_us > now_.value;
  }));
}

std::optional<std::string> PermissionModel::note(const Caller& caller, const booking::Command& command,
                                                 const booking::Result& result) {
  if (!result.accepted) return std::nullopt;
  const std::string who = fmt::format("client {}", caller.client.value);
  const std::string_view kind = kind_of(command);
  const bool bars_others = std::holds_alternative<booking::JobView>(result.view) ||
                           std::holds_alternative<booking::ShardView>(result.view) ||
                           std::holds_alternative<booking::EpochView>(result.view);
  if (bars_others) {
    const bool only_asks = kind == "show" || kind == "check-fence";
    if (only_asks || caller.role != ClientRole::writer) return std::nullopt;
    return fmt::format("{}, a desk, was allowed to {}", who, kind);
  }
  const bool is_for_operators = kind == "open" || kind == "extend" || kind.contains("close") || kind == "reopen-suite";
  if (is_for_operators && caller.role != ClientRole::operator_role)
    return fmt::format("{} was allowed to {}", who, kind);
  if (const auto* close = std::get_if<booking::CloseSuite>(&command)) closed_.emplace(close->voyage, close->suite);
  if (const auto* reopen = std::get_if<booking::ReopenSuite>(&command)) closed_.erase({reopen->voyage, reopen->suite});
  if (const auto* end = std::get_if<booking::CloseVoyage>(&command)) {
    closed_.emplace(end->voyage, "");
    std::erase_if(bookings_, [&](const auto& entry) { return entry.second.voyage == end->voyage; });
  }
  if (kind == "show") return std::nullopt;
  std::vector<booking::BookingView> views;
  if (const auto* party = std::get_if<booking::PartyView>(&result.view)) views = party->bookings;
  if (const auto* one = std::get_if<booking::BookingView>(&result.view)) views = {*one};
  if (const auto* waits = std::get_if<booking::WaitView>(&result.view))
    views = {{waits->booking, waits->voyage, "", {}, {}}};
  if (const auto* party = std::get_if<booking::Party>(&command);
      party != nullptr && party->bookings.size() != views.size())
    return fmt::format("{} got only a part of a party", who);
  const bool makes = kind == "reserve" || kind == "hold" || kind == "party" || kind == "wait";
  for (const booking::BookingView& view : views) {
    if (const auto wrong = makes ? note_new(caller, view) : note_change(caller, kind, view))
      return fmt::format("{}{} booking {}", who, *wrong, view.booking);
  }
  return std::nullopt;
}

std::optional<std::string> PermissionModel::note_new(const Caller& caller, const booking::BookingView& view) {
  bookings_[view.booking] = {caller.client, view.hold_expires_us.value_or(0), view.voyage};
  if (closed_.contains({view.voyage, view.suite}) || closed_.contains({view.voyage, ""}))
    return " got a closed suite for";
  if (!view.hold_expires_us) return std::nullopt;
  if (*view.hold_expires_us > now_.value + rules_.get(booking::kMaxHoldSeconds) * 1'000'000)
    return " got too long a hold for";
  if (holds_of(caller.client) > rules_.get(booking::kMaxHoldsPerClient)) return " holds too many suites with";
  return std::nullopt;
}

std::optional<std::string> PermissionModel::note_change(const Caller& caller, std::string_view kind,
                                                        const booking::BookingView& view) {
  const auto known = bookings_.find(view.booking);
  const bool is_own = known != bookings_.end() && known->second.owner == caller.client;
  if (known != bookings_.end()) known->second.voyage = view.voyage;
  if (kind == "confirm" && known != bookings_.end()) known->second.held_until_us = 0;
  if (kind == "cancel") bookings_.erase(view.booking);
  if (is_own || caller.role == ClientRole::operator_role) return std::nullopt;
  return fmt::format(" was allowed to {} another client's", kind);
}

}  // namespace breakwater::audit
