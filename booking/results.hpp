// Helps the service to build results, and the decoder to check them.
#pragma once

#include <utility>

#include "breakwater/booking_results.hpp"

namespace breakwater::booking {

inline constexpr std::size_t kReasonCount = 27, kSuiteStateCount = 5;
inline constexpr std::size_t kMaxClassesNamed = 16;  // in a ClassesView

inline Result refused(Reason reason) { return {false, reason, {}}; }
inline Result accepted(decltype(Result::view) view) { return {true, Reason::none, std::move(view)}; }

}  // namespace breakwater::booking
