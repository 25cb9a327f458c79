// Helps the service to build results, the decoder to check them, and callers to join the pages of a list.
#pragma once

#include <functional>
#include <utility>

#include "breakwater/booking.hpp"

namespace breakwater::booking {

inline constexpr std::size_t kReasonCount = 28, kSuiteStateCount = 5;
inline constexpr std::size_t kMaxClassesNamed = 16;  // in a ClassesView

inline Result refused(Reason reason) { return {false, reason, {}}; }
inline Result accepted(decltype(Result::view) view) { return {true, Reason::none, std::move(view)}; }

// Returns the client that owns the bookings in `result`, if it has any. All bookings of a party have one owner.
inline std::optional<ClientId> owner_in(const Result& result) {
  if (const auto* one = std::get_if<BookingView>(&result.view)) return one->owner;
  if (const auto* waits = std::get_if<WaitView>(&result.view)) return waits->owner;
  const auto* party = std::get_if<PartyView>(&result.view);
  if (party == nullptr || party->bookings.empty()) return std::nullopt;
  return party->bookings.front().owner;
}

// Calls `ask` for each page of a `show`, and returns them as one list. A refusal of any page is the result, except that
// a page refused as `too_much_at_once` is asked for again. Returns nothing as soon as `ask` does.
using AskForPage = std::function<std::optional<Result>(const Show&)>;
std::optional<Result> join_pages(Show show, const AskForPage& ask);
// Like join_pages(), for a state that may change between two pages. It reads until no booking has moved between them.
std::optional<Result> show_all_pages(const Show& show, const AskForPage& ask);

}  // namespace breakwater::booking
