// Limits how many views a backup helps to end for slowness, because lying clients can make any primary look slow
// (docs/adr/0019-primaries-rotate-and-are-timed.md).
#pragma once

#include <algorithm>
#include <deque>
#include <utility>

#include "core/quorum.hpp"

namespace breakwater::pbft {

// At most f of n consecutive primaries are faulty. If more views look bad, then other primaries will not help. So a
// backup *marks* each view that was slow or short. It complains of slowness only while that leaves at most f marks for
// each n views, over the last one, two or three rotations. One thread. Bounded by three rotations.
class ComplaintBudget {
 public:
  static constexpr std::uint64_t kRotations = 3;

  explicit ComplaintBudget(const Quorums& quorums) : n_(quorums.n), f_(quorums.f) {}

  // Views come in ascending order, each at most once.
  void mark(ViewNumber view) {
    marked_.push_back(view);
    while (marked_.front().plus(kRotations * n_) <= view) marked_.pop_front();
  }

  // `view` is above all marked views.
  bool allows_complaint(ViewNumber view) const {
    for (std::uint64_t rotations = 1; rotations <= kRotations; ++rotations) {
      const auto is_recent = [&](ViewNumber marked) { return marked.plus(rotations * n_) > view; };
      if (std::cmp_less(std::ranges::count_if(marked_, is_recent), rotations * f_)) return true;
    }
    return false;
  }

 private:
  std::uint64_t n_, f_;
  std::deque<ViewNumber> marked_;
};

}  // namespace breakwater::pbft
