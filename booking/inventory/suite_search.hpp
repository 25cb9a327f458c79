// Finds the suites of a class that are free on all of several voyages.
#pragma once

#include <expected>

#include "booking/inventory/inventory.hpp"
#include "booking/inventory/search_budget.hpp"

namespace breakwater::booking {

// Voyages may have different suites, so it compares names. The voyages take turns: each skips to its lowest free suite
// that is not below the candidate, until all agree (Veldhuizen, "Leapfrog Triejoin", ICDT 2014, §3.1).
class SuiteSearch {
 public:
  // All arguments must outlive the search, and the inventory must not change. It takes its cost from `work_left`.
  SuiteSearch(const Inventory& inventory, const ClassLegs& classes, std::uint64_t& work_left,
              const ProtocolRules& rules)
      : inventory_(inventory), classes_(classes), budget_(work_left, rules) {}

  // Returns the next such suite in natural order, or else sold_out or too_much_at_once.
  std::expected<Legs, Reason> next();

 private:
  const Inventory& inventory_;
  const ClassLegs& classes_;
  SearchBudget budget_;
  std::uint32_t rank_ = 0;  // on the first voyage, the position in the class at which next() resumes
};

}  // namespace breakwater::booking
