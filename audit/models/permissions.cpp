// The audit's model of permissions. note_new() and note_known() return the WORDS of "CLIENT WORDS booking ID".
#include "audit/models/permissions.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "booking/command_kind.hpp"
#include "booking/limits.hpp"

namespace breakwater::audit {

static_assert(std::variant_size_v<booking::Command> == 23, "a new command: tell note() who may send it");

namespace {

// Returns the bookings that a result shows. A booking on a waitlist has an empty suite.
std::vector<booking::BookingView> bookings_in(const booking::Result& result) {
  if (const auto* party = std::get_if<booking::PartyView>(&result.view)) return party->bookings;
  if (const auto* one = std::get_if<booking::BookingView>(&result.view)) return {*one};
  if (const auto* waits = std::get_if<booking::WaitView>(&result.view))
    return {{waits->booking, {waits->voyage}, "", waits->suite_class, waits->owner}};
  return {};
}

// What a command asks for each of its bookings. Empty if it asks for no suite.
std::vector<booking::Target> targets_of(const booking::Command& command) {
  using namespace booking;
  if (const auto* reserve = std::get_if<Reserve>(&command)) return {reserve->target};
  if (const auto* hold = std::get_if<Hold>(&command)) return {hold->target};
  if (const auto* wait = std::get_if<Wait>(&command)) return {{{wait->voyage}, std::nullopt, wait->suite_class}};
  if (const auto* change = std::get_if<ChangeSuite>(&command))
    return {{change->voyages, change->suite, change->suite_class}};
  std::vector<Target> targets;
  if (const auto* party = std::get_if<Party>(&command)) {
    targets.assign(party->bookings.size(), {party->voyages, std::nullopt, party->suite_class});
    for (std::size_t i = 0; i < party->suites.size(); ++i) targets[i].suite = party->suites[i];
  }
  return targets;
}

bool is_as_asked(const booking::Target& target, const booking::BookingView& view) {
  return (target.voyages.empty() || std::ranges::is_permutation(target.voyages, view.voyages)) &&
         (target.suite ? target.suite == view.suite : target.suite_class == view.suite_class);
}

}  // namespace

std::uint64_t PermissionModel::holds_of(ClientId client) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(bookings_, [&](const auto& entry) {
    return entry.second.owner == client && entry.second.held_until_us > now_.value;
  }));
}

bool PermissionModel::is_too_long(const booking::BookingView& hold) const {
  return hold.hold_expires_us > now_.value + settings_.get(booking::kMaxHoldSeconds) * 1'000'000;
}

std::optional<std::string> PermissionModel::note(const Caller& caller, const booking::Command& command,
                                                 const booking::Result& result) {
  const std::string who = fmt::format("client {}", caller.client.value);
  const std::string_view kind = kind_of(command);
  const std::vector<booking::BookingView> views = bookings_in(result);
  if (!result.accepted && views.empty()) return std::nullopt;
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
  note_inventory(command);
  const std::vector<booking::Target> targets = targets_of(command);
  if (!targets.empty() && !std::ranges::equal(targets, views, is_as_asked))
    return fmt::format("{} got a result that does not match its command {}", who, kind);
  const bool makes = result.accepted && !targets.empty() && kind != "change";
  for (const booking::BookingView& view : views) {
    const auto wrong = makes ? note_new(caller, guard_of(command), view) : note_known(caller, command, result, view);
    if (wrong) return fmt::format("{} {} booking {}", who, *wrong, view.booking);
  }
  return std::nullopt;
}

void PermissionModel::note_inventory(const booking::Command& command) {
  if (const auto* close = std::get_if<booking::CloseSuite>(&command)) closed_.emplace(close->voyage, close->suite);
  if (const auto* reopen = std::get_if<booking::ReopenSuite>(&command)) closed_.erase({reopen->voyage, reopen->suite});
  if (const auto* end = std::get_if<booking::CloseVoyage>(&command)) {
    closed_.emplace(end->voyage, "");
    for (auto& [id, known] : bookings_) std::erase(known.voyages, end->voyage);
    std::erase_if(bookings_, [](const auto& entry) { return entry.second.voyages.empty(); });
  }
}

std::optional<std::string> PermissionModel::note_new(const Caller& caller, const booking::Guard& guard,
                                                     const booking::BookingView& view) {
  bookings_[view.booking] = {caller.client, view.hold_expires_us.value_or(0), view.voyages};
  if (view.owner != caller.client) return "is not named as the owner of its new";
  for (const std::string& voyage : view.voyages) {
    if (closed_.contains({voyage, view.suite}) || closed_.contains({voyage, ""})) return "got a closed suite for";
  }
  const auto tombstone = tombstones_.find({caller.client, view.booking});
  if (guard.unless_cancelled && tombstone != tombstones_.end() && tombstone->second > now_.value)
    return "brought back the cancelled";
  if (!view.hold_expires_us) return std::nullopt;
  if (is_too_long(view)) return "got too long a hold for";
  if (holds_of(caller.client) > settings_.get(booking::kMaxHoldsPerClient)) return "holds too many suites with";
  return std::nullopt;
}

std::optional<std::string> PermissionModel::note_known(const Caller& caller, const booking::Command& command,
                                                       const booking::Result& result,
                                                       const booking::BookingView& view) {
  const auto found = bookings_.find(view.booking);
  if (found == bookings_.end()) return "was shown the unknown";
  const Booking before = found->second;
  const std::string_view kind = kind_of(command);
  if (view.owner != before.owner) return "was told a wrong owner of";
  if (kind != "change" && !std::ranges::is_permutation(view.voyages, before.voyages))
    return "was told wrong voyages of";
  if (kind == "show") return std::nullopt;
  if (!result.accepted) {
    if (before.owner == caller.client) return std::nullopt;
    return "was told that it has another client's";
  }
  found->second.voyages = view.voyages;
  if (kind == "confirm" || kind == "prolong") found->second.held_until_us = view.hold_expires_us.value_or(0);
  if (const auto* cancel = std::get_if<booking::Cancel>(&command)) {
    bookings_.erase(found);
    if (cancel->tombstone)
      tombstones_[{before.owner, view.booking}] = now_.value + settings_.get(kIdempotencyWindow) * 1'000'000;
  }
  if (before.owner != caller.client && caller.role != ClientRole::operator_role)
    return fmt::format("was allowed to {} another client's", kind);
  if (kind != "prolong") return std::nullopt;
  if (before.held_until_us <= now_.value) return "prolonged what is not a hold:";
  if (view.hold_expires_us < before.held_until_us) return "shortened the hold of";
  if (is_too_long(view)) return "got too long a hold for";
  return std::nullopt;
}

}  // namespace breakwater::audit
