// What the searches for a suite on several voyages share: the current candidate suite, and the budget of work.
#pragma once

#include <algorithm>
#include <bit>

#include "booking/inventory/voyage.hpp"
#include "core/protocol_rules.hpp"

namespace breakwater::booking {

struct Candidate {
  std::string_view name;
  std::uint32_t rank = 0;  // its position in its class, on the voyage where the search last saw it
};

// Counts the steps of one search, and takes their cost from `work_left`, which must outlive this object.
class SearchBudget {
 public:
  SearchBudget(std::uint64_t& work_left, const ProtocolRules& rules)
      : work_left_(work_left), charges_distance_(rules.charges_full_work) {}

  // Returns false if these or earlier steps cost more than was left.
  bool take_steps(std::uint64_t count) {
    unpaid_steps_ += count;
    const std::uint64_t work = std::min(unpaid_steps_ / kSearchStepsPerWork, work_left_);
    work_left_ -= work;
    unpaid_steps_ -= work * kSearchStepsPerWork;
    return unpaid_steps_ < kSearchStepsPerWork;
  }

  // Returns the rank in `suite_class` of the first suite whose name is not below the candidate's. Voyages usually have
  // the same suites, so one comparison finds it. Otherwise a search from rank `near` takes further steps.
  std::uint32_t seek(const Voyage& voyage, std::uint32_t suite_class, const Candidate& candidate, std::uint32_t near) {
    const SuiteList& suites = voyage.suite_class(suite_class).suites;
    if (candidate.rank < suites.size() && voyage.suite_name(suites[candidate.rank]) == candidate.name)
      return candidate.rank;

    const std::uint32_t rank = voyage.rank_near(suite_class, candidate.name, near);
    const std::uint32_t distance = std::max(rank, near) - std::min(rank, near);
    if (charges_distance_) take_steps(kStepsPerDoubling * (1 + std::bit_width(distance)));
    return rank;
  }

 private:
  static constexpr std::uint64_t kStepsPerDoubling = 3;  // of the distance from `near`; two comparisons of names each

  std::uint64_t& work_left_;
  std::uint64_t unpaid_steps_ = 0;
  bool charges_distance_;
};

}  // namespace breakwater::booking
