// The moves of the strategy `slowest`, a primary that takes as much time as its backups tolerate. The search in
// slowness_search.cpp tries their combinations (docs/design/timing.md, "The search for slowness").
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace breakwater::adversary {

struct SlowMoves {
  std::uint64_t hold_percent = 0;       // it holds each request for this share of the time that a slot takes
  std::uint64_t pause_every_ms = 0;     // the period of its pauses of kPauseMs; 0: none
  std::uint64_t new_view_delay_ms = 0;  // the delay of its new-view
  std::uint64_t first_pause_ms = 0;     // the pause before its first proposal
  bool withholds_votes = false;         // as a backup, which makes the usual latency longer

  static constexpr std::uint64_t kPauseMs = 350;
  static constexpr std::uint64_t kMaxHoldMs = 1800;  // within the default timeout
  // The clients from this id up are its accomplices. It never holds their requests.
  static constexpr std::uint32_t kFirstAccomplice = 9;

  // A combination is written as a number with one decimal digit for each field, in their order. A digit chooses one of
  // that field's values below; a larger digit chooses the last.
  static inline const std::array<std::vector<std::uint64_t>, 5> kValues = {{{0, 20, 40, 60, 100, 300, 1'000'000},
                                                                            {0, 4000, 2000, 1100},
                                                                            {0, 400, kMaxHoldMs},
                                                                            {0, kPauseMs, kMaxHoldMs},
                                                                            {0, 1}}};
  static constexpr std::uint64_t kBestFound = 3220;  // by the search, without lying clients
  static SlowMoves from_digits(std::uint64_t digits);

  std::string describe() const;  // one line, without a full stop
};

}  // namespace breakwater::adversary
