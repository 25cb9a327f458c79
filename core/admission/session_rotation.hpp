// How the sessions of one client share that client's turns.
#pragma once

#include <optional>
#include <set>
#include <utility>

#include "core/request_number.hpp"

namespace breakwater {

// The client's sessions take turns, each with its lowest number. In plain numeric order, a busy session would starve
// every session with a higher id.
class SessionRotation {
 public:
  // The caller guarantees that `numbers` is not empty.
  RequestNumber next_of(const std::set<RequestNumber>& numbers) const {
    const auto later = numbers.lower_bound(RequestNumber(first_));
    return later == numbers.end() ? *numbers.begin() : *later;
  }
  bool precedes(RequestNumber a, RequestNumber b) const { return a.value - first_ < b.value - first_; }
  void took(RequestNumber number) { first_ = end_of_session(number).value + 1; }

 private:
  std::uint64_t first_ = 0;  // the order begins here, and wraps around
};

// Remembers when a client's sessions were last served. Time is in ticks.
class SessionTurns {
 public:
  void served(SessionId session, std::uint64_t tick) {
    if (std::exchange(session_, session) != session) of_others_ = latest_;
    latest_ = tick;
  }
  // When any session but this one was last served.
  std::optional<std::uint64_t> of_others_than(SessionId session) const {
    return session == session_ ? of_others_ : latest_;
  }

 private:
  SessionId session_;  // served last
  std::optional<std::uint64_t> latest_, of_others_;
};

}  // namespace breakwater
