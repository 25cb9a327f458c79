// If no suite of a class is free for a whole stay, finds how the stay fits with the fewest changes of suite.
#pragma once

#include <expected>
#include <span>

#include "booking/inventory/inventory.hpp"
#include "booking/inventory/search_budget.hpp"

namespace breakwater::booking {

// It goes through the voyages in order. A guest keeps a suite while that is free, and then takes the one that stays
// free longest. No other choice needs fewer changes, by the exchange argument for Belady's rule ("A Study of
// Replacement Algorithms for a Virtual-Storage Computer", 1966). Among equals, it takes the lowest suite.
class SplitSearch {
 public:
  // `own` are the suites of a booking that moves; they count as free. All arguments must outlive the search, and the
  // inventory must not change. The search takes its cost from `work_left`.
  SplitSearch(const Inventory& inventory, const ClassLegs& classes, const Legs& own, std::uint64_t& work_left,
              const ProtocolRules& rules);

  // Returns the suites that each of `ids` would have in turn, or else sold_out or too_much_at_once. Call it once.
  std::expected<SplitView, Reason> find(std::span<const BookingId> ids);

 private:
  // A stretch of voyages in one suite. Here and below, a voyage is a position in `classes_`.
  struct Run {
    Candidate suite;
    std::size_t end = 0;  // the first voyage on which the suite is not free
  };

  std::uint32_t seek(std::size_t at, const Candidate& suite);
  std::optional<Candidate> lowest_free(std::size_t at, std::uint32_t from_rank) const;
  bool is_free(std::size_t at, const Candidate& suite);
  Run longest_run(std::size_t begin, std::size_t max_end);
  bool take_step();

  const Inventory& inventory_;
  const ClassLegs& classes_;
  std::vector<FreeSuites> free_;  // by voyage: includes `own`, and excludes the suites of the runs chosen so far
  std::uint64_t& work_left_;
  SearchBudget budget_;
  bool bounds_runs_;
  bool is_out_of_work_ = false;
};

}  // namespace breakwater::booking
